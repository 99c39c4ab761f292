// Notifies the members whose allocation to one job has changed, and remembers who declines.
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import { patienceMs } from '../timing.ts';

export class Allocator {
  readonly allocated = new Set<PeerId>();
  readonly #declinedAt = new Map<PeerId, number>();

  constructor(
    private readonly bus: ScopedBus,
    private readonly job: JobId,
  ) {}

  /** A member is asked again after a while, because its donor may have changed their mind. */
  get declined(): ReadonlySet<PeerId> {
    for (const [peer, at] of this.#declinedAt)
      if (this.bus.scope.now() - at >= patienceMs) this.#declinedAt.delete(peer);
    return new Set(this.#declinedAt.keys());
  }

  allocate(peers: ReadonlySet<PeerId>): void {
    for (const peer of this.allocated) if (!peers.has(peer)) void this.#notify(peer, false);
    for (const peer of peers) if (!this.allocated.has(peer)) void this.#notify(peer, true);
  }

  async #notify(peer: PeerId, allocated: boolean): Promise<void> {
    if (allocated) this.allocated.add(peer);
    else this.allocated.delete(peer);
    const reply = await this.bus.ask(
      schedulerContract.allocate,
      { job: this.job, allocated },
      { peer },
    );
    // The next plan then allocates it again.
    if (!reply.ok) this.allocated.delete(peer);
    else if (reply.value.body.declined) this.#declinedAt.set(peer, this.bus.scope.now());
  }
}
