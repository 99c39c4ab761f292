// The donor's loop: claims parts ahead of need, runs them, commits their results, and releases the rest.
//
//   claim --> look up what is undecided --> run (the executor fetches while it waits for a slot) --> commit --> done / release
//
// Claiming continues while other parts run and commit. A part that ends early first commits its finished items.
import type { JobId, RecordId } from '../../lib/ids.ts';
import type { Cancel } from '../../platform.ts';
import { executorContract, type Running } from '../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { queueContract, type Claim } from '../../protocol/contracts/queue.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { isVoted } from '../../protocol/job-manifest.ts';
import type { ExclusionCode } from '../../protocol/exclusions.ts';
import type { ReasonCode } from '../../protocol/reasons.ts';
import type { ServiceContext } from '../../service.ts';
import type { Words } from './allocate.ts';
import { runTimeoutMs } from './check-runs.ts';
import { Checking } from './checking.ts';
import { ClaimPace } from './claim-pace.ts';
import { Committer } from './committer.ts';
import { exclusionOf, sameWishes, shutOut } from './exclusion.ts';
import { FairShare, type Debit, type Wanting } from './fair-share.ts';
import { FirstPart } from './first-part.ts';
import { before, itemsOf } from './gifts.ts';
import { GivenCounter } from './given.ts';
import { Giver, type Givable } from './giver.ts';
import { HandIn } from './hand-in.ts';
import { Mover } from './mover.ts';
import { isOpen, mayHaveWork, wantsWork } from './open-jobs.ts';
import { PassingOver } from './passing-over.ts';
import { Receipts } from './receipts.ts';
import { Resting } from './resting.ts';
import type { Resumption } from './resumption.ts';
import { Savings } from './saving.ts';
import { wasSplit, type Undecided } from './steward.ts';
import { Unloadable, unloadableAvoidMs } from './unloadable.ts';
import { undecidedOf } from './undecided.ts';
import { waitingFor } from './waiting-for.ts';

const claimsAskedMax = 4;
/** How many parts may be committing while others run. With more than that, no further ones are claimed. */
const commitsMax = (workers: number) => 2 * workers + 4;
const elsewhereAvoidMs = 3_000;
/** How long parts that were shed are left to others. */
const givenAvoidMs = 2_000;
/** An item that was stopped sooner says nothing about how long items take. */
const longItemMsMin = 5_000;
const troubleAvoidMs = 1_000;
/** How long a part that waits for another donor's result is left to others. */
const sealedAvoidMs = 30_000;

interface InHand extends Givable {
  readonly claim: Claim;
  readonly job: JobSummary;
  readonly debit: Debit;
  phase: 'running' | 'committing';
  /** The claim was lost or the job stopped. Finished items may still be committed, unless the job has ended. */
  stopping: boolean;
  /** The whole part was shed, and is left to others. */
  isShed: boolean;
  runnable: readonly Undecided[] | undefined;
  workerMs: number;
}

