// Releases leases, and retries until the holder acknowledges. Otherwise the holder would block the
// part until the lease ends, and for a full lease more if it is reloaded.
import type { RecordId, StoreId } from '../../../../lib/ids.ts';
import { leaseMs } from '../../../../protocol/limits.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { QueueMembers } from '../queue-members.ts';

/** The interval of membership probes, so that a returning holder is notified soon. */
const retryMs = 1_000;
/**
 * After this time the lease has ended in any case, even if the holder was reloaded in its last
 * moment.
 */
const retryForMsMax = 2 * leaseMs;

interface PendingRelease {
  readonly record: RecordId;
  readonly fence: number;
  readonly since: number;
}

export class LeaseReleaser {
  /** The releases that each holder has not acknowledged. */
  #pending = new Map<StoreId, PendingRelease[]>();
  readonly #timer: Timer;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: QueueMembers,
  ) {
    this.#timer = new Timer(context.scope, () => this.#retry());
  }

  /** Ends the lease with this number at this holder. A later lease is not touched. */
  release(record: RecordId, store: StoreId, fence: number): void {
    void this.#send(store, [{ record, fence, since: this.context.platform.clock.now() }]);
  }

  async #send(store: StoreId, releases: readonly PendingRelease[]): Promise<void> {
    const peer = this.group.peerOf(store);
    const locks = releases.map(({ record, fence }) => ({ record, fence }));
    const acknowledged =
      peer !== undefined &&
      (await this.context.ask(queueContract.releaseLocks, { locks }, { peer })).ok;
    if (acknowledged) return;
    this.#pending.set(store, [...(this.#pending.get(store) ?? []), ...releases].slice(-256));
    this.#timer.start(retryMs);
  }

  #retry(): void {
    const now = this.context.platform.clock.now();
    const before = this.#pending;
    this.#pending = new Map();
    for (const [store, releases] of before) {
      const unexpired = releases.filter(({ since }) => now - since < retryForMsMax);
      if (unexpired.length > 0) void this.#send(store, unexpired);
    }
  }
}
