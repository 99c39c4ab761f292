// Reads a job's results: the ledger names the event that decided each item, and the event names the
// blob with its value. A result that the submitter has seen is fixed by an `accepted` event and
// never changes (rule 6).
import type { JobId } from '../../../lib/ids.ts';
import { announcedIn } from '../../../protocol/jobs/result-hash.ts';
import { RangeMap } from '../../../lib/collections/range-map.ts';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import { unsteadyAdvice } from '../../../data/text/describe-activity.ts';
import { nearHashOf } from '../../../protocol/jobs/compared-values.ts';
import { isWellFormed } from '../../../lib/encoding/value-codec.ts';
import { decodeForPython, decodeValue } from '../../../data/values/decode-value.ts';
import { decodeErrorFields } from '../../../data/values/error-fields.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { ledgerContract, type DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import { acceptedEvents } from './accepted-events.ts';
import { exceptionIn, RaisedCallRecorder, recordedFailure } from './raised-calls.ts';
import type { PythonException } from '../../../data/values/python/calls.ts';
import { isAudited, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError, messageOf, valueOf } from '../errors.ts';
import { readItemInput, type ValueDecoder } from '../inputs/read-item-input.ts';
import type { ResultBlobCache } from './result-blob-cache.ts';
import { blobsAhead, ResultBlobFetcher } from './result-blob-fetcher.ts';
import type { Result } from '../../api/types.ts';
import { votesByItem } from '../../../protocol/formats/job-rules.ts';
import type { TrackDownload } from './result-download.ts';
import { slicePacked } from '../../../lib/bytes/packed-list.ts';

const spansPerQuery = 1_000;
/**
 * A stream fetches this much before it yields. Each span may need a bundle, and all must fit in the
 * ledger's cache of them.
 */
const spansPerBatch = 24;
const bytesPerBatch = 1024 * 1024;
/** Once a result is missing, a batch reads this much in search of others. */
const bytesPerSearch = 16 * 1024 * 1024;

const invalidMessage = 'The donor that ran this item stored an invalid result.';

export interface ResultBatch {
  readonly results: Result[];
  readonly missing: string | null;
  /** The index up to which results were searched. */
  readonly end: number;
}

export class ResultReader {
  readonly #blobs: ResultBlobFetcher;
  /** Acceptances that this reader has already requested. */
  readonly #accepting = new Set<string>();
  /**
   * Results that are being returned but are not accepted yet. Concurrent reads must not return, and
   * accept, different outcomes for one item.
   */
  readonly #showing = new RangeMap<DecidedSpan>();
  readonly #raisedCalls = new RaisedCallRecorder((index) => this.#input(index));
  #activeReads = 0;

  constructor(
    private readonly bus: () => Bus,
    cache: ResultBlobCache,
    private readonly job: JobId,
    private readonly manifest: JobManifest,
    private readonly hasEnded: () => boolean = () => true,
    /** Called after each read of final results, with the spans that could not be fetched. */
    private readonly onRead?: (unreadable: readonly DecidedSpan[]) => Promise<void>,
    /** Resolves to true if these final results, which cannot be decoded, will be replaced. */
    private readonly onInvalid?: (invalid: readonly DecidedSpan[]) => Promise<boolean>,
    trackDownload?: TrackDownload,
  ) {
    this.#blobs = new ResultBlobFetcher(bus, cache, job, manifest, trackDownload);
  }

  /**
   * Decided spans that touch [from, end), in ascending order and clipped to it. A delivery of a
   * shard is one span.
   */
  spans(from: number, end: number): Promise<DecidedSpan[]> {
    return this.#spans(from, end, 'root');
  }

