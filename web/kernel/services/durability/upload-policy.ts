// The copies of what this tab's user has uploaded: files and jobs. Store nodes always get one, and
// other groups do if this group has too few stores.
import { findStoreNodes } from '../../../platform/requests/find-store-nodes.ts';
import { isShardable } from '../../../protocol/formats/job-rules.ts';
import { anySucceeds } from '../../../lib/async/any-succeeds.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { GroupId, JobId, ObjectId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { jobsMax } from '../../../protocol/limits.ts';
import type { DurabilityStatus, Subject } from '../../../protocol/contracts/durability.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { Targets } from './targets.ts';
import type { UploadQueue } from './upload-queue.ts';
import { standbysMax } from '../../../protocol/jobs/shard.ts';

/** How long a job that needs a standby waits for one, before copies in this group count. */
const standbyWaitMs = 10_000;
/** Enough that one frozen member causes no delay. */
const membersAskedAtOnce = 3;

export class UploadPolicy {
  readonly #standbyDeadlines = new Map<JobId, number>();

  constructor(
    private readonly bus: ScopedBus,
    private readonly targets: Targets,
    private readonly queue: UploadQueue,
  ) {}

  async ensureFile({ id, size }: Subject<'file'>): Promise<DurabilityStatus> {
    const { targets } = this;
    if ((await targets.copyToStoreNodes(id, size)) === 'copied') return { level: 'backed-up' };
    if (await this.#areReplicated([id])) return { level: 'replicated' };
    const group = await targets.copyToAnyOf(await targets.storingNeighbours(), [id]);
    if (group !== undefined) return { level: 'remote', group };
    await this.queue.add([id]);
    return { level: 'local' };
  }

  /** @throws FaultError */
  async ensureJob(job: JobSummary): Promise<DurabilityStatus> {
    const now = this.bus.scope.now();
    const deadline = this.#standbyDeadlines.get(job.id) ?? now + standbyWaitMs;
    evictOldest(this.#standbyDeadlines.set(job.id, deadline), jobsMax);
    const inputs = await this.#inputsOf(job.id);
    const status = await this.#copyJob(job, inputs, now < deadline);
    if (status.level !== 'local') this.queue.remove(inputs);
    else if (now >= deadline) await this.queue.add(inputs);
    return status;
  }

  /** @throws FaultError */
  async statusOf(job: JobId): Promise<DurabilityStatus> {
    const isReplicated = await this.#isJobReplicated(job, await this.#inputsOf(job));
    return { level: isReplicated ? 'replicated' : 'local' };
  }

  async #copyJob(
    { id: job, away, manifest, state }: JobSummary,
    inputs: readonly ObjectId[],
    waitsForStandby: boolean,
  ): Promise<DurabilityStatus> {
    const { bus, targets } = this;
    const backingUp = (await findStoreNodes(bus)).map(
      async (node) =>
        (await bus.ask(ledgerContract.syncWithGroup, { job, ...node })).ok &&
        (await targets.copyToPeer(node.peer, inputs)).ok,
    );
    if (await anySucceeds(backingUp)) return { level: 'backed-up' };

    // A member without an offer yet may turn out to store data.
    const stores = (await this.#otherStores()).filter(
      ({ offer }) => offer?.storage.keeps !== false,
    );
    const hasFewStores = stores.filter(({ status }) => status === 'alive').length < 2;
    const hasNeighbours = (await targets.storingNeighbours()).length > 0;
    const isPending = backingUp.length > 0 || stores.length > 0 || hasNeighbours;
    if (away || (isShardable(manifest) && hasFewStores && hasNeighbours)) {
      const homes = await bus.ask(ledgerContract.syncReplicas, { job });
      const standbys = homes.ok ? homes.value.body.groups : [];
      // Other groups may finish a job before it has standbys, and then it never gets any.
      const holders =
        standbys.length === 0 && state === 'done' ? await this.#sendLedger(job) : standbys;
      const group = await targets.copyToAnyOf(holders, inputs);
      if (group !== undefined) return { level: 'remote', group };
      if (waitsForStandby) return { level: 'local', isPending };
    }
    return (await this.#isJobReplicated(job, inputs))
      ? { level: 'replicated' }
      : { level: 'local', isPending };
  }

  /** Returns the neighbours that have taken it. */
  async #sendLedger(job: JobId): Promise<GroupId[]> {
    const groups = (await this.targets.storingNeighbours()).slice(0, standbysMax);
    const replies = await Promise.all(
      groups.map((group) => this.bus.ask(ledgerContract.syncWithGroup, { job, group })),
    );
    return groups.filter((_, at) => replies[at]!.ok);
  }

  async #isJobReplicated(job: JobId, inputs: readonly ObjectId[]): Promise<boolean> {
    const others = (await this.#otherStores()).filter(({ status }) => status === 'alive');
    if (others.length === 0 || !(await this.#areReplicated(inputs))) return false;
    const hasLedger = async ({ peer }: Member) =>
      (await this.bus.ask(ledgerContract.fetchJob, { job }, { peer })).ok;
    while (others.length > 0)
      if (await anySucceeds(others.splice(0, membersAskedAtOnce).map(hasLedger))) return true;
    return false;
  }

  async #areReplicated(objects: readonly ObjectId[]): Promise<boolean> {
    for (const id of objects) {
      const replicated = await this.targets.isReplicated(id);
      if (!replicated.ok || !replicated.value) return false;
    }
    return true;
  }

  async #inputsOf(job: JobId): Promise<ObjectId[]> {
    return unwrap(await this.bus.ask(ledgerContract.listObjects, { job })).body.inputs;
  }

  async #otherStores(): Promise<Member[]> {
    const members = await this.targets.members();
    return members.filter(({ peer, store }) => peer !== this.bus.self.peer && store !== null);
  }
}
