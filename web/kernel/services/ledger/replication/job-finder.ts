// Finds jobs in other groups through the tracker, and announces the jobs of this group there.
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import type { GroupId, IdentityId, JobId } from '../../../../lib/ids.ts';
import { FaultError, failure, unwrap } from '../../../../lib/outcome.ts';
import {
  ledgerContract,
  foundJobsMax,
  type JobSelection,
} from '../../../../protocol/contracts/ledger.ts';
import { trackerContract } from '../../../../protocol/contracts/tracker.ts';
import type { SignedJob } from '../../../../protocol/jobs/job-manifest.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { storeNodeKey } from '../../../../platform/requests/find-store-nodes.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import { jobTrackerKey, type GroupSync } from './group-sync.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { ObjectLocator } from './object-locator.ts';
import type { JobRoles } from '../job-roles.ts';
import { verifyJob, type VerifiedJob } from '../events/signatures.ts';
import { ArchivedJob, type HeldJob } from '../storage/archived-job.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';
import { archiveAfterMs } from '../../../../protocol/limits.ts';
import { jobExpiredReason } from '../../../../protocol/objects/retention.ts';

const timeoutMs = 10_000;
/** After this long a job opens with the events that have arrived so far. */
const firstSyncMsMax = 15_000;
const announceDelayMs = 50;
const historyAnnouncers = 2;
const concurrentFetchesMax = 8;

const submitterKey = (submitter: IdentityId): string => `jobs ${submitter}`;

const keysOf = (jobs: readonly HeldJob[]): string[] => [
  ...new Set(
    jobs.flatMap(({ id, manifest }) => [submitterKey(manifest.submitter), jobTrackerKey(id)]),
  ),
];

export class JobFinder {
  #announced = new Set<JobId>();
  readonly #finding = new Map<JobId, Promise<JobLog>>();
  readonly #timer: Timer;
  readonly #historyTimer: Timer;
  #announcesHistory = false;
  #isLoaded = false;

  constructor(
    private readonly context: ServiceContext<typeof ledgerContract>,
    private readonly store: LedgerStore,
    private readonly roles: JobRoles,
    private readonly groups: GroupSync,
    private readonly locator: ObjectLocator,
    private readonly members: LedgerMembers,
  ) {
    this.#historyTimer = new Timer(context.scope, () => this.#announceHistory());
    this.#timer = new Timer(context.scope, () => this.#announce());
  }

  start(): void {
    this.#isLoaded = true;
    if (this.roles.isStoreNode)
      void this.context.ask(trackerContract.announceKeys, {
        owner: 'store node',
        keys: [storeNodeKey],
        shared: false,
      });
    for (const log of this.store.index.logs()) this.changed(log);
  }

  changed(log: JobLog): void {
    if (!this.#isLoaded || this.#announced.has(log.id) === this.#isServed(log)) return;
    // The whole list is sent each time, so a long one is sent less often.
    this.#timer.start(announceDelayMs + this.#announced.size);
  }

  /** Call when a job has ended or was removed. */
  historyChanged(): void {
    if (this.#announcesHistory)
      this.#historyTimer.start(
        Math.min(archiveAfterMs, announceDelayMs + 20 * this.store.index.size),
      );
  }

  /**
   * The member that announces the group's keys may keep no history. So a few donors announce the
   * finished jobs or, in a group without donors, whoever holds them.
   */
  membersChanged(): void {
    const donors = this.members.donors();
    const announces = this.members.keepsHistory
      ? donors.filter(({ peer }) => peer < this.context.self.peer).length < historyAnnouncers
      : donors.length === 0;
    if (announces === this.#announcesHistory) return;
    this.#announcesHistory = announces;
    this.#historyTimer.startWithin(announceDelayMs);
  }

  #announceHistory(): void {
    const jobs = this.#announcesHistory ? this.jobsOf({}).filter(({ ended }) => ended) : [];
    void this.context.ask(trackerContract.announceKeys, {
      owner: 'history',
      keys: keysOf(jobs),
      shared: false,
    });
  }

  #announce(): void {
    const logs = this.#served([...this.store.index.logs()]);
    this.#announced = new Set(logs.map(({ id }) => id));
    const keys = keysOf(logs);
    // A store node serves jobs that the rest of its group does not.
    void this.context.ask(trackerContract.announceKeys, {
      owner: 'ledger',
      keys,
      shared: !this.roles.isStoreNode,
    });
  }

  /** Brings a job up to date here, and follows it from then on. @throws FaultError 'not-found' */
  find(job: JobId): Promise<JobLog> {
    const finding =
      this.#finding.get(job) ?? this.#find(job).finally(() => this.#finding.delete(job));
    this.#finding.set(job, finding);
    return finding;
  }

