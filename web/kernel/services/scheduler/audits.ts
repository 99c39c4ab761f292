// Audits this identity's own jobs (rule 17): recomputes a sample of the donors' results, then accepts them all or voids some.
import { backOffMs } from '../../lib/back-off.ts';
import { concatBytes, equalBytes } from '../../lib/bytes.ts';
import type { IdentityId, JobId, ObjectId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { slicePacked } from '../../lib/packed.ts';
import { announcedIn } from '../../lib/packed-hash.ts';
import { decodeResultBlob, type ResultBlob } from '../../lib/result-blob.ts';
import { rounded } from '../../lib/rounded.ts';
import { bufferBytesMax, slowLineMsMax } from '../../limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract, type DecidedSpan, type JobSummary } from '../../protocol/contracts/ledger.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { checkingOf, type JobManifest } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../service.ts';
import { authorsOf, conclude, drawFrom, isExhaustive, sampleSizeOf, type Mismatch, type Sample } from './audit-plan.ts';
import type { CheckRuns } from './check-runs.ts';
import type { Committer } from './committer.ts';

/** An open job is audited whenever it has caught up, or has this many samples' worth of results. */
const samplesPerBatch = 10;
const concurrency = 8;
const spansPerQuery = 10_000;
const retryMs = 1_000;
const retryMsMax = 15_000;
/** A result that cannot be fetched for this long is a mismatch, or a liar would withhold whatever is drawn. */
const unreadableMs = 60_000;

/** A sample outlives interruptions: drawing again would give liars another chance. */
interface Progress {
  readonly sample: Sample;
  readonly verdicts: Map<number, Mismatch | 'match'>;
  readonly unreadableSince: Map<number, number>;
}

interface Audit {
  dueAt: number;
  tries: number;
  progress: Progress | undefined;
}

export class Audits {
  readonly #audits = new Map<JobId, Audit>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRuns,
  ) {}

  forgetAllBut(jobs: ReadonlyMap<JobId, JobSummary>): void {
    for (const id of this.#audits.keys()) if (!jobs.get(id)?.audit?.pending) this.#audits.delete(id);
  }

  async look(job: JobSummary): Promise<void> {
    const { self, platform } = this.context;
    const audit = this.#audits.get(job.id) ?? { dueAt: 0, tries: 0, progress: undefined };
    if (job.manifest.submitter !== self.identity || platform.clock.now() < audit.dueAt || !(audit.progress ?? isDue(job))) return;
    this.#audits.set(job.id, audit);
    audit.dueAt = Infinity;
    try {
      audit.progress ??= await this.#draw(job.id);
      if (audit.progress !== undefined) await this.#complete(job, audit.progress);
      Object.assign(audit, { dueAt: 0, tries: 0, progress: undefined });
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      audit.dueAt = platform.clock.now() + backOffMs(++audit.tries, retryMs, retryMsMax);
    }
  }

  async #draw(id: JobId): Promise<Progress | undefined> {
    // The published summary may predate this tab's last verdict.
    const job = unwrap(await this.context.ask(ledgerContract, 'jobs', 'query', {})).body.jobs.find((one) => one.id === id);
    if (job === undefined || !isDue(job)) return undefined;
    const pending: DecidedSpan[] = [];
    for (let from = 0; from < job.items;) {
      const request = { job: id, from, max: spansPerQuery, view: 'root' as const };
      const { spans } = unwrap(await this.context.ask(ledgerContract, 'decisions', 'query', request)).body;
      pending.push(...spans.filter(({ accepted }) => !accepted));
      from = spans.length < spansPerQuery ? Infinity : spans.at(-1)!.range[1];
    }
    const sample = drawFrom(pending, job.manifest, job.audit!, () => this.context.platform.random.fraction());
    return { sample, verdicts: new Map(), unreadableSince: new Map() };
  }

  /** @throws FaultError if it has to be continued later */
  async #complete(job: JobSummary, progress: Progress): Promise<void> {
    const { sample, verdicts } = progress;
    const queue = sample.drawn.filter(({ item }) => !verdicts.has(item)).values();
    const work = async () => {
      for (const { item, span } of queue) {
        const verdict = await this.#check(job, item, span, progress);
        if (verdict !== undefined) verdicts.set(item, verdict);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, work));
    if (verdicts.size < sample.drawn.length) throw new FaultError('unreachable', 'Some of the sample is still unchecked.');
    const mismatches = [...verdicts.values()].filter((verdict) => verdict !== 'match');
    const suspect = mismatches.length === 0 || isExhaustive(sample) ? [] : await this.#resultsOf(job.id, sample, authorsOf(mismatches));
    for (const body of conclude(sample, job.manifest.submitter, mismatches, suspect))
      if ((await this.committer.announce(job.id, body)) === undefined) throw new FaultError('storage', 'The audit could not be recorded.');
  }

  /** Undefined if that cannot be told now. */
  async #check(job: JobSummary, item: number, span: DecidedSpan, progress: Progress): Promise<Mismatch | 'match' | undefined> {
    const { manifest } = job;
    const [part] = (await this.#partsOf(job.id, span, [item, item + 1])) ?? [];
    const mismatch = { item, by: part?.by };
    const bytes = part && (await this.#fetch(part.result));
    if (part === undefined || bytes === undefined) {
      const now = this.context.platform.clock.now();
      if (!progress.unreadableSince.has(item)) progress.unreadableSince.set(item, now);
      return now - progress.unreadableSince.get(item)! >= unreadableMs ? mismatch : undefined;
    }
    const theirs = decodeResultBlob(bytes);
    if (theirs === undefined || !isReadable(theirs, part) || part.outcome !== span.outcome) return mismatch;
    const claimed = part.outcome === 'failed' ? null : valueIn(manifest, theirs, item);
    const first = await this.#recompute(job, item);
    if (first === undefined || isSame(first, claimed)) return first === undefined ? undefined : 'match';
    // This machine may have flaked. If it disagrees with itself and with the donor, the sample fails, but not through the donor's fault.
    const second = await this.#recompute(job, item);
    if (second === undefined || isSame(second, claimed)) return second === undefined ? undefined : 'match';
    return isSame(first, second) ? mismatch : { item, by: undefined };
  }

  /** Undefined if the run was interrupted. */
  async #recompute(job: JobSummary, item: number): Promise<Value | undefined> {
    const { ended, runs } = await this.runs.run(job, [item, item + 1]);
    const [run] = runs;
    if (ended !== 'finished' || run === undefined) return undefined;
    return run.failed.length > 0 ? null : valueIn(job.manifest, decodeResultBlob(run.bytes)!, item);
  }

  /** The pending items of these authors, and those whose authors cannot be told. */
  async #resultsOf(job: JobId, { pending }: Sample, authors: readonly IdentityId[]): Promise<Range[]> {
    const ranges: Range[] = [];
    for (const span of pending)
      for (const { range } of (await this.#partsOf(job, span, span.range))?.filter(({ by }) => authors.includes(by)) ?? [span])
        ranges.push(range);
    return ranges;
  }

  /** The donors' own events behind a span; undefined if its bundle cannot be read now. */
  async #partsOf(job: JobId, span: DecidedSpan, [first, end]: Range): Promise<DecidedSpan[] | undefined> {
    if (span.shard === undefined) return [span];
    const request = { job, event: span.event, ranges: [[first, end] as [number, number]] };
    const reply = await this.context.ask(ledgerContract, 'deliveries', 'get', request, { timeoutMs: slowLineMsMax });
    return reply.ok ? reply.value.body.spans : undefined;
  }

  async #fetch(object: ObjectId): Promise<Uint8Array | undefined> {
    const options = { timeoutMs: slowLineMsMax };
    const found = await this.context.ask(blocksContract, 'objects', 'get', { id: object }, options);
    if (!found.ok || found.value.body.manifest.size > bufferBytesMax) return undefined;
    const parts: Uint8Array[] = [];
    for (const segment of found.value.body.manifest.segments.keys()) {
      const reply = await this.context.ask(blocksContract, 'segments', 'get', { object, segment, pin: true }, options);
      if (!reply.ok) return undefined;
      parts.push(...reply.value.buffers);
    }
    return concatBytes(parts);
  }
}

/** What is compared of an item's result; null if the item failed. */
type Value = Uint8Array | null;

const isSame = (a: Value, b: Value): boolean => (a === null || b === null ? a === b : equalBytes(a, b));

function valueIn(manifest: JobManifest, { values, first }: ResultBlob, item: number): Value {
  const { close } = checkingOf(manifest);
  const value = slicePacked(values, item - first, item - first + 1);
  return (close === undefined ? value : rounded(value, close)).bytes;
}

function isDue({ manifest, audit, committed, failed, items, open, partial }: JobSummary): boolean {
  if (audit === undefined || audit.pending === 0 || partial) return false;
  return (
    committed + failed >= items || (open && audit.failedSamples === 0 && audit.pending >= samplesPerBatch * sampleSizeOf(manifest, audit))
  );
}

/** Whether a reader would take the span's values from this blob. */
const isReadable = (blob: ResultBlob, { checked, resultHash, outcome, range }: DecidedSpan): boolean =>
  announcedIn(blob, checked!.range, resultHash) !== undefined &&
  (outcome === 'failed' || !blob.errors.some(({ index }) => index >= range[0] && index < range[1]));
