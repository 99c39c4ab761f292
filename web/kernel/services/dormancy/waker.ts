// Wakes other tabs through the tracker, and waits for them to join.
import type { PeerId } from '../../../lib/ids.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { ScopedBus } from '../../../platform/service.ts';

/** Equal calls within this time share one request to the tracker. */
const sharedMs = 1_000;
/** A tab that joins another group is never seen here. */
const joinMsMax = 5_000;
/** By then, a woken tab has announced its data and synchronised its ledgers. */
const settleMs = 15_000;
const pollMs = 500;

export class Waker {
  readonly #calls = new Map<string, Promise<void>>();
  #woken: readonly PeerId[] = [];
  #wokenAt = -Infinity;

  constructor(
    private readonly bus: ScopedBus,
    private readonly isMember: (peer: PeerId) => boolean,
  ) {}

  /** Returns whether tabs are waking. An earlier call may have woken those with these keys. */
  async wake(keys: string[]): Promise<boolean> {
    const { scope } = this.bus;
    const id = keys.join();
    if (!this.#calls.has(id)) {
      this.#calls.set(id, this.#call(keys));
      scope.after(sharedMs, () => this.#calls.delete(id));
    }
    await this.#calls.get(id);
    const wokenAt = this.#wokenAt;
    while (!this.#woken.every(this.isMember) && scope.now() - wokenAt < joinMsMax)
      if (!(await scope.sleep(pollMs))) return false;
    return scope.now() - wokenAt < settleMs;
  }

  async #call(keys: string[]): Promise<void> {
    const reply = await this.bus.ask(trackerContract.wakeTabs, { keys });
    if (!reply.ok || reply.value.body.woken.length === 0) return;
    this.#woken = reply.value.body.woken;
    this.#wokenAt = this.bus.scope.now();
  }
}
