// Divides a submitter's time on this tab among their jobs. A higher priority takes all that it can
// use. Jobs of equal priority share the time by smooth weighted round-robin: each part's time is
// credited to those that wait, and charged to the one that ran. So small jobs end first, and yet
// none starves.
import { groupBy } from '../../../../lib/collections/group-by.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { undecidedCount, type ItemCounts } from '../../../../protocol/jobs/item-counts.ts';
import { staysWarm } from '../../../../protocol/jobs/runtimes.ts';
import { sizeClassOf } from '../../../../protocol/jobs/size-class.ts';
import { partTargetMs, partTargetMsMax } from '../../../../protocol/limits.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';

export type SharingJob = Pick<JobSummary, 'id' | 'priority' | 'sharding' | 'open'> &
  ItemCounts & {
    readonly manifest: Pick<JobSummary['manifest'], 'submitter' | 'createdAt' | 'runtime'>;
  };

/** The share of the most urgent job. The others split the rest equally. */
const urgentShare = 2 / 3;
/** What a part is assumed to cost before one of its job has ended here. */
const partMsGuess = 100;
/** A job gets the cores back once it is owed this many of its starts on each. */
const creditPerStart = 4;
const startMsMax = 10_000;

interface Account {
  job: SharingJob;
  /** The time that the job is owed. Only the differences between rivals matter. */
  creditMs: number;
  servedMs: number;
  claimed: number;
  partMs: number;
  /** What it costs to load the job's code again, after another job has had the core. */
  startMs: number;
  /** A job that had no part to claim at its last chance earns no credit. */
  isWaiting: boolean;
}

export class JobShares {
  readonly #accounts = new Map<JobId, Account>();
  #latest: JobId | undefined;

  constructor(private readonly workers: () => number) {}

  /** Orders each submitter's jobs. The submitters stay in the order in which they first appear. */
  order<T extends SharingJob>(jobs: readonly T[]): T[] {
    const listed = new Set(jobs.map(({ id }) => id));
    for (const [id, { claimed }] of this.#accounts)
      if (claimed === 0 && !listed.has(id)) this.#accounts.delete(id);
    for (const job of jobs) this.#accountOf(job).job = job;
    const owedMs = ({ id }: T) => {
      const account = this.#accounts.get(id)!;
      return this.#netCreditMs(account) - account.claimed * account.partMs;
    };
    return [...groupBy(jobs, ({ manifest }) => manifest.submitter).values()].flatMap((own) =>
      own.toSorted((a, b) => b.priority - a.priority || owedMs(b) - owedMs(a) || byUrgency(a, b)),
    );
  }

  /**
   * Moves the job whose turn on a core continues to the front. Of its submitter's jobs that came
   * before it, those of a higher priority stay there, and so do those that need no interpreter,
   * for their first seconds. After longer, the idle interpreter would be closed.
   */
  withTurnFirst<T extends SharingJob>(order: readonly T[], turn: JobId | undefined): T[] {
    const at = order.findIndex(({ id }) => id === turn);
    if (at < 0) return [...order];
    const holder = order[at]!;
    const mayPass = ({ id, priority, manifest }: T) =>
      manifest.submitter === holder.manifest.submitter &&
      (priority > holder.priority ||
        (!staysWarm(manifest) && this.#accounts.get(id)!.servedMs < partTargetMsMax));
    return [...new Set([...order.slice(0, at).filter(mayPass), holder, ...order])];
  }

  /** Counts a claim in flight, so that concurrent ones go to other jobs. Returns its refund. */
  reserve(job: SharingJob): () => void {
    const account = this.#accountOf(job);
    account.claimed++;
    return () => void account.claimed--;
  }

  /** The jobs in `skipped` came first, but had nothing to claim. */
  onPartClaimed(job: SharingJob, skipped: readonly SharingJob[]): void {
    this.#accountOf(job).claimed++;
    this.#latest = job.id;
    const idle = new Set(skipped.map(({ id }) => id));
    for (const [id, account] of this.#accounts) account.isWaiting = !idle.has(id);
  }

  /** Python is exempt: its interpreters stay open, and have turns of their own. */
  onSandboxStarted({ id, manifest }: SharingJob, startMs: number): void {
    if (!staysWarm(manifest)) this.#accounts.get(id)!.startMs = Math.min(startMs, startMsMax);
  }

  onPartEnded(id: JobId, workerMs: number): void {
    const account = this.#accounts.get(id)!;
    account.claimed--;
    account.servedMs += workerMs;
    if (workerMs > 0) account.partMs = workerMs;
    const sharers = this.#rivalsOf(account.job).filter((one) => one.isWaiting || one === account);
    if (sharers.length === 1) return;
    const [urgent, ...others] = sharers.toSorted((a, b) => byUrgency(a.job, b.job));
    urgent!.creditMs += workerMs * urgentShare;
    for (const other of others) other.creditMs += (workerMs * (1 - urgentShare)) / others.length;
    account.creditMs -= workerMs;
  }

  #netCreditMs({ job, creditMs, startMs }: Account): number {
    return creditMs - (job.id === this.#latest ? 0 : creditPerStart * startMs * this.workers());
  }

  /** The accounts of the submitter's jobs of that priority. */
  #rivalsOf({ manifest, priority }: SharingJob): Account[] {
    return [...this.#accounts.values()].filter(
      ({ job }) => job.manifest.submitter === manifest.submitter && job.priority === priority,
    );
  }

  /**
   * A new job starts level with the rival that is owed most, or at most a part behind it. That lead
   * keeps a stream of new jobs from starving an old one.
   */
  #accountOf(job: SharingJob): Account {
    const known = this.#accounts.get(job.id);
    if (known !== undefined) return known;
    const rivals = this.#rivalsOf(job);
    const mostMs = Math.max(...rivals.map((rival) => this.#netCreditMs(rival)));
    for (const rival of rivals)
      rival.creditMs += Math.min(Math.max(mostMs, 0), partTargetMs) - mostMs;
    const account: Account = {
      job,
      creditMs: 0,
      servedMs: 0,
      claimed: 0,
      partMs: partMsGuess,
      startMs: 0,
      isWaiting: true,
    };
    this.#accounts.set(job.id, account);
    return account;
  }
}

/** A pool has few items open at a time, however large it is, so its finished ones count too. */
const sizeOf = (job: SharingJob): number => sizeClassOf(job.open ? job.items : undecidedCount(job));

/**
 * Sharded jobs yield to those that have only their home, and then large ones to small ones.
 * `createdAt` is by the submitter's clock, so only orders its jobs.
 */
const byUrgency = (a: SharingJob, b: SharingJob): number =>
  Number(a.sharding !== undefined) - Number(b.sharding !== undefined) ||
  sizeOf(a) - sizeOf(b) ||
  a.manifest.createdAt - b.manifest.createdAt ||
  (a.id < b.id ? -1 : 1);