  async #spans(from: number, end: number, view?: 'root'): Promise<DecidedSpan[]> {
    const found: DecidedSpan[] = [];
    for (let at = from; at < end;) {
      const page = await this.#page(at, end, spansPerQuery, view);
      found.push(...page.spans);
      at = page.end;
    }
    return found;
  }

  /** At most `max` spans, and the index up to which they are complete. */
  async #page(
    from: number,
    end: number,
    max: number,
    view?: 'root',
  ): Promise<{ spans: DecidedSpan[]; end: number }> {
    const request = { job: this.job, from, end, max, view };
    const reply = await this.bus().ask(ledgerContract.listDecided, request, {
      timeoutMs: slowTransferMsMax,
    });
    const { spans } = valueOf(reply, 'The ledger did not respond').body;
    const clipped = spans.map((span): DecidedSpan => ({
      ...span,
      range: [Math.max(span.range[0], from), Math.min(span.range[1], end)],
    }));
    return {
      spans: clipped.filter(({ range }) => range[0] < range[1]),
      end: spans.length < max ? end : Math.min(end, spans.at(-1)!.range[1]),
    };
  }

  /**
   * The results of decided items in [from, end), in order. If a blob cannot be fetched now, its
   * items are left out, and `missing` says why. If it cannot be read at all, its items have errors,
   * unless they are computed again. `final` leaves out results that checks may still
   * replace.
   */
  async read(
    from: number,
    end: number,
    which: 'all' | 'final' = 'all',
    decode = decodeValue,
  ): Promise<ResultBatch> {
    return this.#read(await this.#spans(from, end), [from, end], which, decode, Infinity);
  }

  /**
   * The final results of a first part of [from, end), small enough for a stream to stay prompt and
   * bounded in memory.
   */
  async readBatch(from: number, end: number, decode = decodeValue): Promise<ResultBatch> {
    const page = await this.#page(from, end, spansPerBatch);
    const batch = await this.#read(page.spans, [from, page.end], 'final', decode, bytesPerBatch);
    // Lost results must be found together, or they would be computed again one batch after the
    // other.
    return batch.missing === null || batch.end === end
      ? batch
      : this.#read(await this.#spans(from, end), [from, end], 'final', decode, bytesPerSearch);
  }

  /**
   * Starts to fetch newly decided results during a read, so that the link does not idle between
   * two reads. Never rejects.
   */
  async readAhead(ranges: readonly Range[]): Promise<void> {
    for (const range of ranges.slice(0, blobsAhead)) {
      if (this.#activeReads === 0) return;
      const page = await this.#page(...range, blobsAhead, 'root').catch(() => undefined);
      const unread = (page?.spans ?? []).filter(
        ({ range: items, accepted, checked, shard }) =>
          !accepted && !checked && !shard && [...this.#showing.entries(...items)].length === 0,
      );
      await this.#blobs.prefetchIfIdle(unread.map(({ result }) => result));
    }
  }

  async #read(
    spans: DecidedSpan[],
    range: Range,
    which: 'all' | 'final',
    decode: ValueDecoder,
    bytesMax: number,
  ): Promise<ResultBatch> {
    const isIncluded = ({ checked, accepted }: DecidedSpan) =>
      which === 'all' || accepted || checked?.provisional !== true;
    const shown = this.#shown(spans.filter(isIncluded), ...range).filter(isIncluded);
    this.#activeReads++;
    try {
      const {
        results,
        taken,
        unreadable,
        invalid,
        missing,
        end = range[1],
      } = await this.#fetchAll(shown, which, decode, bytesMax);
      await this.#accept(taken);
      for (const span of shown) if (span.range[0] < end) this.#showing.delete(...span.range);
      if (which === 'final') await this.onRead?.(unreadable);
      if (which === 'all' || invalid.length === 0 || (await this.onInvalid?.(invalid)) !== true)
        return { results, missing, end };
      const voided = new Set(invalid.map(({ range: [index] }) => index));
      return {
        results: results.filter(({ index }) => !voided.has(index)),
        missing: invalidMessage,
        end,
      };
    } finally {
      // Spans that this read did not reach may be in use by another read.
      if (--this.#activeReads === 0) this.#showing.delete(0, Infinity);
    }
  }

  /** `end` is present if the read stopped at `bytesMax`. */
  async #fetchAll(
    shown: readonly DecidedSpan[],
    which: 'all' | 'final',
    decode: ValueDecoder,
    bytesMax: number,
  ) {
    const results: Result[] = [];
    const taken: DecidedSpan[] = [];
    const unreadable: DecidedSpan[] = [];
    /** One for each item. */
    const invalid: DecidedSpan[] = [];
    let missing: string | null = null;
    let bytes = 0;
    for (const [i, span] of shown.entries()) {
      if (bytes >= bytesMax)
        return { results, taken, unreadable, invalid, missing, end: span.range[0] };
      const ahead = shown
        .slice(i, i + blobsAhead)
        .filter(({ shard }) => shard?.problem === undefined);
      void this.#blobs.prefetch(ahead.map(({ result }) => result));
      let blob: ResultBlob | undefined;
      try {
        blob = await this.#blobFor(span);
      } catch (error) {
        if (which === 'all' && span.raised) {
          for (let index = span.range[0]; index < span.range[1]; index++)
            results.push({
              index,
              error: recordedFailure(span.raised),
              by: donorsOf(span),
              tookMs: 0,
            });
          continue;
        }
        missing = messageOf(error);
        unreadable.push(span);
        continue;
      }
      bytes += blob?.values.bytes.length ?? 0;
      // After a missing result, the caller will read these again.
      if (missing === null && blob && span.range[1] >= blob.first + blob.values.ends.length)
        this.#blobs.release(span.result);
      for (let index = span.range[0]; index < span.range[1]; index++) {
        const exception = blob && exceptionIn(this.manifest, blob, index);
        const result = blob && (await this.#result(blob, index, span, decode, exception));
        results.push(result ?? (await this.#unreadable(index, span)));
        if (result === undefined) {
          invalid.push({ ...span, range: [index, index + 1] });
          continue;
        }
        const item: DecidedSpan = { ...span, range: [index, index + 1] };
        extend(taken, exception && !span.raised ? await this.#asRaised(item, exception) : item);
      }
    }
    return { results, taken, unreadable, invalid, missing };
  }

  /** It needs an acceptance of its own, even within a delivery that is accepted already. */
  async #asRaised(item: DecidedSpan, exception: PythonException): Promise<DecidedSpan> {
    const hasPassed = item.accepted && !item.checked?.nondeterministic;
    if (!this.#isSubmitter || (isAudited(this.manifest) && !hasPassed)) return item;
    return {
      ...item,
      ...(item.shard && { shard: { ...item.shard, range: item.range } }),
      accepted: false,
      raised: await this.#raisedCalls.record(item.range[0], exception),
    };
  }

  #input(index: number): Promise<unknown> {
    return readItemInput(this.bus(), this.job, this.manifest, index);
  }

  /** Returns `spans`, substituting any that a concurrent read is already returning. */
  #shown(spans: readonly DecidedSpan[], from: number, end: number): DecidedSpan[] {
    for (const span of spans)
      this.#showing.update(...span.range, (existing) =>
        span.accepted ? span : (existing ?? span),
      );
    return [...this.#showing.entries(from, end)].map(({ first, end: last, value }) => ({
      ...value,
      range: [first, last],
    }));
  }

  /** Undefined if the blob has no valid value for the item. */
  async #result(
    blob: ResultBlob,
    index: number,
    span: DecidedSpan,
    decode: typeof decodeValue,
    exception: PythonException | undefined,
  ): Promise<Result | undefined> {
    const at = index - blob.first;
    if (at < 0 || at >= blob.values.ends.length) return undefined;
    const origin = { by: donorsOf(span), ...checkOf(span) };
    // The time was sent as a 32-bit float, so further digits would be noise.
    const tookMs = Math.round(1_000 * amountOf(blob.tookMs[at]!)) / 1_000;
    const thrown = blob.errors.find((entry) => entry.index === index);
    // Python rebuilds the exception from the value.
    const error = thrown ?? (decode === decodeForPython ? undefined : exception);
    const lines = blob.logs.filter((entry) => entry.index === index).map(({ text }) => text);
    const logs = lines.length === 0 ? {} : { logs: lines };
    if (hasNoValues(span) || error !== undefined) {
      const nondeterministic = {
        name: 'UnsteadyResult',
        message: `Donors got different results for the item. ${unsteadyAdvice}`,
        stack: '',
      };
      const { name, message, stack } = span.checked?.nondeterministic
        ? nondeterministic
        : (error ?? { name: 'Error', message: 'The item failed.', stack: '' });
      // A released result may still be cached after its input has gone.
      const stored = await this.#input(index);
      const input = stored === unknownInput ? (span.raised?.details?.call ?? stored) : stored;
      const fields = span.checked?.nondeterministic ? {} : decodeErrorFields(thrown?.fields);
      return {
        index,
        error: { name, message, stack, input, ...fields },
        ...origin,
        tookMs,
        ...logs,
      };
    }
    const { bytes } = slicePacked(blob.values, at, at + 1);
    try {
      return { index, value: decode(bytes), ...origin, tookMs, ...logs };
    } catch (reason) {
      // Any other donor would return the same value, so this one is not to blame.
      return isWellFormed(bytes)
        ? this.#unreadable(index, span, `The result cannot be read here: ${messageOf(reason)}.`)
        : undefined;
    }
  }

  /**
   * In a checked job, several donors agreed on a hash and each names an object. Returns the first
   * object whose values match it.
   */
  async #blobFor(span: DecidedSpan): Promise<ResultBlob | undefined> {
    const { result, resultHash, checked, shard } = span;
    if (shard?.problem !== undefined)
      throw new LullError('not-found', `The bundle with these results is ${shard.problem}.`);
    if (checked === undefined || checked.nondeterministic) return this.#blobs.get(result);
    let missing: unknown;
    for (const answer of [{ result, resultHash }, ...checked.others]) {
      try {
        const blob = await this.#blobs.get(answer.result);
        const values = announcedIn(
          blob,
          checked.range,
          checked.near === undefined ? resultHash : answer.resultHash,
        );
        if (
          values === undefined ||
          (checked.near !== undefined && nearHashOf(this.manifest, values) !== checked.near)
        )
          continue;
        // The hash does not cover errors, so one could be slipped in beside the agreed values.
        if (
          hasNoValues(span) ||
          !blob!.errors.some(({ index }) => index >= span.range[0] && index < span.range[1])
        )
          return blob;
      } catch (error) {
        missing ??= error;
      }
    }
    if (missing !== undefined) throw missing;
    return undefined;
  }

  async #unreadable(index: number, span: DecidedSpan, message = invalidMessage): Promise<Result> {
    return {
      index,
      error: {
        name: 'UnreadableResult',
        message,
        stack: '',
        input: await this.#input(index),
      },
      by: donorsOf(span),
      tookMs: 0,
    };
  }

  /**
   * Whether the result may still be replaced: a donor who computed it alone may be caught while the
   * job runs.
   */
  #mayChange({ checked, shard, raised }: DecidedSpan): boolean {
    // Accepting says that it has passed the audit, which only those marked as raised are known to.
    if (isAudited(this.manifest)) return !raised;
    if (shard !== undefined || checked === undefined) return false;
    // In older jobs, accepting the event would accept its value.
    if (checked.nondeterministic) return !votesByItem(this.manifest);
    // The span may have been replaced, and the job have ended, while its blob was fetched.
    return checked.provisional || (checked.how !== 'agreed' && !this.hasEnded());
  }

  get #isSubmitter(): boolean {
    return this.bus().self.identity === this.manifest.submitter;
  }

  /** A refusal is harmless: the fold is unchanged, and the next read retries. */
  async #accept(spans: readonly DecidedSpan[]): Promise<void> {
    if (!this.#isSubmitter) return;
    // A delivery is accepted as a whole, or a large job would fill its root ledger.
    const coalesced = new Map(
      spans.map((span) => ({ ...span, ...span.shard })).map((span) => [acceptanceKey(span), span]),
    );
    const fresh = [...coalesced.values()].filter(
      (span) =>
        !span.accepted && !this.#mayChange(span) && !this.#accepting.has(acceptanceKey(span)),
    );
    for (const body of acceptedEvents(fresh)) {
      const keys = body.spans.map(acceptanceKey);
      for (const key of keys) this.#accepting.add(key);
      const outcome = await this.bus().ask(ledgerContract.createEvent, { job: this.job, body });
      if (!outcome.ok) for (const key of keys) this.#accepting.delete(key);
    }
  }
}

