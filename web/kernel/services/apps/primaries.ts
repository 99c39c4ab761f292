// Routes a request to an app's primary, following redirects and retrying until it succeeds.
import type { PeerId } from '../../lib/ids.ts';
import { FaultError, type Outcome } from '../../lib/outcome.ts';
import type { Clock } from '../../platform.ts';
import type { AppId } from '../../protocol/app.ts';
import type { Answer } from '../../protocol/message.ts';
import { membersOf } from './known.ts';
import { noMajority, type Registry } from './registry.ts';

const againMs = 150;
const patienceMsDefault = 30_000;
/** Gives up sooner while no majority is reachable. */
const cutOffPatienceMs = 10_000;

export const olderMember = 'A keeper of this app runs an older version of Lull, and has to reload its tab first.';

export interface Redirect {
  readonly primary: PeerId | null;
  readonly why: string;
}

export class Primaries {
  /** False while the kernel is stopped. */
  running = false;
  readonly #watching = new Map<() => void, AppId>();

  constructor(
    private readonly clock: Clock,
    private readonly registry: Registry,
  ) {}

  /** Called when a primary may have changed or a peer has left. */
  changed(): void {
    for (const look of [...this.#watching.keys()]) look();
  }

  /** The apps with requests in flight. */
  get awaited(): ReadonlySet<AppId> {
    return new Set(this.#watching.values());
  }

  /** Returns the first reply that `isDone`. @throws FaultError 'refused' with the primary's message, 'unreachable' with the cause, or 'not-found' */
  async ask<T extends Redirect>(
    id: AppId,
    send: (peer: PeerId) => Promise<Outcome<Answer<T>>>,
    isDone: (reply: T) => boolean,
    patienceMs = patienceMsDefault,
  ): Promise<Answer<T>> {
    const { clock, registry } = this;
    const beganAt = clock.now();
    let why = 'The keepers of this app did not respond in time.';
    let hint: PeerId | null = null;
    for (let tries = 0; ; tries++) {
      if (!this.running) throw new FaultError('unreachable', 'This tab was rejoining the network.');
      const app = registry.living(id);
      const problem = registry.problemOf(app);
      if (clock.now() - beganAt >= (problem === noMajority ? cutOffPatienceMs : patienceMs))
        throw new FaultError('unreachable', problem || why);
      const hasMoved = () => registry.get(id)?.standing?.primary !== app.standing?.primary;
      const members = membersOf(app).filter((member) => registry.isAlive(member));
      const peer: PeerId | undefined = hint ?? members[tries % members.length];
      const wasHinted = hint !== null;
      hint = null;
      const reply: Outcome<Answer<T>> | undefined =
        peer && (await this.#unless(id, send(peer), () => hasMoved() || !registry.isAlive(peer)));
      if (reply?.ok === false && reply.fault.code === 'refused') throw new FaultError('refused', reply.fault.message);
      if (reply?.ok === false && reply.fault.code === 'unknown-uri') why = olderMember;
      if (reply?.ok) {
        const body: T = reply.value.body;
        if (isDone(body)) {
          if (peer !== registry.get(id)?.standing?.primary) void registry.pull(id, peer!);
          return reply.value;
        }
        why = body.why || why;
        if (body.primary !== null && registry.isAlive(body.primary)) hint = body.primary;
      }
      // Pausing breaks a redirect loop between two members with stale views.
      if (hint === null || wasHinted) await this.#unless(id, new Promise<void>((resolve) => void clock.after(againMs, resolve)), hasMoved);
      if (hasMoved()) [tries, hint] = [-1, null];
    }
  }

  /** Resolves to undefined as soon as `isObsolete` returns true. */
  #unless<T>(id: AppId, work: Promise<T>, isPointless: () => boolean): Promise<T | undefined> {
    return new Promise((resolve) => {
      const end = (value?: T) => {
        this.#watching.delete(look);
        resolve(value);
      };
      const look = () => isPointless() && end();
      this.#watching.set(look, id);
      void work.then(end);
      look();
    });
  }
}
