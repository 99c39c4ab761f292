// Counts the logs against the person's storage limit, by reserving room for them in the store. The headroom beyond what they use lets the calls in
// flight finish, and an app be handed on, after the limit has been reached.
import type { Clock } from '../../platform.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { Bus } from '../../service.ts';

const headroomBytes = 1024 * 1024;
/** The primary starts no further call while so much is uncommitted, so that what is in flight fits in the headroom. */
export const uncommittedBytesMax = headroomBytes / 4;
/** The limit may have changed, or the store may have made room. */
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

  /** Whether there is room for another log. The room stays reserved for a while, so that the log can begin. */
  async hasRoom(usedBytes: number): Promise<boolean> {
    this.#refreshAt = this.clock.now() + refreshMs;
    await this.#reserve(usedBytes, usedBytes + 2 * headroomBytes);
    this.isFull = usedBytes + headroomBytes > this.#reservedBytes;
    return !this.isFull;
  }

  /**
   * Whether logs of `usedBytes` may grow by `addedBytes`. A lowered limit takes the headroom away. Entries that `blockCommit` get it back once,
   * because the app could not be handed on without them.
   */
  async admit(usedBytes: number, addedBytes: number, blockCommit: boolean): Promise<boolean> {
    const needed = usedBytes + addedBytes;
    if (this.isFull || needed + headroomBytes > this.#reservedBytes) await this.#reserve(usedBytes, needed + 2 * headroomBytes);
    this.isFull = needed + headroomBytes > this.#reservedBytes;
    if (!this.isFull) this.#overdraftBytes = 0;
    if (needed <= this.#reservedBytes) return true;
    if (!blockCommit || this.#overdraftBytes + addedBytes > headroomBytes) return false;
    this.#overdraftBytes += addedBytes;
    return true;
  }

  /** Called regularly. `isGrowing`: some log is in use. */
  look(usedBytes: number, isGrowing: boolean): void {
    if (this.clock.now() < this.#refreshAt || usedBytes + this.#reservedBytes === 0) return;
    this.#refreshAt = this.clock.now() + refreshMs;
    void this.#reserve(usedBytes, usedBytes + (isGrowing ? 2 * headroomBytes : 0)).then(
      () => (this.isFull = isGrowing && usedBytes + headroomBytes > this.#reservedBytes),
    );
  }

  async #reserve(usedBytes: number, wantedBytes: number): Promise<void> {
    const reply = await this.bus.ask(blocksContract, 'reservation', 'replace', { usedBytes, wantedBytes });
    if (reply.ok) this.#reservedBytes = reply.value.body.grantedBytes;
  }
}