/** Appends an item, to the last span if one acceptance can cover both. */
function extend(spans: DecidedSpan[], item: DecidedSpan): void {
  const last = spans.at(-1);
  const joins =
    last?.event === item.event &&
    last.accepted === item.accepted &&
    last.range[1] === item.range[0] &&
    last.raised?.name === item.raised?.name &&
    !last.raised?.details &&
    !item.raised?.details;
  if (!joins) return void spans.push(item);
  last.range = [last.range[0], item.range[1]];
  if (last.raised && last.shard) last.shard = { ...last.shard, range: last.range };
}

const hasNoValues = ({ outcome, raised }: DecidedSpan) => outcome === 'failed' && !raised;

function checkOf({ checked, accepted }: DecidedSpan): Pick<Result, 'checked'> {
  if (checked === undefined) return {};
  if (checked.nondeterministic) return { checked: 'disputed' };
  if (checked.provisional && !accepted) return { checked: 'pending' };
  return { checked: checked.how === 'alone' ? 'trusted' : checked.how };
}

/** The donors who produced the result: several in a checked job. */
const donorsOf = ({ by, checked }: DecidedSpan) => [
  by,
  ...(checked?.others.map((other) => other.by) ?? []),
];
const amountOf = (ms: number) => (Number.isFinite(ms) && ms > 0 ? ms : 0);
const acceptanceKey = ({ event, range, raised }: Pick<DecidedSpan, 'event' | 'range' | 'raised'>) =>
  `${event}/${range[0]}-${range[1]}${raised ? '/raised' : ''}`;
