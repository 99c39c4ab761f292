// Opens the links that the dial planner chooses, and reports the outcomes back to it.
import type { PeerId } from '../../../lib/ids.ts';
import { connectTimeoutMs } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { Bus } from '../../../platform/service.ts';
import { DialPlanner } from './dial-planner.ts';

export class MemberDialler {
  #planner: DialPlanner;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly mayDial: () => boolean,
    private readonly onFailed: (peer: PeerId) => void,
  ) {
    this.#planner = new DialPlanner(bus.self.peer);
  }

  get planner(): DialPlanner {
    return this.#planner;
  }

  /** Drops all candidates. Dials in flight report to the old planner. */
  reset(): void {
    this.#planner = new DialPlanner(this.bus.self.peer);
  }

  dialMore(): void {
    if (!this.mayDial()) return;
    for (const peer of this.#planner.next(this.clock.now())) void this.#dial(peer);
  }

  async #dial(peer: PeerId): Promise<void> {
    const planner = this.#planner;
    const reply = await this.bus.ask(
      networkContract.connect,
      { peer },
      { timeoutMs: 2 * connectTimeoutMs },
    );
    if (reply.ok) return planner.onDialled(peer);
    planner.onDialFailed(peer, this.clock.now());
    this.onFailed(peer);
    // The next candidate replaces it immediately.
    if (planner === this.#planner) this.dialMore();
  }
}
