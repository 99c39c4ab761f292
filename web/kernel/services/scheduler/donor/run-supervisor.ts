// Keeps started runs going for as long as their results are needed, with or without a lease (rule
// 4). It announces them, so that others do not repeat them, and asks the ledger when to stop them.
// A run whose items this group no longer has is an orphan, for which `shards` requests a lease.
import { hull, intersect, union } from '../../../../lib/collections/range-list.ts';
import type { JobId, RecordId } from '../../../../lib/ids.ts';
import { longRunMsMin } from '../../../../protocol/limits.ts';
import {
  queueContract,
  announcedRunsMax,
  type AnnouncedRun,
} from '../../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { rangesOf, wasSplit, type UndecidedRange } from '../spans.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';
import { mayMigrate } from '../job-predicates.ts';
import { lookUpUndecided } from '../look-up-undecided.ts';
import { tickMs } from '../timing.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { executorContract } from '../../../../protocol/contracts/executor.ts';

/** How long an orphan's results wait for the job's home. By then a standby has taken over. */
const adoptionMsMax = 600_000;

interface SupervisedRun {
  status: 'needed' | 'orphaned' | 'obsolete';
  /** Whether others may have taken its items, because it was paused or lost its lease. */
  isContested: boolean;
  isPaused: boolean;
}

