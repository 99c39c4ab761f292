// Copies a job's data so that it survives the loss of a group: code, input and unbundled results to
// the standbys, bundles to the submitter's browser while it has space, and everything to the store
// nodes.
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { GroupId, ObjectId } from '../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../limits.ts';
import type { Clock } from '../../../platform.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Bus } from '../../../service.ts';
import type { JobLog } from '../storage/job-log.ts';

const concurrentCopiesMax = 4;
/**
 * A standby cannot take over without the job's data, so its retries outlast a long partition. A
 * bundle has two other holders.
 */
const attemptsMax = { standby: 12, submitter: 3, storeNode: Infinity };
const retryMs = 2_000;
/** A store node retries until the job expires: space may be freed, or a holder may return. */
const storeRetryMsMax = 120_000;

interface Copy {
  readonly id: ObjectId;
  readonly groups: GroupId[];
  readonly role: keyof typeof attemptsMax;
  attempts: number;
}

export class DataBackup {
  readonly #inputs = new Set<ObjectId>();
  readonly #queue: Copy[] = [];
  readonly #retries = new Map<Copy, number>();
  #resultRow = 0;
  #bundleRow: number;
  #running = 0;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly log: JobLog,
  ) {
    // Listing a finished job must not download it.
    this.#bundleRow = log.ended ? log.size : 0;
  }

  asStandby(): void {
    const groups = [...this.log.fold.homes];
    const ids = this.log.inputs().filter((id) => !this.#inputs.has(id));
    for (const id of ids) this.#inputs.add(id);
    for (const { event } of this.log.computed(this.#resultRow)) {
      const { result, shard } = event.body;
      // A bundle with one group found no backup when it was delivered. Its holders announce it.
      if (shard === undefined || shard.groups.length === 1) ids.push(result);
    }
    this.#resultRow = this.log.size;
    for (const id of ids) this.#enqueue({ id, groups, role: 'standby', attempts: 0 });
  }

  asStoreNode(): void {
    const homes = [...this.log.fold.homes];
    const copy = (id: ObjectId, groups: GroupId[]) =>
      this.#enqueue({ id, groups, role: 'storeNode', attempts: 0 });
    for (const id of this.log.inputs())
      if (!this.#inputs.has(id) && this.#inputs.add(id)) copy(id, homes);
    for (const { event } of this.log.computed(this.#resultRow))
      copy(event.body.result, event.body.shard?.groups ?? homes);
    this.#resultRow = this.log.size;
  }

  asSubmitter(): void {
    if (this.log.fold.leases.version === 0) return;
    for (const { event } of this.log.computed(this.#bundleRow)) {
      const { result: id, shard } = event.body;
      if (shard !== undefined)
        this.#enqueue({ id, groups: shard.groups, role: 'submitter', attempts: 0 });
    }
    this.#bundleRow = this.log.size;
  }

  /** Whether no copy is in progress or waits for a retry. */
  get isIdle(): boolean {
    return this.#running === 0 && this.#retries.size === 0;
  }

  retryDue(): void {
    for (const [copy, dueAt] of this.#retries)
      if (this.clock.now() >= dueAt && this.#retries.delete(copy)) this.#enqueue(copy);
  }

  #enqueue(copy: Copy): void {
    this.#queue.push(copy);
    if (this.#running < concurrentCopiesMax) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#running++;
    for (
      let copy = this.#queue.shift();
      copy !== undefined && !this.log.fold.settings.cancelled;
      copy = this.#queue.shift()
    ) {
      const { id, groups, role } = copy;
      const options = { timeoutMs: slowTransferMsMax };
      const copied = await (role !== 'standby'
        ? this.bus.ask(
            blocksContract,
            'copies',
            'create',
            { id, groups, owner: this.bus.self.identity },
            options,
          )
        : this.bus.ask(blocksContract, 'backups', 'create', { ids: [id], groups }, options));
      if (!copied.ok && ++copy.attempts < attemptsMax[role])
        this.#retries.set(
          copy,
          this.clock.now() +
            backoffMs(copy.attempts, retryMs, role === 'storeNode' ? storeRetryMsMax : Infinity),
        );
    }
    this.#running--;
  }
}
