// Counts Raft logs against the donor's storage limit by reserving space in the store. The headroom
// lets calls in flight finish, and leadership be transferred, after the limit is reached.
import type { Clock } from '../../../../platform/ports.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { Bus } from '../../../../platform/service.ts';

const headroomBytes = 1024 * 1024;
/**
 * The primary starts no further call while this much is uncommitted, so that what is in flight fits
 * in the headroom.
 */
export const uncommittedBytesMax = headroomBytes / 4;
/**
 * Reservations are refreshed because the limit may have changed, or the store may have freed space.
 */
const refreshMs = 5_000;

export class LogQuota {
  /** Whether the logs should grow no further. */
  isFull = false;
  #reservedBytes = 0;
  #overdraftBytes = 0;
  #refreshAt = 0;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
  ) {}

  /**
   * Whether there is space for another log. The space stays reserved for a while, so that the log
   * can start.
   */
  async reserveNewLog(usedBytes: number): Promise<boolean> {
    this.#refreshAt = this.clock.now() + refreshMs;
    await this.#reserve(usedBytes, usedBytes + 2 * headroomBytes);
    this.isFull = usedBytes + headroomBytes > this.#reservedBytes;
    return !this.isFull;
  }

  /**
   * Whether logs of `usedBytes` may grow by `addedBytes`. Lowering the limit removes the headroom.
   * Entries that `blockCommit` may overdraw by that much once, because leadership could not be
   * transferred without them.
   */
  async admit(usedBytes: number, addedBytes: number, blockCommit: boolean): Promise<boolean> {
    const needed = usedBytes + addedBytes;
    if (this.isFull || needed + headroomBytes > this.#reservedBytes)
      await this.#reserve(usedBytes, needed + 2 * headroomBytes);
    this.isFull = needed + headroomBytes > this.#reservedBytes;
    if (!this.isFull) this.#overdraftBytes = 0;
    if (needed <= this.#reservedBytes) return true;
    if (!blockCommit || this.#overdraftBytes + addedBytes > headroomBytes) return false;
    this.#overdraftBytes += addedBytes;
    return true;
  }

  /** Called periodically. `isGrowing`: some log is in use. */
  tick(usedBytes: number, isGrowing: boolean): void {
    if (this.clock.now() < this.#refreshAt || usedBytes + this.#reservedBytes === 0) return;
    this.#refreshAt = this.clock.now() + refreshMs;
    void this.#reserve(usedBytes, usedBytes + (isGrowing ? 2 * headroomBytes : 0)).then(
      () => (this.isFull = isGrowing && usedBytes + headroomBytes > this.#reservedBytes),
    );
  }

  async #reserve(usedBytes: number, wantedBytes: number): Promise<void> {
    const reply = await this.bus.ask(blocksContract.reserveQuota, {
      holder: 'apps',
      usedBytes,
      wantedBytes,
    });
    if (reply.ok) this.#reservedBytes = reply.value.body.grantedBytes;
  }
}
