// The display names that this browser has learned, kept on disk so that a statement can still name
// a donor who has left.
import * as v from 'valibot';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { sanitizeDisplayName } from '../../../lib/identity/sanitize-display-name.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import { namesMax, namesSchema, type namesContract } from '../../../protocol/contracts/names.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';

const metaKey = 'names/known';
const saveAfterMs = 1_000;

interface Named {
  readonly identity: IdentityId;
  /** The display name, or '' if the user has none. */
  readonly name: string;
}

export class NameBook {
  /** The names by identity, in the order of their last changes. */
  readonly #names = new Map<IdentityId, string>();
  readonly #saveTimer: Timer;

  constructor(private readonly context: ServiceContext<typeof namesContract>) {
    this.#saveTimer = new Timer(context.scope, () => this.#save());
  }

  async load(): Promise<void> {
    const stored = await this.context.platform.storage.get('meta', metaKey);
    const parsed = v.safeParse(namesSchema, stored.ok ? stored.value : undefined);
    for (const { identity, name } of parsed.success ? parsed.output : [])
      if (!this.#names.has(identity)) this.#names.set(identity, name);
    this.#publish();
  }

  record(names: readonly Named[]): void {
    const changed = names
      .map(({ identity, name }) => ({ identity, name: sanitizeDisplayName(name) }))
      .filter(({ identity, name }) => name !== (this.#names.get(identity) ?? ''));
    if (changed.length === 0) return;
    for (const { identity, name } of changed) {
      this.#names.delete(identity);
      if (name !== '') this.#names.set(identity, name);
    }
    this.#publish();
    this.#saveTimer.start(saveAfterMs);
  }

  list(): Named[] {
    return [...this.#names].map(([identity, name]) => ({ identity, name }));
  }

  #publish(): void {
    const { identity } = this.context.self;
    const own = this.#names.get(identity);
    // The user's own name moves to the end, so that a flood of others cannot displace it.
    if (own !== undefined && this.#names.delete(identity)) this.#names.set(identity, own);
    evictOldest(this.#names, namesMax);
    this.context.publish('names', { names: this.list() });
  }

  /** Saves the others' names. A failed write only loses names that their users may tell again. */
  #save(): void {
    const value = this.list().filter(({ identity }) => identity !== this.context.self.identity);
    void this.context.platform.storage.write([{ table: 'meta', key: metaKey, value }]);
  }
}
