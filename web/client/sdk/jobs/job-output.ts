// Reads a job's results for its handle, and reports what keeps its readers waiting.
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import { decodeForPython } from '../../../data/values/decode-value.ts';
import type { DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import { isEvictable } from '../../../protocol/objects/retention.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { recomputeInvalid } from '../results/invalid-results.ts';
import { LostResults } from '../results/lost-result-detector.ts';
import { ResultReader } from '../results/result-reader.ts';
import { ResultStreams } from './result-streams.ts';
import type { Result, StreamOptions } from '../../api/types.ts';
import type { AutoRelease } from '../release/auto-release.ts';
import { throwIfRemoved } from '../release/removal.ts';
import { ResultDownload } from '../results/result-download.ts';
import type { ValueDecoder } from '../inputs/read-item-input.ts';
import type { JobHost } from './job-host.ts';
import type { JobLifecycle } from './job-lifecycle.ts';
import type { Withdrawals } from './withdrawals.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';

export interface ReadOptions extends Omit<StreamOptions, 'partial'> {
  /** Within the SDK: makes each value from its bytes, and throws if they are invalid. */
  readonly decode?: ValueDecoder;
}

export class JobOutput {
  readonly streams: ResultStreams;
  readonly #lost: LostResults;
  #reader: ResultReader | undefined;
  #download: ResultDownload | undefined;

  constructor(
    private readonly host: JobHost,
    private readonly job: JobLifecycle,
    private readonly autoRelease: AutoRelease,
    private readonly withdrawals: Withdrawals,
  ) {
    this.streams = new ResultStreams(host, job, () => this.reader, withdrawals);
    this.#lost = new LostResults(host);
  }

  /** Only once the job is loaded. */
  get reader(): ResultReader {
    const { host, job } = this;
    return (this.#reader ??= new ResultReader(
      () => host.bus(),
      host.resultBlobs,
      job.summary!.id,
      job.summary!.manifest,
      () => hasEnded(job.summary!),
      (unreadable) => this.#afterRead(unreadable),
      (invalid) => recomputeInvalid(host.bus(), job.summary!, invalid),
      (fetch) => this.#currentDownload().track(fetch),
    ));
  }

  /** A reader remembers something of each part. Reads under way finish with the old one. */
  dropReader(): void {
    this.#reader = this.#download = undefined;
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    this.streams.decided(ranges);
    if (this.streams.isActive) void this.#reader?.readAhead(ranges);
  }

  /** Ends without an error if the job stops. */
  async *stream({
    order,
    encoded,
    decode = encoded ? decodeForPython : undefined,
  }: ReadOptions): AsyncGenerator<Result, void> {
    if (!this.streams.isActive) this.#download = undefined;
    const results =
      order === 'completed'
        ? this.streams.inCompletionOrder(this.autoRelease.received, decode)
        : this.streams.inOrder(decode);
    try {
      yield* results;
    } catch (error) {
      await this.job.checkRemoved();
      this.job.throwIfRemoved();
      throw error;
    }
  }

  async peek(from: number, max: number, decode?: ValueDecoder): Promise<Result[]> {
    const summary = await this.job.loaded();
    const range: Range = [from, Math.min(summary.items, from + max)];
    const { results, missing } = await this.reader.read(...range, 'all', decode);
    if (missing !== null && results.length === 0)
      await throwIfRemoved(this.host.bus(), summary, [range], this.host.wall());
    return results;
  }

  /** A stream is one download of all results. Other reads count only what they have asked for. */
  #currentDownload(): ResultDownload {
    if (this.#download && (this.streams.isActive || !this.#download.transfers.isIdle))
      return this.#download;
    const skipped = countItems(this.autoRelease.received);
    return (this.#download = new ResultDownload(
      this.host,
      () => (this.streams.isActive ? this.job.summary!.committed - skipped : 0),
      (download) => this.job.report('download', download),
    ));
  }

  async #afterRead(spans: readonly DecidedSpan[]): Promise<void> {
    // Items may have been withdrawn and released during the read.
    const unreadable =
      spans.length === 0 ? spans : uncovered(spans, await this.withdrawals.ranges());
    const missing = unreadable.map(({ range }) => range);
    await throwIfRemoved(this.host.bus(), this.job.summary!, missing, this.host.wall(), () =>
      this.#lost.areGone(unreadable),
    ).catch((error: unknown) => {
      this.job.report('unreadable', undefined);
      throw error;
    });
    // The holders of an evictable job may be online, and have dropped it.
    const cause = isEvictable(this.job.summary!.release) ? 'evictable-results' : 'offline-results';
    this.job.report('unreadable', unreadable.length > 0 ? cause : undefined);
    return this.#lost.recompute(this.job.summary!, unreadable);
  }
}
