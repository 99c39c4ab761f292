// Makes the copies that follow from one job's ledger and this tab's role in it:
//
//   leader of the home  pushes the ledger to the store nodes
//   store node          fetches everything that the ledger names
//   standby             fetches code, input, and the results that only one group has
//   submitter           fetches the bundles, while its store has space
import type { StoreNode } from '../../../platform/requests/find-store-nodes.ts';
import { assert } from '../../../lib/assert.ts';
import type { GroupId, ObjectId, PeerId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { isReleased, retentionOf } from '../../../protocol/objects/retention.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { retry } from '../../../platform/runtime/retry.ts';
import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { Targets } from './targets.ts';
import type { LedgerVersion } from './held-ledgers.ts';

const slow = { timeoutMs: slowTransferMsMax };
const batchMs = 500;
/** Roles and store nodes change without an event. */
const recheckMs = 5_000;
const concurrentFetchesMax = 4;
/** A store node that knows the job also catches up by itself. */
const pushRetries = { retryMs: 1_000, retryMsMax: 60_000, attemptsMax: 6 };
/** An evictable object that stays missing has probably been evicted. */
const evictableAttemptsMax = 3;

interface FetchRule {
  readonly attemptsMax: number;
  readonly wantsInputs: boolean;
  /** `bundledIn`: the groups that hold a bundle; undefined for a loose result. */
  wantsResult(bundledIn: readonly GroupId[] | undefined): boolean;
}

const fetchRules = {
  // Until the job's expiry date: space may be freed, or a holder may return.
  storeNode: { attemptsMax: Infinity, wantsInputs: true, wantsResult: () => true },
  // It cannot take over without the data, so its attempts outlast a partition of an hour.
  standby: {
    attemptsMax: 40,
    wantsInputs: true,
    wantsResult: (groups) => (groups?.length ?? 1) === 1,
  },
  submitter: { attemptsMax: 3, wantsInputs: false, wantsResult: (groups) => groups !== undefined },
} satisfies Record<string, FetchRule>;
type Role = keyof typeof fetchRules;

/** Changes whenever the ledger does. */
export const versionOf = ({ events, state }: LedgerVersion): string => `${events} ${state}`;

export class JobBackup {
  readonly #timer: Timer;
  readonly #passes = new Semaphore(1);
  readonly #fetches = new Semaphore(concurrentFetchesMax);
  readonly #inputs = new Set<ObjectId>();
  /** For each role, how far the ledger has been read. */
  readonly #cursors: Record<Role, number> = { storeNode: 0, standby: 0, submitter: 0 };
  /** The version that each store node has, or null during a push. */
  readonly #pushed = new Map<PeerId, string | null>();
  #missing = 0;
  #wasUnfinished = false;
  #isDropped = false;

  constructor(
    private readonly context: ServiceContext<typeof durabilityContract>,
    private readonly targets: Targets,
    private readonly storeNodes: () => Promise<readonly StoreNode[]>,
    public job: JobSummary,
  ) {
    this.#timer = new Timer(context.scope, () => void this.#passes.run(() => this.#reconcile()));
  }

  update(job: JobSummary): void {
    assert(job.id === this.job.id && !this.#isDropped, 'a backup follows one job until dropped');
    const hasChanged = job !== this.job && versionOf(job) !== versionOf(this.job);
    this.job = job;
    if (hasChanged) this.schedule();
  }

  schedule(): void {
    this.#wasUnfinished ||= !hasEnded(this.job);
    // A store node does not wait, because the only holder of a result may be about to leave.
    this.#timer.startWithin(this.#isStoreNode ? 0 : batchMs);
  }

  get isFetching(): boolean {
    return this.#missing > 0;
  }

  drop(): void {
    this.#isDropped = true;
    this.#timer.cancel();
  }

  get #isStoreNode(): boolean {
    return this.context.platform.profileRole === 'store';
  }

  async #reconcile(): Promise<void> {
    const { context, job } = this;
    if (this.#isDropped) return;
    if (!hasEnded(job)) this.#timer.start(recheckMs);
    const reply = await context.ask(ledgerContract.getReplicaRole, { job: job.id });
    // The operator has denied the job, or it is gone.
    if (!reply.ok && ['refused', 'not-found'].includes(reply.fault.code)) return;
    if (!reply.ok) return this.#timer.start(recheckMs);
    const { leadsHome, isStandby, homes } = reply.value.body;
    if (leadsHome)
      void this.storeNodes().then((nodes) => Promise.all(nodes.map((node) => this.#push(node))));
    const roles: Role[] = this.#isStoreNode ? ['storeNode'] : isStandby ? ['standby'] : [];
    // Merely listing a finished job must not download it.
    if (job.manifest.submitter === context.self.identity && job.sharding && this.#wasUnfinished)
      roles.push('submitter');
    for (const role of roles)
      if (!(await this.#fetchNew(role, homes))) return this.#timer.start(recheckMs);
    if (this.#isStoreNode && hasEnded(job) && this.#missing === 0)
      context.platform.report('info', `The ended job ${job.id} is stored in full.`);
  }

  async #push(node: StoreNode): Promise<void> {
    const { context, job } = this;
    const pushed = this.#pushed.get(node.peer);
    if (pushed === null || pushed === versionOf(job)) return;
    this.#pushed.set(node.peer, null);
    const push = async () =>
      (await context.ask(ledgerContract.syncWithGroup, { job: job.id, ...node }, slow)).ok;
    const isPushed = await retry(context.scope, pushRetries, push);
    assert(this.#pushed.get(node.peer) === null, 'pushes to one store node do not overlap');
    if (isPushed) this.#pushed.set(node.peer, versionOf(job));
    else this.#pushed.delete(node.peer);
    if (versionOf(this.job) !== versionOf(job)) this.schedule();
  }

  /** Starts fetching the objects that are new in the ledger. False if it could not be read. */
  async #fetchNew(role: Role, homes: GroupId[]): Promise<boolean> {
    const rule: FetchRule = fetchRules[role];
    const request = { job: this.job.id, resultsFrom: this.#cursors[role] };
    const reply = await this.context.ask(ledgerContract.listObjects, request);
    if (!reply.ok) return false;
    const { inputs, results, next } = reply.value.body;
    assert(this.#cursors[role] === request.resultsFrom, 'passes over a ledger do not overlap');
    this.#cursors[role] = next;
    for (const id of rule.wantsInputs ? inputs : []) {
      if (!this.#inputs.has(id)) void this.#fetch(role, id, homes);
      this.#inputs.add(id);
    }
    for (const { id, items, bundledIn } of results)
      if (rule.wantsResult(bundledIn)) void this.#fetch(role, id, bundledIn ?? homes, items);
    return true;
  }

  /** Asks the ledger, because changes to an archived job are not published. */
  async #isGone(id: ObjectId, items: Range | undefined, attempts: number): Promise<boolean> {
    const { context } = this;
    const request = { job: this.job.id };
    const reply = await context.ask(ledgerContract.listJobs, request);
    const release = reply.ok ? reply.value.body.jobs[0]?.release : undefined;
    const { expires, softExpiry } = this.job.manifest;
    const { verdict } = retentionOf({ expires, softExpiry, release }, context.expiryClock.time());
    if (attempts >= evictableAttemptsMax && verdict !== 'keep') return true;
    if (release === undefined) return false;
    if (items !== undefined) return isReleased(release, items);
    const needed = await context.ask(ledgerContract.listObjects, request);
    return needed.ok && !needed.value.body.inputs.includes(id);
  }

  /** `items` are those of a result. */
  async #fetch(role: Role, id: ObjectId, groups: GroupId[], items?: Range): Promise<void> {
    const { context } = this;
    const { self, scope } = context;
    let attempts = 0;
    const attempt = async () => {
      if (this.#isDropped || isReleased(this.job.release, items)) return true;
      // A standby's copy belongs to its group, whereas the others are this store's own.
      const copied = await (role === 'standby'
        ? this.targets.copyToPeer(self.peer, [id], groups)
        : context.ask(blocksContract.copyObject, { id, groups, owner: self.identity }, slow));
      return copied.ok || this.#isGone(id, items, ++attempts);
    };
    const policy = {
      retryMs: 2_000,
      retryMsMax: 120_000,
      attemptsMax: fetchRules[role].attemptsMax,
    };
    this.#missing++;
    await retry(scope, policy, () => this.#fetches.run(attempt));
    if (--this.#missing === 0 && role === 'storeNode') this.schedule();
  }
}