  async #find(job: JobId): Promise<JobLog> {
    const existing = await this.store.open(job);
    if (existing !== undefined && this.roles.isHome(existing)) return existing;
    const named = await this.groups.announcers(jobTrackerKey(job));
    // A store node may have more jobs than the tracker lets it announce.
    const announcers = named.length > 0 ? named : await this.groups.announcers(storeNodeKey);
    const log =
      existing ??
      (await Promise.any(
        this.#withNeighbours(announcers).map((group) => this.#fetch(job, group)),
      ).catch(({ errors }: AggregateError) => {
        const isExpired =
          this.store.expired.has(job) ||
          errors.some((error: FaultError) => error.subcode === 'job-expired');
        throw isExpired
          ? new FaultError('not-found', jobExpiredReason, 'job-expired')
          : new FaultError('not-found', 'The job was not found in any online group.');
      }));
    this.locator.setAnnouncers(log, announcers);
    await waitAtMost(this.context.platform.clock, firstSyncMsMax, this.#firstSync(log, announcers));
    this.roles.follow(log);
    return log;
  }

  /** Fetches the jobs of a submitter that only other groups have. */
  async findAll(selection: JobSelection & { submitter: IdentityId }): Promise<void> {
    const { submitter } = selection;
    const started = new Set<JobId>();
    const fetchFrom = async (group: GroupId) => {
      const missing = (await this.#list(selection, group)).filter(
        (job) =>
          this.store.index.held(job) === undefined && !this.store.isOver(job) && !started.has(job),
      );
      for (const job of missing) started.add(job);
      const fetchNext = async () => {
        for (let job = missing.shift(); job !== undefined; job = missing.shift())
          await this.groups.sync(await this.#fetch(job, group, submitter), group);
      };
      await Promise.allSettled(Array.from({ length: concurrentFetchesMax }, fetchNext));
    };
    await Promise.all((await this.groups.announcers(submitterKey(submitter))).map(fetchFrom));
  }

  /** The newest first. */
  jobsOf(selection: JobSelection): HeldJob[] {
    return this.#served(this.store.index.select(selection));
  }

  latestOf(submitter: IdentityId): SignedJob[] {
    return this.jobsOf({ submitter })
      .flatMap(({ id }) => this.store.index.get(id) ?? [])
      .slice(0, foundJobsMax)
      .map(({ signed }) => signed);
  }

  #isServed(log: HeldJob): boolean {
    if (log instanceof ArchivedJob) return true;
    return log.denial === undefined && !log.isExcerpt && !this.roles.isPartial(log);
  }

  #served(jobs: readonly HeldJob[]): HeldJob[] {
    return jobs
      .filter((log) => this.#isServed(log))
      .toSorted((a, b) => b.manifest.createdAt - a.manifest.createdAt);
  }

  /** Nothing is announced while the server is unreachable. */
  #withNeighbours(groups: readonly GroupId[]): GroupId[] {
    return [
      ...new Set([
        ...groups,
        ...(this.roles.view?.neighbours ?? []).filter(({ up }) => up).map(({ group }) => group),
      ]),
    ];
  }

  async #firstSync(log: JobLog, announcers: readonly GroupId[]): Promise<void> {
    const home = log.fold.homes[0]!;
    // Group ids are reused, so a home that does not announce the job may be strangers.
    if (announcers.includes(home) && (await this.groups.sync(log, home))) return;
    for (const group of announcers.length > 0 ? announcers : [home])
      if (!this.roles.answersFor(group)) await this.groups.sync(log, group);
  }

  async #list(selection: JobSelection, group: GroupId): Promise<JobId[]> {
    const reply = await this.groups.caller.call(group, (peer) =>
      this.context.ask(ledgerContract.listJobIds, selection, { peer, timeoutMs }),
    );
    return reply.ok ? reply.value.body.jobs : [];
  }

  /** @throws FaultError */
  async #fetch(job: JobId, group: GroupId, submitter?: IdentityId): Promise<JobLog> {
    const matches = ({ id, manifest }: VerifiedJob) =>
      id === job && (submitter === undefined || manifest.submitter === submitter);
    const stored = await this.groups.caller.call(group, async (peer) => {
      const reply = await this.context.ask(ledgerContract.fetchJob, { job }, { peer, timeoutMs });
      const opened = reply.ok ? await verifyJob(this.context.platform, reply.value.body) : reply;
      if (!opened.ok) return opened;
      return matches(opened.value)
        ? this.store.storeVerifiedJob(opened.value)
        : failure('not-found', 'The peer returned a different job.');
    });
    return unwrap(stored);
  }
}
