// Copies a job's data to where it survives the loss of a group: code, input and unbundled results to the standbys, and bundles to the
// submitter's browser while it has room.
import type { GroupId, ObjectId } from '../../lib/ids.ts';
import { slowLineMsMax } from '../../limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { Bus } from '../../service.ts';
import type { JobLog } from './job-log.ts';

const copiesAtOnce = 4;
const attemptsMax = 3;

interface Copy {
  readonly id: ObjectId;
  readonly groups: GroupId[];
  readonly isBundle: boolean;
  attempts: number;
}

export class DataBackup {
  readonly #inputs = new Set<ObjectId>();
  readonly #queue: Copy[] = [];
  #resultRow = 0;
  #bundleRow: number;
  #running = 0;

  constructor(
    private readonly bus: Bus,
    private readonly log: JobLog,
  ) {
    // Listing a finished job must not download it.
    this.#bundleRow = log.ended ? log.size : 0;
  }

  asStandby(): void {
    const groups = [...this.log.fold.homes];
    const ids = this.log.inputs().filter((id) => !this.#inputs.has(id));
    for (const id of ids) this.#inputs.add(id);
    for (const { event } of this.log.computed(this.#resultRow)) if (event.body.shard === undefined) ids.push(event.body.result);
    this.#resultRow = this.log.size;
    for (const id of ids) this.#enqueue({ id, groups, isBundle: false, attempts: 0 });
  }

  asSubmitter(): void {
    if (this.log.fold.leases.version === 0) return;
    for (const { event } of this.log.computed(this.#bundleRow)) {
      const { result: id, shard } = event.body;
      if (shard !== undefined) this.#enqueue({ id, groups: shard.groups, isBundle: true, attempts: 0 });
    }
    this.#bundleRow = this.log.size;
  }

  #enqueue(copy: Copy): void {
    this.#queue.push(copy);
    if (this.#running < copiesAtOnce) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#running++;
    for (let copy = this.#queue.shift(); copy !== undefined && !this.log.fold.settings.cancelled; copy = this.#queue.shift()) {
      const { id, groups } = copy;
      const options = { timeoutMs: slowLineMsMax };
      const copied = await (copy.isBundle
        ? this.bus.ask(blocksContract, 'copies', 'create', { id, groups, owner: this.bus.self.identity }, options)
        : this.bus.ask(blocksContract, 'backups', 'create', { ids: [id], groups }, options));
      if (!copied.ok && ++copy.attempts < attemptsMax) this.#queue.push(copy);
    }
    this.#running--;
  }
}
