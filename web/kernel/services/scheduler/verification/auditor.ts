// Audits this identity's own jobs (rule 17): recomputes a sample of the donors' results, then
// accepts them all or voids some.
import { concatBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { resultBlobBytesMaxOf } from '../../../../protocol/jobs/item-size.ts';
import type { IdentityId, JobId, ObjectId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { slicePacked } from '../../../../lib/bytes/packed-list.ts';
import { announcedIn } from '../../../../protocol/jobs/result-hash.ts';
import { intersect, union } from '../../../../lib/collections/range-list.ts';
import { decodeResultBlob } from '../../../../protocol/formats/result-blob-codec.ts';
import type { ResultBlob } from '../../../../protocol/jobs/result-blob.ts';
import { comparedValues } from '../../../../protocol/jobs/compared-values.ts';
import { slowTransferMsMax } from '../../../../protocol/limits.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import {
  ledgerContract,
  type DecidedSpan,
  type JobSummary,
} from '../../../../protocol/contracts/ledger.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { Reconciler } from '../../../../platform/runtime/reconciler.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import {
  authorsOf,
  auditBatchesOf,
  concludeAudit,
  drawAuditSample,
  isExhaustive,
  sampleSizeOf,
  type AuditMismatch,
  type AuditSample,
} from './audit-plan.ts';
import type { CheckRunner } from './check-runner.ts';
import type { Committer } from '../commit/committer.ts';
import { patienceMs, propagationMs, retryMsMax } from '../timing.ts';
import { undecidedCount } from '../../../../protocol/jobs/item-counts.ts';

/** An open job is audited whenever it has caught up, or has this many samples' worth of results. */
const samplesPerBatch = 10;
/** Callers wait for the results of a transient job, which may never catch up. */
const transientWaitMs = 5_000;
const concurrency = 8;
const spansPerQuery = 10_000;

/** A sample survives interruptions: drawing again would give cheaters another chance. */
interface AuditProgress {
  readonly sample: AuditSample;
  readonly verdicts: Map<number, AuditMismatch | 'match'>;
  readonly unreadableSince: Map<number, number>;
}

/** The hash of what is compared of an item's result; null if the item failed. */
type ValueHash = string | null;

interface ReportedResult {
  readonly item: number;
  readonly by: IdentityId;
  readonly value: ValueHash;
}

export class Auditor {
  readonly #audits: Reconciler<JobId>;
  /** A failed audit continues where it stopped. */
  readonly #progress = new Map<JobId, AuditProgress>();
  /** Since when a job has had pending results that no sample covers. */
  readonly #waitingSince = new Map<JobId, number>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRunner,
  ) {
    this.#audits = new Reconciler(context.scope, {
      retryMs: propagationMs,
      retryMsMax,
      repeatMs: 0,
    });
  }

  retainOnly(jobs: ReadonlyMap<JobId, JobSummary>): void {
    const isPending = (id: JobId) => Boolean(jobs.get(id)?.audit?.pending);
    this.#audits.retainOnly(isPending);
    for (const byJob of [this.#progress, this.#waitingSince])
      for (const id of byJob.keys()) if (!isPending(id)) byJob.delete(id);
  }

  async tick(job: JobSummary): Promise<void> {
    if (job.manifest.submitter !== this.context.self.identity) return;
    if (!this.#waitingSince.has(job.id)) this.#waitFromNow(job.id);
    if (this.#progress.has(job.id) || isDue(job) || this.#isOverdue(job))
      await this.#audits.attempt(job.id, () => this.#audit(job));
  }

  #waitFromNow(job: JobId): void {
    this.#waitingSince.set(job, this.context.platform.clock.now());
  }

  #isOverdue({ id, manifest, audit, partial }: JobSummary): boolean {
    const waitedMs = this.context.platform.clock.now() - (this.#waitingSince.get(id) ?? Infinity);
    return (
      manifest.transient === true &&
      !partial &&
      Boolean(audit?.pending) &&
      waitedMs >= transientWaitMs
    );
  }

  async #audit(job: JobSummary): Promise<boolean> {
    try {
      const progress = (await this.#resume(job)) ?? (await this.#draw(job.id));
      if (progress === undefined) return true;
      this.#progress.set(job.id, progress);
      await this.#complete(job, progress);
      this.#progress.delete(job.id);
      return true;
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      return false;
    }
  }

  /**
   * The data of a withdrawn item may be gone, through no donor's fault. A sample that has found a
   * mismatch ends without such items, and any other is drawn again.
   */
  async #resume({ id: job, withdrawn }: JobSummary): Promise<AuditProgress | undefined> {
    const progress = this.#progress.get(job);
    if (progress === undefined || withdrawn === undefined) return progress;
    const { sample, verdicts } = progress;
    const { ranges } = unwrap(await this.context.ask(ledgerContract.listWithdrawn, { job })).body;
    const drawn = sample.drawn.filter(
      ({ item }) =>
        verdicts.has(item) || !ranges.some(([first, end]) => first <= item && item < end),
    );
    const hasMismatch = [...verdicts.values()].some((verdict) => verdict !== 'match');
    if (hasMismatch || drawn.length === sample.drawn.length)
      return { ...progress, sample: { ...sample, drawn } };
    this.#progress.delete(job);
    return undefined;
  }

  async #draw(id: JobId): Promise<AuditProgress | undefined> {
    // The published summary may predate this tab's last verdict.
    const job = unwrap(await this.context.ask(ledgerContract.listJobs, {})).body.jobs.find(
      (one) => one.id === id,
    );
    if (job === undefined || !(isDue(job) || this.#isOverdue(job))) return undefined;
    this.#waitFromNow(id);
    const pending: DecidedSpan[] = [];
    for (let from = 0; from < job.items;) {
      const request = { job: id, from, max: spansPerQuery, view: 'root' as const };
      const { spans } = unwrap(await this.context.ask(ledgerContract.listDecided, request)).body;
      pending.push(...spans.filter(({ accepted }) => !accepted));
      from = spans.length < spansPerQuery ? Infinity : spans.at(-1)!.range[1];
    }
    // A sample without the item that failed the last one would pass, and end its author's exclusion.
    const { mismatch } = job.audit!;
    const isRedone =
      mismatch === undefined ||
      pending.some(({ range }) => range[0] <= mismatch && mismatch < range[1]);
    if (!isRedone && !isDue(job)) return undefined;
    const sample = drawAuditSample(pending, job.manifest, job.audit!, () =>
      this.context.platform.random.fraction(),
    );
    return { sample, verdicts: new Map(), unreadableSince: new Map() };
  }

  /** @throws FaultError if it has to be continued later */
  async #complete(job: JobSummary, progress: AuditProgress): Promise<void> {
    const { sample, verdicts } = progress;
    const queue = auditBatchesOf(
      sample.drawn.filter(({ item }) => !verdicts.has(item)),
      concurrency,
    ).values();
    const work = async () => {
      for (const batch of queue) await this.#check(job, batch, progress);
    };
    await Promise.all(Array.from({ length: concurrency }, work));
    if (verdicts.size < sample.drawn.length)
      throw new FaultError(
        'unreachable',
        'The audit could not check all sampled items, and will retry.',
      );
    const mismatches = [...verdicts.values()].filter((verdict) => verdict !== 'match');
    const suspect =
      mismatches.length === 0 || isExhaustive(sample)
        ? []
        : await this.#resultsOf(job.id, sample, authorsOf(mismatches));
    for (const body of concludeAudit(sample, job.manifest.submitter, mismatches, suspect))
      if ((await this.committer.announce(job.id, body)) === undefined)
        throw new FaultError(
          'storage',
          'The audit’s verdict could not be written to the ledger, and will be retried.',
        );
  }

  /** Records the verdicts that can be reached now. */
  async #check(
    job: JobSummary,
    batch: AuditSample['drawn'],
    progress: AuditProgress,
  ): Promise<void> {
    const reported = await this.#reportedResultsOf(job, batch, progress);
    const first = await this.#recompute(job, reported);
    const differing = reported.filter(
      ({ item, value }) => first.has(item) && first.get(item) !== value,
    );
    // This machine may have flaked. If it disagrees with itself and with the donor, the sample
    // fails, but not through the donor's fault.
    const second = await this.#recompute(job, differing);
    for (const { item, by, value } of reported) {
      const own = [first.get(item), second.get(item)];
      if (own.includes(value)) progress.verdicts.set(item, 'match');
      else if (second.has(item))
        progress.verdicts.set(item, { item, by: own[0] === own[1] ? by : undefined });
    }
  }

  /**
   * The results that donors reported for these items. One that is invalid, or withheld for too
   * long, gets its verdict instead.
   */
  async #reportedResultsOf(
    job: JobSummary,
    batch: AuditSample['drawn'],
    { verdicts, unreadableSince }: AuditProgress,
  ): Promise<ReportedResult[]> {
    const reported: ReportedResult[] = [];
    let last: { readonly result: ObjectId; readonly bytes: Uint8Array | undefined } | undefined;
    for (const { item, span } of batch) {
      const [part] = (await this.#partsOf(job.id, span, [item, item + 1])) ?? [];
      if (part !== undefined && part.result !== last?.result)
        last = { result: part.result, bytes: await this.#fetch(job, part.result) };
      if (part === undefined || last?.bytes === undefined) {
        const now = this.context.platform.clock.now();
        if (!unreadableSince.has(item)) unreadableSince.set(item, now);
        // Otherwise a liar would withhold whatever is drawn.
        if (now - unreadableSince.get(item)! >= patienceMs)
          verdicts.set(item, { item, by: part?.by });
        continue;
      }
      const { by, outcome } = part;
      const blob = decodeResultBlob(last.bytes);
      if (blob === undefined || !isReadable(blob, part) || outcome !== span.outcome)
        verdicts.set(item, { item, by });
      else
        reported.push({
          item,
          by,
          value: outcome === 'failed' ? null : await this.#valueIn(job.manifest, blob, item),
        });
    }
    return reported;
  }

  /** Lacks the items that an interrupted run did not reach. */
  async #recompute(
    job: JobSummary,
    reported: readonly ReportedResult[],
  ): Promise<Map<number, ValueHash>> {
    const values = new Map<number, ValueHash>();
    const ranges = union(reported.map(({ item }): Range => [item, item + 1]));
    for (const { range, failed, bytes } of ranges.length === 0
      ? []
      : (await this.runs.run(job, ranges)).runs) {
      const blob = decodeResultBlob(bytes)!;
      for (let item = range[0]; item < range[1]; item++)
        values.set(
          item,
          intersect(failed, [[item, item + 1]]).length > 0
            ? null
            : await this.#valueIn(job.manifest, blob, item),
        );
    }
    return values;
  }

  async #valueIn(
    manifest: JobManifest,
    { values, first }: ResultBlob,
    item: number,
  ): Promise<ValueHash> {
    const value = slicePacked(values, item - first, item - first + 1);
    return hexOf(await this.context.platform.digest.sha256(comparedValues(manifest, value).bytes));
  }

  /** The pending items of these authors, and those whose authors cannot be determined. */
  async #resultsOf(
    job: JobId,
    { pending }: AuditSample,
    authors: readonly IdentityId[],
  ): Promise<Range[]> {
    const ranges: Range[] = [];
    for (const span of pending)
      for (const { range } of (await this.#partsOf(job, span, span.range))?.filter(({ by }) =>
        authors.includes(by),
      ) ?? [span])
        ranges.push(range);
    return ranges;
  }

  /** The donors' own events behind a span; undefined if its bundle cannot be read now. */
  async #partsOf(
    job: JobId,
    span: DecidedSpan,
    [first, end]: Range,
  ): Promise<DecidedSpan[] | undefined> {
    if (span.shard === undefined) return [span];
    const request = { job, event: span.event, ranges: [[first, end] as [number, number]] };
    const reply = await this.context.ask(ledgerContract.readDelivery, request, {
      timeoutMs: slowTransferMsMax,
    });
    return reply.ok ? reply.value.body.spans : undefined;
  }

  async #fetch({ manifest }: JobSummary, object: ObjectId): Promise<Uint8Array | undefined> {
    const options = { timeoutMs: slowTransferMsMax };
    const found = await this.context.ask(blocksContract.getManifest, { id: object }, options);
    if (!found.ok || found.value.body.manifest.size > resultBlobBytesMaxOf(manifest))
      return undefined;
    const parts: Uint8Array[] = [];
    for (const segment of found.value.body.manifest.segments.keys()) {
      const reply = await this.context.ask(
        blocksContract.readSegment,
        { object, segment, pin: true },
        options,
      );
      if (!reply.ok) return undefined;
      parts.push(...reply.value.buffers);
    }
    return concatBytes(parts);
  }
}

function isDue(job: JobSummary): boolean {
  const { manifest, audit, open, partial } = job;
  if (audit === undefined || audit.pending === 0 || partial) return false;
  return (
    undecidedCount(job) <= 0 ||
    (open &&
      audit.failedSamples === 0 &&
      audit.pending >= samplesPerBatch * sampleSizeOf(manifest, audit))
  );
}

/** Whether a reader would take the span's values from this blob. */
const isReadable = (
  blob: ResultBlob,
  { checked, resultHash, outcome, range }: DecidedSpan,
): boolean =>
  announcedIn(blob, checked!.range, resultHash) !== undefined &&
  (outcome === 'failed' || !blob.errors.some(({ index }) => index >= range[0] && index < range[1]));
