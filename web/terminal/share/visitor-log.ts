// Tells the user of `lull share` who joins and leaves from other machines.
import type { Visitor } from '../../../signaling/directory/directory.ts';
import type { ChosenName } from '../../client/node/store/store-messages.ts';
import { browserNameOf } from '../../lib/identity/browser-name.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { sanitizeDisplayName } from '../../lib/identity/sanitize-display-name.ts';

/**
 * A visitor counts as gone only after this long, so that a reload or a short loss of the connection
 * prints nothing.
 */
const leftAfterMs = 20_000;

/**
 * Each system's token in a user agent. The first match counts, because Android also claims to be
 * Linux.
 */
const systems = {
  iOS: /iPhone|iPad/,
  Android: /Android/,
  ChromeOS: /CrOS/,
  Windows: /Windows/,
  macOS: /Macintosh/,
  Linux: /Linux/,
};

interface Presence {
  sockets: number;
  leaving?: NodeJS.Timeout;
}

export class VisitorLog {
  /** The visitors who are present, by identity. */
  readonly #present = new Map<string, Presence>();
  #names = new Map<string, string>();

  constructor(private readonly print: (line: string) => void) {}

  get hasVisitors(): boolean {
    return [...this.#present.values()].some(({ sockets }) => sockets > 0);
  }

  /** Records a visit, and returns the function to call when the visitor's socket closes. */
  onVisit({ identity, headers }: Visitor): () => void {
    if (isLocal(headers)) return () => undefined;
    const presence = this.#present.get(identity) ?? { sockets: 0 };
    clearTimeout(presence.leaving);
    presence.sockets++;
    if (!this.#present.has(identity)) {
      this.#present.set(identity, presence);
      this.#announce(`${this.#labelOf(identity)} joined, ${describe(headers)}.`);
    }
    return () => {
      if (--presence.sockets > 0) return;
      presence.leaving = setTimeout(() => {
        this.#present.delete(identity);
        this.#announce(`${this.#labelOf(identity)} left.`);
      }, leftAfterMs).unref();
    };
  }

  /** The server cannot read names, so they come from the store, often after their visitors. */
  onNames(names: readonly ChosenName[]): void {
    const before = [...this.#present.keys()].map((one) => [one, this.#labelOf(one)] as const);
    this.#names = new Map(names.map(({ identity, name }) => [identity, sanitizeDisplayName(name)]));
    for (const [identity, label] of before)
      if (label !== this.#labelOf(identity))
        this.#printWithTime(`${label} is now called ${this.#labelOf(identity)}.`);
  }

  #labelOf(identity: string): string {
    const name = this.#names.get(identity);
    return name ? `“${name}”` : nameOf(identity);
  }

  #announce(event: string): void {
    this.#printWithTime(`${event} ${this.#present.size || 'Nobody is'} here.`);
  }

  #printWithTime(text: string): void {
    this.print(`${new Date().toTimeString().slice(0, 5)} ${text}`);
  }
}

/**
 * Whether the visitor is on this machine. A tunnel also connects over loopback, but passes on its
 * own name or the visitor's address.
 */
const isLocal = (headers: Visitor['headers']): boolean =>
  headers['x-forwarded-for'] === undefined &&
  [headers.host, headers.origin].every((address = 'localhost') =>
    /^(?:https?:\/\/)?(?:localhost|127\.0\.0\.1|\[::1\])(?::|$)/.test(address),
  );

/** Describes the visitor's browser in fixed words, because the visitor chooses the headers. */
function describe({ origin, 'user-agent': agent = '' }: Visitor['headers']): string {
  if (origin === undefined) return 'with a script or a command';
  const system = Object.entries(systems).find(([, token]) => token.test(agent))?.[0];
  return `with ${browserNameOf(agent) ?? 'a browser'}${system === undefined ? '' : ` on ${system}`}`;
}
