// Brings a request to whoever leads an app, and repeats it until it is answered.
import type { PeerId } from '../../lib/ids.ts';
import { FaultError, type Outcome } from '../../lib/outcome.ts';
import type { Clock } from '../../platform.ts';
import type { AppId } from '../../protocol/app.ts';
import type { Answer } from '../../protocol/message.ts';
import { membersOf } from './known.ts';
import { noMajority, type Registry } from './registry.ts';

const againMs = 150;
const patienceMsDefault = 30_000;
/** Without a majority in sight there is less to hope for. */
const cutOffPatienceMs = 10_000;

export const olderMember = 'Somebody keeps this app in a tab with an older version of Lull, and has to reload it first.';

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

  /** Somebody else may lead now, or somebody has gone. */
  changed(): void {
    for (const look of [...this.#watching.keys()]) look();
  }

  /** The apps that somebody waits for. */
  get awaited(): ReadonlySet<AppId> {
    return new Set(this.#watching.values());
  }

  /** The first reply that `isDone`. @throws FaultError 'refused' with the primary's words; 'unreachable' with why nobody answers; 'not-found' */
  async ask<T extends Redirect>(
    id: AppId,
    send: (peer: PeerId) => Promise<Outcome<Answer<T>>>,
    isDone: (reply: T) => boolean,
    patienceMs = patienceMsDefault,
  ): Promise<Answer<T>> {
    const { clock, registry } = this;
    const beganAt = clock.now();
    let why = 'The people who keep this app do not answer in time.';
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
      // Two that send callers to each other will soon know better.
      if (hint === null || wasHinted) await this.#unless(id, new Promise<void>((resolve) => void clock.after(againMs, resolve)), hasMoved);
      if (hasMoved()) [tries, hint] = [-1, null];
    }
  }

  /** Undefined as soon as waiting `isPointless`. */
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