export class Worker {
  readonly given = new GivenCounter();
  readonly receipts: Receipts;
  readonly mover: Mover;
  readonly #committer: Committer;
  readonly #checking: Checking;
  readonly #inHand = new Map<RecordId, InHand>();
  readonly #share: FairShare;
  readonly #giver: Giver<InHand>;
  readonly #resting: Resting;
  readonly #pace: ClaimPace;
  readonly #firstPart: FirstPart;
  readonly #savings: Savings;
  readonly #passingOver: PassingOver;
  readonly #unloadable: Unloadable;
  #jobs = new Map<JobId, JobSummary>();
  #members: readonly Member[] = [];
  #resources: ResourceState | undefined;
  #asking = 0;
  #poll: Cancel | undefined;
  #running = false;
  #waiting = 0;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly changed: () => void,
    private readonly words: Pick<Words, 'allocated'>,
  ) {
    this.#resting = new Resting(context.platform.clock);
    this.#committer = new Committer(
      context,
      this.#resting,
      (id) => this.#running && this.#jobs.has(id) && !this.#hasEnded(id),
      (id) => this.#jobs.get(id)?.sharding !== undefined,
    );
    this.#checking = new Checking(context, this.#committer, {
      mayRun: (id) => this.#allowed() > 0 && this.#jobs.has(id) && isOpen(this.#jobs.get(id)!) && !this.declines(id),
      ran: (job, { ended, workerMs }) => {
        this.given.ran(workerMs);
        if (ended !== 'no-engine') this.receipts.add(job, { ended, cpuMs: workerMs, items: 0, failed: 0, bytes: 0 });
      },
    });
    const { clock, storage, report } = context.platform;
    this.#passingOver = new PassingOver(context.self, clock, () => this.#members);
    this.#unloadable = new Unloadable(clock, context, this.#committer, this.#resting);
    this.#pace = new ClaimPace(clock, () => this.#pump());
    this.#firstPart = new FirstPart(clock, context);
    this.#savings = new Savings(
      context,
      () => this.#resources?.limits.uploadMiBPerDay ?? 0,
      () => this.#resources?.today.uploadMiB ?? 0,
    );
    this.mover = new Mover(context, this.#savings, {
      members: () => this.#members,
      isFreeFor: (job) => this.counts().running < this.#allowed() && !this.#finishing() && this.#takes(job),
      mayMove: (job) => this.#jobs.has(job) && !isVoted(this.#jobs.get(job)!.manifest),
      itemMs: (job) => this.#giver.itemMs(job),
      leave: (job, item) => this.#giver.leave(job, item),
    });
    this.receipts = new Receipts(clock, storage, (message) => report('warning', message));
    this.#share = new FairShare(
      (submitter) => submitter === context.self.identity || this.#resources?.limits.follow.includes(submitter) === true,
    );
    this.#giver = new Giver(context, {
      allowed: () => this.#allowed(),
      members: () => this.#members,
      // Only results for the same range are compared, so the parts of checked jobs are never split.
      claimedParts: () => [...this.#inHand.values()].filter(({ job }) => !isVoted(job.manifest)),
      release: (which) => {
        for (const one of which) one.isShed = true;
        this.#stopRuns((one) => which.includes(one));
      },
    });
  }

  start(): void {
    this.#running = true;
    void this.receipts.recall();
    this.#schedulePoll();
  }

  stop(): void {
    this.#running = false;
    this.receipts.stop();
    this.#poll?.();
    this.#poll = undefined;
    this.#pace.stop();
    for (const one of this.#inHand.values()) {
      one.stopping = true;
      // A part that has not started has nothing to commit, so it can be released before this tab closes.
      if (one.phase === 'running' && !this.#giver.hasBegun(one.claim.record)) this.#end(one.claim, 'release', 0);
    }
    if (this.#inHand.size > 0) void this.context.ask(executorContract, 'runs', 'delete', { records: null });
  }

  setTeam(mark: string | null): void {
    this.#committer.team = mark;
  }

  setRunning(running: readonly Running[]): void {
    this.#giver.setRunning(running);
    this.mover.setRunning(running);
  }

  setMembers(members: readonly Member[]): void {
    this.#members = members;
  }

  setResources(state: ResourceState): void {
    const before = this.#allowed();
    const chosen = sameWishes(this.#resources, state);
    this.#resources = state;
    if (!chosen) this.#stopRuns(({ job }) => this.#excluded(job) !== '');
    this.#checking.look(this.#jobs, this.#members);
    // The executor stops its workers by itself. This releases the parts that are only waiting for a slot.
    const after = this.#allowed();
    if (after === 0 && before > 0) this.#stopRuns(() => true);
    else if (after < before) this.#giveBackAhead(2 * after);
    this.changed();
    this.#pump();
  }

  setJobs(jobs: ReadonlyMap<JobId, JobSummary>): void {
    // A new job's parts may have been announced before the job itself.
    if ([...jobs.keys()].some((id) => !this.#jobs.has(id))) this.#pace.heard(1);
    for (const one of this.#inHand.values())
      if (jobs.get(one.job.id)?.sharding?.version !== this.#jobs.get(one.job.id)?.sharding?.version) void this.#stopIfRevoked(one);
    this.#jobs = new Map(jobs);
    this.#stopRuns(({ claim }) => {
      const job = this.#jobs.get(claim.job);
      return job === undefined || !isOpen(job);
    });
    this.#resting.forgetAllBut(this.#jobs);
    this.#checking.look(this.#jobs, this.#members);
    this.#unloadable.forgetAllBut(this.#jobs);
    this.#pump();
  }

  /** This many parts may be claimable. */
  nudge(waiting: number): void {
    this.#giver.setWaiting(waiting);
    this.#pace.mayBeSome = waiting > 0;
    this.#pace.heard(waiting);
    this.#pump();
  }

  /** The queue could not renew these claims, so another donor may own the parts by now. */
  claimsLost(records: readonly RecordId[]): void {
    const lost = new Set(records);
    this.#stopRuns(({ claim }) => lost.has(claim.record));
  }

  counts(): { claimed: number; running: number } {
    const runningNow = [...this.#inHand.values()].filter(({ phase }) => phase === 'running').length;
    return { claimed: this.#inHand.size, running: Math.min(runningNow, this.#allowed()) };
  }

  /** A message for the donor that says why nothing runs here; '' while something does. */
  waitingFor(): string {
    return waitingFor({
      mayRun: this.#allowed() > 0,
      reason: this.#resources?.reason.sentence,
      claimed: this.#inHand.size,
      jobs: [...this.#jobs.values()],
      isExcluded: (job) => this.#excluded(job) !== '',
      backoffReasonOf: (id) => this.#resting.of(id)?.why,
      claimable: this.#waiting,
    });
  }

  /** Why nothing of this job runs here, for its submitter. */
  exclusionOf(id: JobId): ExclusionCode | ReasonCode {
    const job = this.#jobs.get(id);
    return exclusionOf({
      self: this.context.self.identity,
      job,
      hasWork: job !== undefined && wantsWork(job),
      resources: this.#resources,
      backoff: this.#resting.of(id)?.code,
      others: this.#inHand.size,
      claimable: this.#waiting,
    });
  }

  /** Whether the donor has excluded the job, or allows less memory than it needs. */
  declines = (id: JobId): boolean => this.#jobs.has(id) && this.#excluded(this.#jobs.get(id)!) !== '';

  readonly #excluded = (job: JobSummary) => shutOut(job, this.#resources, this.context.self.identity);

  readonly #takes = (id: JobId) => this.#jobs.has(id) && !this.declines(id) && this.#resting.of(id) === undefined;

  #finishing(): boolean {
    return this.#resources?.finishing === true;
  }

  #allowed(): number {
    return this.#running ? (this.#resources?.workersAllowed ?? 0) : 0;
  }

  /** Retains `count` claimed parts. Of those that have not started, the latest are released first. */
  #giveBackAhead(count: number): void {
    const running = [...this.#inHand.values()].filter(({ phase, stopping }) => phase === 'running' && !stopping);
    const ahead = running.filter(({ claim }) => !this.#giver.hasBegun(claim.record));
    const surplus = new Set(ahead.slice(Math.max(0, ahead.length - Math.max(0, running.length - count))));
    this.#stopRuns((one) => surplus.has(one));
  }

  async #stopIfRevoked(one: InHand): Promise<void> {
    if ((await undecidedOf(this.context, one.claim))?.pieces.length === 0) this.#stopRuns((other) => other === one);
  }

  #stopRuns(which: (one: InHand) => boolean): void {
    const records: RecordId[] = [];
    for (const one of this.#inHand.values()) {
      if (one.phase !== 'running' || one.stopping || !which(one)) continue;
      one.stopping = true;
      records.push(one.claim.record);
    }
    for (let i = 0; i < records.length; i += 256)
      void this.context.ask(executorContract, 'runs', 'delete', { records: records.slice(i, i + 256) });
  }

  #schedulePoll(): void {
    this.#poll = this.context.platform.clock.after(500, () => {
      this.#schedulePoll();
      this.#pump();
      this.#giver.look();
      this.#checking.look(this.#jobs, this.#members);
      this.mover.look();
    });
  }

  /** Claims up to two parts per worker: one to run, and one ahead. */
  #pump(): void {
    const workers = this.#allowed();
    // While this tab is finishing, it begins nothing new.
    if (workers === 0 || this.#finishing()) return;
    const phases = [...this.#inHand.values()].map(({ phase }) => phase);
    const running = phases.filter((phase) => phase === 'running').length;
    if (!this.#pace.ready()) return;
    if (phases.length - running > commitsMax(workers)) return;
    for (let room = 2 * workers - running - this.#asking; room > 0 && this.#asking < claimsAskedMax; room--) {
      const preference = this.#preference();
      // With no eligible job, claiming stops. A new job restarts it, as does the poll once a backoff has ended.
      if (preference.length === 0) {
        this.#waiting = 0;
        return;
      }
      this.#asking++;
      void this.#claim(preference).finally(() => {
        this.#asking--;
        this.#pump();
      });
    }
  }

  async #claim(preference: readonly Wanting[]): Promise<void> {
    const jobs = preference.map(({ id }) => id);
    const reply = await this.context.ask(queueContract, 'claims', 'create', { jobs }, { timeoutMs: 30_000 });
    const claim = reply.ok ? reply.value.body.claim : null;
    this.#waiting = reply.ok ? reply.value.body.waiting : 0;
    if (claim === null) {
      this.#pace.vain(reply.ok ? reply.value.body : undefined);
      this.changed();
      return;
    }
    this.#pace.claimed();
    const job = this.#jobs.get(claim.job);
    if (
      job === undefined ||
      !isOpen(job) ||
      this.#excluded(job) !== '' ||
      this.#allowed() === 0 ||
      this.#finishing() ||
      this.#inHand.has(claim.record)
    )
      return this.#end(claim, 'release', 0);
    const { submitter } = job.manifest;
    const passedOver = new Set(preference.slice(0, jobs.indexOf(claim.job)).map((wanting) => wanting.submitter));
    passedOver.delete(submitter);
    const one: InHand = {
      claim,
      job,
      debit: this.#share.took(submitter, passedOver),
      phase: 'running',
      stopping: false,
      isShed: false,
      runnable: undefined,
      workerMs: 0,
      shortenedTo: undefined,
      shedFrom: undefined,
      shedding: undefined,
    };
    this.#inHand.set(claim.record, one);
    this.changed();
    void this.#work(one).finally(() => {
      this.#inHand.delete(claim.record);
      this.#share.ended(one.debit, one.workerMs);
      this.changed();
      this.#pump();
    });
  }

  #preference(): Wanting[] {
    const wanting = [...this.#jobs.values()]
      .filter((job) => mayHaveWork(job, this.#pace.mayBeSome) && this.#excluded(job) === '' && this.#resting.of(job.id) === undefined)
      // A job that this tab was not allocated to is not claimed ahead of need.
      .filter(({ id }) => this.#inHand.size === 0 || this.words.allocated(id) !== false)
      .map(({ id, manifest: { submitter, createdAt }, priority, sharding }) => ({
        id,
        submitter,
        priority,
        createdAt,
        isSharded: !!sharding,
      }));
    return this.#share.order(wanting);
  }

  /** Runs and commits one claimed part, then ends its claim. */
  async #work(one: InHand): Promise<void> {
    const { claim, job } = one;
    const found = await undecidedOf(this.context, claim);
    if (found === undefined) return this.#end(claim, 'release', troubleAvoidMs);
    const { pieces } = found;
    if (pieces.length === 0 || wasSplit(claim.range, pieces)) return this.#end(claim, 'done', 0);
    const checked = isVoted(job.manifest);
    const runnable = checked ? this.#checking.mine(job.id, pieces) : this.#passingOver.mine(claim.record, found);
    if (runnable.length === 0) return this.#end(claim, 'release', checked ? sealedAvoidMs : elsewhereAvoidMs);
    const resumption = checked ? this.#checking.resumption(job, runnable) : undefined;
    const saving = await this.#savings.follow(claim, job.manifest, runnable, resumption);
    if (one.stopping || resumption?.interrupted || this.#allowed() === 0) return this.#end(claim, 'release', one.isShed ? givenAvoidMs : 0);
    one.runnable = runnable;
    const ranges = runnable.map(({ range }): [number, number] => [range[0], range[1]]);
    const kept = () => (one.shortenedTo === undefined ? runnable : before(runnable, one.shortenedTo));
    const handIn = this.#handIn(one, kept, resumption);
    const endEarly = checked
      ? async () => undefined
      : this.#firstPart.follow(claim.record, (blobs, buffers) => handIn.take(blobs, buffers));
    const reply = await this.context.ask(
      executorContract,
      'runs',
      'submit',
      { job: job.id, record: claim.record, ranges, saved: [...saving.saved] },
      { timeoutMs: runTimeoutMs },
    );
    one.phase = 'committing';
    this.#pump();
    await endEarly();
    if (!reply.ok) {
      this.#resting.leave(job.id, 'broken', `This tab could not run a part: ${reply.fault.message}`);
      return this.#end(claim, 'release', troubleAvoidMs);
    }
    const { ended, message, workerMs, interrupted, blobs, saved } = reply.value.body;
    one.workerMs = workerMs;
    const handingOver = saving.end(saved, reply.value.buffers);
    if (!checked || ended === 'finished') await handIn.take(blobs, reply.value.buffers);
    await handingOver;
    const committed = handIn.blobs > 0;
    const failures = handIn.failed > 0;
    this.given.ran(workerMs);
    if (ended !== 'no-engine')
      this.receipts.add(job, { ended, cpuMs: workerMs, items: handIn.items, failed: handIn.failed, bytes: handIn.bytes });
    if (interrupted !== null && interrupted.ranMs >= longItemMsMin && this.#allowed() === 0 && !this.#hasEnded(job.id)) {
      const round = runnable.find(({ range }) => interrupted.item >= range[0] && interrupted.item < range[1])?.round ?? 0;
      await this.#committer.announce(job.id, { kind: 'interrupted', ...interrupted, round });
    }
    if (ended === 'unloadable') await this.#unloadable.report(job.id, message, this.#passingOver.othersMayTry({ failedBy: [] }));
    else if (ended === 'no-engine') this.#resting.leaveFor(job.id, unloadableAvoidMs, 1, ended, message);
    else if (ended === 'no-data') this.#resting.leave(job.id, 'no-data', message === '' ? 'Waiting for input data from others.' : message);
    else if (ended === 'died') this.#resting.leave(job.id, 'broken', message === '' ? 'The last part crashed its sandbox.' : message);
    else if (committed) this.#resting.end(job.id);
    // Until the shed tail has been appended, this part covers all items.
    await one.shedding;
    const wanted = one.shedFrom === undefined ? pieces : before(pieces, one.shedFrom);
    // A checked part stays in the queue until enough donors have computed it.
    if (checked && committed) return this.#end(claim, (await this.#checking.settles(claim)) ? 'done' : 'release', sealedAvoidMs);
    const complete = ended === 'finished' && handIn.isComplete && !failures && itemsOf(kept()) === itemsOf(wanted);
    // A part that stopped by itself without results must not be reclaimed immediately.
    const free = ended === 'stopped' && (committed || one.stopping || this.#allowed() === 0);
    await this.#finish(one, complete, failures, free);
  }

  /** `retained` returns the items that still belong to this tab. */
  #handIn({ claim, job }: InHand, kept: () => readonly Undecided[], resumption: Resumption | undefined): HandIn {
    const handIn: HandIn = new HandIn({
      isOver: () => this.#hasEnded(job.id),
      commit: (part) =>
        resumption
          ? this.#checking.ballots.take(job, claim.record, part, kept(), resumption)
          : this.#committer.commit(job.id, job.manifest, claim.record, part, kept()),
      committed: ({ range, tookMs }) => {
        const items = range[1] - range[0];
        if (handIn.blobs === 1) this.given.part();
        this.#firstPart.over();
        this.given.handedIn(this.context.platform.clock.now(), items);
        this.#giver.measured(job.id, tookMs / items);
      },
    });
    return handIn;
  }

  /** 'done' only if every item of the record is decided. What failed or did not run stays for others. */
  async #finish(one: InHand, complete: boolean, failures: boolean, freeAtOnce: boolean): Promise<void> {
    const { claim, shedFrom } = one;
    const undecided = complete ? [] : (await undecidedOf(this.context, claim))?.pieces;
    const left = undecided === undefined || shedFrom === undefined ? undecided : before(undecided, shedFrom);
    if (left?.length === 0) return this.#end(claim, 'done', 0);
    // The tail has its own parts. The rest of the head gets one too, so that claiming this record does not rerun the tail.
    const isShared = left !== undefined && itemsOf(left) < itemsOf(undecided!);
    if (isShared && (await this.#giver.append(claim.job, left, 1))) return this.#end(claim, 'done', 0);
    if (one.isShed) return this.#end(claim, 'release', givenAvoidMs);
    if (freeAtOnce) return this.#end(claim, 'release', 0);
    const elsewhere = failures && left?.some((piece) => this.#passingOver.othersMayTry(piece)) === true;
    return this.#end(claim, 'release', elsewhere ? elsewhereAvoidMs : failures ? 0 : troubleAvoidMs);
  }

  #hasEnded(id: JobId): boolean {
    const state = this.#jobs.get(id)?.state;
    return state === 'cancelled' || state === 'failed' || state === 'done';
  }

  #end(claim: Claim, how: 'done' | 'release', avoidMs: number): void {
    if (how === 'done') this.#passingOver.forget(claim.record);
    const heir = this.mover.takeHeir(claim.record);
    void this.context.ask(queueContract, 'claims', 'delete', { record: claim.record, how, avoidMs, ...(heir && { heir }) });
  }
}
