// The steward's loop (rule 8): checks each active job, and appends missing parts once this tab's rank is due.
import type { GroupId, JobId, PeerId, RecordId } from '../../lib/ids.ts';
import { FaultError, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import { rendezvousRank } from '../../lib/rendezvous.ts';
import { shardPartTargetMs, stewardDelayMs } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import type { GroupsView } from '../../protocol/contracts/groups.ts';
import { isDormant, ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { queueContract, type RecordView } from '../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { InputBatch } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../service.ts';
import { Allocator, type Words } from './allocate.ts';
import { middleRttMs } from './middle-rtt.ts';
import { isOpen } from './open-jobs.ts';
import { measuredMax, type Measured } from './sizing.ts';
import { patienceWith, planAppends, wasSplit, type Append, type Undecided } from './steward.ts';
import { withoutOvertaken } from './overtaking.ts';

const lookEveryMs = 1_000;
/** How soon the first steward checks again after items were decided, because short parts are used up quickly. */
const lookSoonMs = 15;
const appendTimeoutMs = 30_000;
const lookupMax = 10_000;
/** A tab that has just started or changed groups knows no records yet, and lets others act. */
const warmUpMs = 2_000;
/** How long others leave a new member out of the ranking. By then it has caught up. */
const newcomerMs = warmUpMs / 2;
const metMax = 4_096;
/** The submitter appends a job's first parts itself. Others that learn of the job before its parts wait this long. Otherwise a single late message would cause everything to be queued and run twice. */
const submitterFirstMs = stewardDelayMs;
/** Stewards further down take no measurements, because they will hardly ever act. */
const measuringRanks = 3;
const measuredRangesMax = 4;
const lookBackItems = 4_096;

interface Care {
  readonly knownAt: number;
  readonly recent: Measured[];
  /** Since when each record has existed while there were workers. */
  readonly since: Map<RecordId, number>;
  checkedAt: number;
  /** Since when parts have been missing; undefined while none are. */
  missingSince: number | undefined;
  busy: boolean;
}

export class Stewardship {
  readonly #cares = new Map<JobId, Care>();
  #jobs = new Map<JobId, JobSummary>();
  #members: readonly Member[] = [];
  readonly #metAt = new Map<PeerId, number>();
  #groups: GroupsView | undefined;
  #lone: GroupId | undefined;
  #ownWorkers = 0;
  #startedAt = Infinity;
  /** When the job list first arrived. Loading a ledger may take long. */
  #knowsSince = Infinity;
  #group: GroupId | undefined;
  /** When this tab joined its current group. */
  #cameAt = -Infinity;
  #tick: Cancel | undefined;
  readonly #soon = new Map<JobId, Cancel>();

  readonly #allocator: Allocator;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    words: Words,
    declines: (job: JobId) => boolean,
  ) {
    this.#allocator = new Allocator(context, words, declines);
  }

  start(): void {
    this.#startedAt = this.context.platform.clock.now();
    this.#schedule();
  }

  stop(): void {
    this.#startedAt = Infinity;
    this.#knowsSince = Infinity;
    this.#tick?.();
    this.#tick = undefined;
    for (const cancel of this.#soon.values()) cancel();
    this.#soon.clear();
  }

  setMembers(members: readonly Member[]): void {
    this.#members = members;
    const now = this.context.platform.clock.now();
    for (const { peer } of members) if (!this.#metAt.has(peer)) this.#metAt.set(peer, now);
    const here = new Set(members.map(({ peer }) => peer));
    for (const oldest of this.#metAt.keys()) {
      if (this.#metAt.size <= metMax) break;
      if (!here.has(oldest)) this.#metAt.delete(oldest);
    }
    const group = this.context.self.group();
    if (group !== this.#group) this.#cameAt = now;
    this.#group = group;
    this.#allocator.setMembers(members);
  }

  setGroups(view: GroupsView): void {
    // Until the directory places it, a tab is its own group. That group ceases to exist afterwards.
    if (this.#groups === undefined && this.#members.length <= 1) this.#lone = view.group;
    this.#groups = view;
  }

  setWorkers(allowed: number): void {
    this.#ownWorkers = allowed;
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    for (const { id, sharding } of jobs.values())
      if ((sharding?.here ?? 0) > (this.#jobs.get(id)?.sharding?.here ?? 0) && this.#rank(id) === 0) this.#lookSoon(id);
    this.#jobs = new Map(jobs);
    this.#knowsSince = Math.min(this.#knowsSince, this.context.platform.clock.now());
    for (const id of this.#cares.keys()) {
      if (this.#isOpen(id)) continue;
      this.#cares.delete(id);
      this.#allocator.leave(id);
    }
    this.#schedule();
  }

  /** Measures how long the decided items took, and checks whether parts are running out. */
  async decided(job: JobId, ranges: readonly Range[]): Promise<void> {
    if (!this.#isOpen(job)) return;
    const rank = this.#rank(job);
    if (rank >= measuringRanks) return;
    for (const [first] of ranges.slice(-measuredRangesMax)) await this.#measure(job, first, 8);
    if (rank === 0) this.#lookSoon(job);
  }

  /** Called on the submitter: appends the first parts now, regardless of rank. Returns how many parts are waiting. */
  async submit(job: JobId): Promise<number> {
    if (!this.#jobs.has(job)) {
      const known = unwrap(await this.context.ask(ledgerContract, 'jobs', 'query', {})).body.jobs.find(({ id }) => id === job);
      if (known === undefined) throw new FaultError('not-found', 'The job was not found in this tab.');
      this.#jobs.set(job, known);
      this.#schedule();
    }
    const care = this.#careFor(job);
    care.busy = true;
    try {
      const { plan, queued } = unwrap(await this.#plan(job, care));
      await this.#append(job, plan);
      return queued + countOf(plan);
    } finally {
      care.busy = false;
    }
  }

  #isOpen(id: JobId): boolean {
    const job = this.#jobs.get(id);
    return job !== undefined && isOpen(job) && (!isDormant(job) || this.#isStranded(job));
  }

  #isStranded({ away, home, manifest }: JobSummary): boolean {
    return away === true && home === this.#lone && manifest.submitter === this.context.self.identity;
  }

  #careFor(id: JobId): Care {
    let care = this.#cares.get(id);
    if (care === undefined)
      this.#cares.set(
        id,
        (care = {
          knownAt: this.context.platform.clock.now(),
          recent: [],
          since: new Map(),
          checkedAt: -Infinity,
          missingSince: undefined,
          busy: false,
        }),
      );
    return care;
  }

  /** Whether this tab has just started, joined this group, or received the job list. */
  get #isNew(): boolean {
    return this.context.platform.clock.now() - Math.max(this.#startedAt, this.#cameAt, this.#knowsSince) < warmUpMs;
  }

  /** This tab's rank among the live members that are not new; 0 acts first. If this tab is new itself, all of them count. */
  #rank(job: JobId): number {
    const { peer: self } = this.context.self;
    const now = this.context.platform.clock.now();
    const counts = ({ peer, status }: Member) =>
      status === 'alive' && (peer === self || this.#isNew || now - this.#metAt.get(peer)! >= newcomerMs);
    return rendezvousRank(
      `steward ${job}`,
      self,
      this.#members.filter(counts).map(({ peer }) => peer),
    );
  }

  /** The timer runs only while there is an active job. */
  #schedule(): void {
    if (this.#startedAt === Infinity || ![...this.#jobs.keys()].some((id) => this.#isOpen(id))) return;
    this.#tick ??= this.context.platform.clock.after(lookEveryMs / 4, () => {
      this.#tick = undefined;
      this.#schedule();
      const now = this.context.platform.clock.now();
      for (const id of this.#jobs.keys()) {
        if (this.#isOpen(id) && now - this.#careFor(id).checkedAt >= lookEveryMs) void this.#look(id);
      }
    });
  }

  #lookSoon(job: JobId): void {
    if (this.#soon.has(job) || this.#startedAt === Infinity) return;
    this.#soon.set(
      job,
      this.context.platform.clock.after(lookSoonMs, () => {
        this.#soon.delete(job);
        void this.#look(job);
      }),
    );
  }

  async #look(job: JobId): Promise<void> {
    const { clock } = this.context.platform;
    const care = this.#careFor(job);
    if (care.busy || !this.#isOpen(job) || this.#isNew) return;
    care.busy = true;
    care.checkedAt = clock.now();
    try {
      await this.#rehome(job);
      const planned = await this.#plan(job, care);
      if (!planned.ok) return;
      const { plan, queued } = planned.value;
      if (this.#rank(job) === 0) this.#allocator.decide(job, queued + countOf(plan));
      else this.#allocator.leave(job);
      if (plan.length === 0) {
        care.missingSince = undefined;
        return;
      }
      if (queued === 0 && this.#isBeingSubmitted(job, care)) return;
      care.missingSince ??= clock.now();
      // Each steward gives the higher-ranked ones time to act. If one of them did, no parts are missing.
      if (clock.now() - care.missingSince < this.#rank(job) * stewardDelayMs) return;
      care.missingSince = undefined;
      await this.#append(job, plan);
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      this.context.platform.report('warning', `No parts could be queued: ${error.message}`);
    } finally {
      care.busy = false;
    }
  }

  #isBeingSubmitted(job: JobId, care: Care): boolean {
    const { committed, manifest } = this.#jobs.get(job)!;
    if (committed > 0 || this.context.platform.clock.now() - care.knownAt >= submitterFirstMs) return false;
    return this.#members.some(({ identity, status }) => identity === manifest.submitter && status === 'alive');
  }

  async #plan(job: JobId, care: Care) {
    const known = this.#jobs.get(job)!;
    const decisions = await this.context.ask(ledgerContract, 'decisions', 'lookup', { job, from: 0, max: lookupMax, scope: 'queueable' });
    if (!decisions.ok) return decisions;
    const records = await this.context.ask(queueContract, 'records', 'query', { job });
    if (!records.ok) return records;
    const { undecided, partItemsMin = 1 } = decisions.value.body;
    if (care.recent.length === 0 && known.committed > 0 && undecided.length > 0) {
      await this.#measure(job, Math.max(0, undecided[0]!.range[0] - lookBackItems), 256);
    }
    const batches = await this.#batches(known, undecided);
    if (!batches.ok) return batches;
    const current = records.value.body.records.filter(({ range }) => !wasSplit(range, undecided));
    const promising = this.#promising(current, care, known.manifest.itemMs, partItemsMin);
    const now = this.context.platform.clock.now();
    const live = await withoutOvertaken(
      this.context,
      known,
      this.#members,
      promising,
      ({ record }) => now - (care.since.get(record) ?? now),
    );
    const plan = planAppends({
      batches: batches.value,
      undecided,
      queued: live.map(({ range }) => range),
      waiting: live.filter(({ state }) => state === 'waiting').length,
      workers: this.#workers(),
      rttMs: middleRttMs(this.#members),
      recent: care.recent,
      partItemsMin,
      ...(known.sharding !== undefined && { partMs: shardPartTargetMs }),
    });
    return { ok: true as const, value: { plan, queued: live.length } };
  }

  /** A job that was submitted before the directory placed this tab gets its present group as its home. */
  async #rehome(job: JobId): Promise<void> {
    if (!this.#isStranded(this.#jobs.get(job)!)) return;
    const body = { kind: 'setting' as const, version: 1, home: this.context.self.group() };
    unwrap(await this.context.ask(ledgerContract, 'events', 'create', { job, body }, { timeoutMs: appendTimeoutMs }));
  }

  /** The batches of input that hold the undecided items. */
  async #batches({ id, manifest }: JobSummary, undecided: readonly Undecided[]): Promise<Outcome<readonly InputBatch[]>> {
    if (manifest.open !== true || undecided.length === 0) return success([{ batch: null, first: 0, input: manifest.input }]);
    const [from, end] = [undecided[0]!.range[0], undecided.at(-1)!.range[1]];
    const reply = await this.context.ask(ledgerContract, 'batches', 'query', { job: id, from, end });
    return reply.ok ? success(reply.value.body.batches) : reply;
  }

  /** The records that are neither lost nor overdue. */
  #promising(records: readonly RecordView[], care: Care, itemMs: number, partItemsMin: number): RecordView[] {
    const now = this.context.platform.clock.now();
    const before = new Map(care.since);
    care.since.clear();
    // A part that waits behind busy workers is not overdue.
    const allAreBusy = this.#members.every(({ offer }) => offer === null || offer.sandbox.claimed >= offer.sandbox.workersAllowed);
    for (const { record, state } of this.#workers() > 0 ? records : [])
      care.since.set(record, state === 'waiting' && allAreBusy ? now : (before.get(record) ?? now));
    return records.filter(({ record, range, state }) => {
      const lain = now - (care.since.get(record) ?? now);
      return state !== 'lost' && lain <= patienceWith(range[1] - range[0], itemMs, care.recent, partItemsMin);
    });
  }

  async #append(job: JobId, plan: readonly Append[]): Promise<void> {
    for (const { round, ranges } of plan) {
      unwrap(
        await this.context.ask(
          queueContract,
          'records',
          'create',
          { job, round, ranges: ranges.map(([first, end]): [number, number] => [first, end]) },
          { timeoutMs: appendTimeoutMs },
        ),
      );
    }
  }

  #workers(): number {
    const others = this.#members.filter(({ peer, status }) => peer !== this.context.self.peer && status === 'alive');
    return others.reduce((sum, { offer }) => sum + (offer?.sandbox.workersAllowed ?? 0), this.#ownWorkers);
  }

  /** Adds how long the decided items from `from` on took. All spans of one event count as one part. */
  async #measure(job: JobId, from: number, max: number): Promise<void> {
    const reply = await this.context.ask(ledgerContract, 'decisions', 'query', { job, from, max, view: 'local' });
    if (!reply.ok) return;
    const byEvent = new Map<string, { items: number; tookMs: number }>();
    const first = reply.value.body.spans[0]?.event;
    for (const { event, range, tookMs } of reply.value.body.spans) {
      // If only a few spans were requested, only the event that begins there is new.
      if (max <= measuredMax && event !== first) continue;
      byEvent.set(event, { items: (byEvent.get(event)?.items ?? 0) + range[1] - range[0], tookMs });
    }
    const { recent } = this.#careFor(job);
    recent.push(...[...byEvent.values()].slice(-measuredMax));
    recent.splice(0, recent.length - measuredMax);
  }
}

const countOf = (plan: readonly Append[]) => plan.reduce((sum, { ranges }) => sum + ranges.length, 0);
