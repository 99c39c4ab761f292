// Releases leases, and retries until the holder acknowledges. Otherwise the holder would block the part until the lease ends, and for a full lease more if it is reloaded.
import type { RecordId, StoreId } from '../../lib/ids.ts';
import { leaseMs } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import type { ServiceContext } from '../../service.ts';
import type { Group } from './group.ts';

/** The interval of membership probes, so that a returning holder is notified soon. */
const againMs = 1_000;
/** After this time the lease has ended in any case, even if the holder was reloaded in its last moment. */
const owedMsMax = 2 * leaseMs;

interface Owed {
  readonly record: RecordId;
  readonly fence: number;
  readonly since: number;
}

export class Releases {
  /** The releases that each holder has not acknowledged. */
  #owed = new Map<StoreId, Owed[]>();
  #running = false;
  #timer: Cancel | undefined;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: Group,
  ) {}

  start(): void {
    this.#running = true;
  }

  stop(): void {
    this.#running = false;
    this.#timer?.();
    this.#timer = undefined;
    this.#owed.clear();
  }

  /** Ends the lease with this number at this holder. A later lease is not touched. */
  release(record: RecordId, store: StoreId, fence: number): void {
    void this.#tell(store, [{ record, fence, since: this.context.platform.clock.now() }]);
  }

  async #tell(store: StoreId, owed: readonly Owed[]): Promise<void> {
    const peer = this.group.peerOf(store);
    const locks = owed.map(({ record, fence }) => ({ record, fence }));
    const told = peer !== undefined && (await this.context.ask(queueContract, 'locks', 'delete', { locks }, { peer })).ok;
    if (told || !this.#running) return;
    this.#owed.set(store, [...(this.#owed.get(store) ?? []), ...owed].slice(-256));
    this.#timer ??= this.context.platform.clock.after(againMs, () => this.#again());
  }

  #again(): void {
    this.#timer = undefined;
    const now = this.context.platform.clock.now();
    const before = this.#owed;
    this.#owed = new Map();
    for (const [store, owed] of before) {
      const standing = owed.filter(({ since }) => now - since < owedMsMax);
      if (standing.length > 0) void this.#tell(store, standing);
    }
  }
}