export class RunSupervisor {
  readonly #runs = new Map<ClaimedPart, SupervisedRun>();
  readonly #awaitingAdoption = new Set<ClaimedPart>();
  /** Their remaining items are all skipped. The executor ends them, and spares their sandboxes. */
  readonly #spent = new WeakSet<ClaimedPart>();
  #announced = '[]';
  #published = '[]';

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly parts: ClaimedParts,
    /** Whether this tab has finished any item of the job. */
    private readonly hasResults: (job: JobId) => boolean,
  ) {}

  /** Called periodically. */
  tick(): void {
    for (const part of this.parts.all()) if (this.#isLong(part)) this.#supervise(part);
    for (const [part, { status, isContested }] of this.#runs)
      if (status === 'obsolete') this.#end(part);
      else if (isContested) void this.review(part);
    this.#announce();
  }

  onClaimsLost(records: readonly RecordId[]): void {
    const lost = records.flatMap((record) => this.parts.get(record) ?? []);
    this.parts.returnUnstarted(lost, 'unleased');
    for (const part of lost.filter(({ hasStarted }) => hasStarted)) {
      this.#supervise(part).isContested = true;
      void this.review(part).then(() => this.#announce());
    }
  }

  /** Others may take the items of a paused run, so its state must have been handed over. */
  setPaused(part: ClaimedPart, isPaused: boolean): void {
    Object.assign(this.#supervise(part), { isPaused, isContested: true });
    this.#announce();
  }

  /** Called periodically for the parts of a job with withdrawn items, and when it gets more. */
  async skipWithdrawn(part: ClaimedPart): Promise<void> {
    const { job, range: within } = part.claim;
    const listed = await this.context.ask(ledgerContract.listWithdrawn, { job, within });
    const ranges = listed.ok ? intersect(listed.value.body.ranges, rangesOf(part.items)) : [];
    if (ranges.length > 0) await this.#skip(part, ranges);
  }

  /** The job's home does not need this orphan. */
  onRejected(record: RecordId): void {
    const part = this.parts.get(record);
    if (part !== undefined && this.#runs.get(part)?.status === 'orphaned') this.#end(part);
  }

  /** Call before the part's claim ends, so that others find it free. */
  forget(part: ClaimedPart): void {
    if (this.#runs.delete(part)) this.#announce();
  }

  /** Stops the part if its results are no longer needed. */
  async review(part: ClaimedPart): Promise<void> {
    const status = await this.#statusOf(part);
    const run = this.#runs.get(part);
    if (this.parts.get(part.record) !== part || run?.status === 'obsolete') return;
    if (status === 'obsolete') this.#end(part);
    else if (status === 'orphaned')
      Object.assign(this.#supervise(part), { status, isContested: true });
    else if (run !== undefined) run.status = status;
  }

  /** Resolves once this group's ledger would accept the part's results, or never will. */
  async waitForAdoption(part: ClaimedPart): Promise<void> {
    if (!this.#isLong(part)) return;
    const { scope } = this.context;
    const until = scope.now() + adoptionMsMax;
    await this.review(part);
    this.#awaitingAdoption.add(part);
    while (this.#runs.get(part)?.status === 'orphaned' && scope.now() < until)
      if (!(await scope.sleep(tickMs))) break;
    this.#awaitingAdoption.delete(part);
  }

  #isLong(part: ClaimedPart): boolean {
    return part.ranMs(this.context.scope.now()) >= longRunMsMin;
  }

  #supervise(part: ClaimedPart): SupervisedRun {
    const run = this.#runs.get(part) ?? { status: 'needed', isContested: false, isPaused: false };
    this.#runs.set(part, run);
    return run;
  }

  /**
   * An open job needs its sandbox again, and so does a donor that may still be starting it.
   * Otherwise one whose start takes longer than others need for its parts would never get going.
   */
  #end(part: ClaimedPart): void {
    this.#supervise(part).status = 'obsolete';
    const needsSandbox = part.job.open || !this.hasResults(part.job.id);
    if (needsSandbox && part.state.kind === 'running') void this.#skip(part, rangesOf(part.items));
    else if (!this.#spent.has(part)) this.parts.stop([part], 'obsolete');
  }

  async #skip(part: ClaimedPart, ranges: readonly Range[]): Promise<void> {
    part.skipped = union([...part.skipped, ...ranges]);
    const reply = await this.context.ask(executorContract.skipItems, {
      record: part.record,
      ranges: union(ranges),
    });
    if (reply.ok && reply.value.body.isSpent) this.#spent.add(part);
  }

  async #statusOf(part: ClaimedPart): Promise<SupervisedRun['status']> {
    const here = (await lookUpUndecided(this.context, part.claim))?.spans;
    if (here === undefined) return 'needed';
    if (wasSplit(part.claim.range, here)) return 'obsolete';
    if (computesAny(part, here)) return (await this.#isOvertaken(part)) ? 'obsolete' : 'needed';
    if (!this.#isLong(part)) return 'obsolete';
    const anywhere = (await lookUpUndecided(this.context, part.claim, 'job'))?.spans ?? [];
    return computesAny(part, anywhere) ? 'orphaned' : 'obsolete';
  }

  /** Whether a donor that took over a paused item has saved a state beyond this run's. */
  async #isOvertaken(part: ClaimedPart): Promise<boolean> {
    const { job, state } = part;
    const item = 'run' in state ? state.run.item : undefined;
    if (item === undefined || !mayMigrate(job) || !this.#runs.get(part)?.isPaused) return false;
    const reply = await this.context.ask(queueContract.listCheckpoints, {
      job: job.id,
      range: [item, item + 1],
    });
    const stepMax = part.resumedStepOf(item) + part.ranMs(this.context.scope.now());
    return (
      reply.ok &&
      reply.value.body.checkpoints.some(
        ({ by, round, step }) =>
          by !== this.context.self.identity && round === part.claim.round && step > stepMax,
      )
    );
  }

  #announce(): void {
    const runs: AnnouncedRun[] = [];
    const orphans: AnnouncedRun[] = [];
    for (const [part, { status, isPaused }] of this.#runs) {
      const { record, job, items, state } = part;
      if (status === 'obsolete' || runs.length === announcedRunsMax) continue;
      const range = hull(items.map((span) => span.range));
      const run = { record, job: job.id, range, round: items[0]!.round, isPaused };
      runs.push(run);
      // Results that no store accepts must not take their items from other groups again and again.
      const needsLease = state.kind === 'running' || this.#awaitingAdoption.has(part);
      if (status === 'orphaned' && needsLease) orphans.push(run);
    }
    const [announced, published] = [JSON.stringify(runs), JSON.stringify(orphans)];
    if (announced !== this.#announced) void this.context.ask(queueContract.announceRuns, { runs });
    if (published !== this.#published) this.context.publish('orphans', { runs: orphans });
    [this.#announced, this.#published] = [announced, published];
  }
}

/** A part that is still preparing may come to compute any of its items. */
const computesAny = ({ items }: ClaimedPart, spans: readonly UndecidedRange[]): boolean =>
  spans.some(
    ({ range, round }) =>
      items.length === 0 ||
      items.some((own) => own.round === round && intersect([own.range], [range]).length > 0),
  );
