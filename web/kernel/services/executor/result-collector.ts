// Collects a run's results into blobs: one per sequence of consecutive items from one input batch,
// split where it would grow too large to transfer.
import type { EventId } from '../../../lib/ids.ts';
import { encodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import type { ItemError, ItemLog } from '../../../protocol/jobs/result-blob.ts';
import { logBytesPerPartMax } from '../../../protocol/limits.ts';
import type { SandboxResults, SandboxSpan } from '../../../protocol/sandbox/sandbox-types.ts';
import type { Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { FileUses } from '../../../protocol/usage/sandbox-metering.ts';
import { addUsed, type ResourceUsage } from '../../../protocol/usage/resource-usage.ts';

/** A larger result gets a blob of its own. */
export const blobBytesMax = 4 * 1024 * 1024;
const blobErrorsMax = 2_048;
const logsMax = 1_000;
const logsDroppedMessage =
  '(Log limit reached: some lines of this item and of others in its part were dropped.)';

export interface CollectedBlob {
  readonly range: Range;
  /** The input batch that the items were read from. */
  readonly batch: EventId | null;
  readonly failed: readonly Range[];
  readonly tookMs: number;
  /** The wall time at which its last item ended. */
  readonly endedAt: number;
  readonly used: ResourceUsage;
  readonly hasReceipts: boolean;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

export class ResultCollector {
  readonly #closed: CollectedBlob[] = [];
  #batch: EventId | null = null;
  #results: SandboxResults[] = [];
  #first = 0;
  #next = 0;
  #size = 0;
  #endedAt = 0;
  #used: ResourceUsage = {};
  readonly #files = new FileUses();
  #errors: ItemError[] = [];
  /**
   * The logs of items whose blob is still open. Those of a rerun item are retained, because they
   * may explain the rerun.
   */
  #logs: ItemLog[] = [];
  #hasDroppedLogs = false;
  #logsLeft = { lines: logsMax, chars: logBytesPerPartMax };
  /** The number of items that have an outcome. */
  items = 0;
  /** Bytes of all results so far. */
  bytes = 0;

  constructor(
    private readonly wall: () => number,
    private readonly receipts: () => ReadonlyMap<number, readonly Checkpoint[]> = () => new Map(),
  ) {}

  /** Sets the input batch of the results that follow. */
  begin(batch: EventId | null): void {
    if (batch !== this.#batch) this.#closeBlob();
    this.#batch = batch;
  }

  /** `span`: the input that the sandbox received. */
  add(results: SandboxResults, span?: SandboxSpan): void {
    let at = 0;
    let end = 0;
    let size = 0;
    let errors = 0;
    const count = results.ends.length;
    const failedAt = new Map(results.errors.map((error) => [error.index - results.first, error]));
    const close = () => {
      if (end > at) {
        this.#append(sliceResults(results, at, end), size);
        const laterMs = results.tookMs.subarray(end).reduce((sum, ms) => sum + ms, 0);
        this.#endedAt = Math.max(0, this.wall() - laterMs);
        const share = (end - at) / count;
        const inputBytes =
          span &&
          inputBytesBefore(span, results.first + end) - inputBytesBefore(span, results.first + at);
        this.#used = addUsed(
          addUsed(this.#used, { inputBytes }),
          results.metered?.used ?? {},
          share,
        );
        this.#files.add(results.metered?.files ?? [], share);
      }
      at = end;
      size = errors = 0;
    };
    for (; end < count; end++) {
      const error = failedAt.get(end);
      const bytes =
        results.ends[end]! -
        (end === 0 ? 0 : results.ends[end - 1]!) +
        8 +
        (error === undefined ? 0 : errorBytes(error));
      const continues = results.first + at === this.#next && this.#results.length > 0;
      const held = continues ? this.#size : 0;
      const failures = continues ? this.#errors.length : 0;
      if (
        held + size > 0 &&
        (held + size + bytes > blobBytesMax || failures + errors + 1 > blobErrorsMax)
      ) {
        close();
        this.#closeBlob();
      }
      size += bytes;
      if (error !== undefined) errors++;
    }
    close();
  }

  /** Records an item that failed for a reason detected outside its code. */
  fail(error: ItemError, tookMs: number): void {
    this.add({
      first: error.index,
      bytes: new Uint8Array(0),
      ends: Uint32Array.of(0),
      tookMs: Float32Array.of(tookMs),
      errors: [error],
    });
  }

  /**
   * Adds a log line of a running item. Lines beyond the limit are dropped, so that logging never
   * costs results.
   */
  log(index: number, text: string): void {
    const left = this.#logsLeft;
    if (left.lines <= 0 || left.chars < text.length) {
      if (!this.#hasDroppedLogs) this.#logs.push({ index, text: logsDroppedMessage });
      this.#hasDroppedLogs = true;
      return;
    }
    left.lines--;
    left.chars -= text.length;
    this.#logs.push({ index, text });
  }

  /** Forgets the lines of the items from `first` on, which will write them again. */
  dropLogs(first: number): void {
    for (const { text } of this.#logs.filter(({ index }) => index >= first)) {
      this.#logsLeft.lines++;
      this.#logsLeft.chars += text.length;
    }
    this.#logs = this.#logs.filter(({ index }) => index < first);
  }

  get blobs(): number {
    return this.#closed.length + (this.#results.length > 0 ? 1 : 0);
  }

  /** All blobs, in order of arrival. The collector is empty afterwards. */
  finish(): readonly CollectedBlob[] {
    this.#closeBlob();
    return this.#closed.splice(0);
  }

  #append(results: SandboxResults, size: number): void {
    if (results.first !== this.#next) this.#closeBlob();
    if (this.#results.length === 0) this.#first = results.first;
    this.#results.push(results);
    this.#errors.push(...results.errors);
    this.#next = results.first + results.ends.length;
    this.#size += size;
    this.items += results.ends.length;
    this.bytes += size;
  }

  #closeBlob(): void {
    if (this.#results.length === 0) return;
    const count = this.#next - this.#first;
    const ends = new Uint32Array(count);
    const took = new Float32Array(count);
    let item = 0;
    let base = 0;
    for (const { ends: partEnds, tookMs, bytes } of this.#results) {
      took.set(tookMs, item);
      for (const end of partEnds) ends[item++] = base + end;
      base += bytes.length;
    }
    const values = { ends, bytes: this.#results.map(({ bytes }) => bytes) };
    const logs = this.#logs.filter(({ index }) => index >= this.#first && index < this.#next);
    this.#logs = this.#logs.filter(({ index }) => index < this.#first || index >= this.#next);
    const receipts = [...this.receipts().values()]
      .flat()
      .filter((one) => one.item >= this.#first && one.item < this.#next);
    this.#closed.push({
      range: [this.#first, this.#next],
      batch: this.#batch,
      failed: rangesOf(this.#errors),
      tookMs: took.reduce((sum, ms) => sum + ms, 0),
      endedAt: this.#endedAt,
      used: { ...this.#used, calls: count, outputBytes: base },
      hasReceipts: receipts.length > 0,
      bytes: encodeResultBlob(
        { first: this.#first, values, tookMs: took, errors: this.#errors, logs },
        this.#files.take(),
        receipts,
      ),
    });
    this.#used = {};
    this.#results = [];
    this.#errors = [];
    this.#size = 0;
  }
}

const inputBytesBefore = ({ first, inputs }: SandboxSpan, item: number): number =>
  inputs.kind === 'range' ? 0 : (inputs.ends[item - first - 1] ?? 0);

const errorBytes = (error: ItemError) =>
  32 +
  3 * (error.name.length + error.message.length + error.stack.length) +
  (error.fields?.length ?? 0);

/** Items [at, end) of a batch. */
export function sliceResults(results: SandboxResults, at: number, end: number): SandboxResults {
  if (at === 0 && end === results.ends.length) return results;
  const from = at === 0 ? 0 : results.ends[at - 1]!;
  return {
    first: results.first + at,
    bytes: results.bytes.subarray(from, results.ends[end - 1]!),
    ends: results.ends.slice(at, end).map((value) => value - from),
    tookMs: results.tookMs.subarray(at, end),
    errors: results.errors.filter(
      ({ index }) => index >= results.first + at && index < results.first + end,
    ),
  };
}

/** Consecutive indices as ranges; `errors` are ascending. */
function rangesOf(errors: readonly ItemError[]): Range[] {
  const ranges: [number, number][] = [];
  for (const { index } of errors) {
    const last = ranges.at(-1);
    if (last !== undefined && last[1] === index) last[1]++;
    else ranges.push([index, index + 1]);
  }
  return ranges;
}
