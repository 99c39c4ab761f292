// Reads a job's results: the ledger knows which event decided each item, blocks has the result blob that the event names, and the value is
// in that. What the submitter has been shown is fixed by an `accepted` event, and never changes again (rule 6).
import { concatBytes } from '../kernel/lib/bytes.ts';
import { forgetOldest } from '../kernel/lib/forget-oldest.ts';
import type { JobId, ObjectId } from '../kernel/lib/ids.ts';
import { announcedIn, hashOfPacked } from '../kernel/lib/packed-hash.ts';
import { RangeMap } from '../kernel/lib/ranges.ts';
import { decodeResultBlob, type ResultBlob } from '../kernel/lib/result-blob.ts';
import { rounded } from '../kernel/lib/rounded.ts';
import { decodeValue } from '../kernel/lib/value-codec.ts';
import { bufferBytesMax, slowLineMsMax } from '../kernel/limits.ts';
import { blocksContract } from '../kernel/protocol/contracts/blocks.ts';
import { ledgerContract, type DecidedSpan } from '../kernel/protocol/contracts/ledger.ts';
import { acceptedSpansMax } from '../kernel/protocol/event.ts';
import { checkingOf, type JobManifest } from '../kernel/protocol/job-manifest.ts';
import type { Bus } from '../kernel/service.ts';
import { LullError, valueOf } from './errors.ts';
import { itemInput } from './item-input.ts';
import { manifestOf } from './objects.ts';
import type { Result } from './types.ts';

const spansPerQuery = 1_000;
/** How many result objects are fetched at the same time when results are read in order. Each takes a round trip or two. */
const blobsAhead = 8;
/** What a part hands in at once is far smaller. Somebody who names a larger object only wants to fill this page's memory. */
const resultBlobBytesMax = bufferBytesMax;

export class ResultReader {
  /** Undefined if the object is no result blob, which never changes. */
  readonly #blobs = new Map<ObjectId, Promise<ResultBlob | undefined>>();
  /** Events that this reader has asked to accept. Once is enough. */
  readonly #accepting = new Set<string>();
  /**
   * Results that are being shown and are not accepted yet. Two readings at the same time must not show, and accept, different outcomes of
   * one item.
   */
  readonly #showing = new RangeMap<DecidedSpan>();

  constructor(
    private readonly bus: () => Bus,
    private readonly job: JobId,
    private readonly manifest: JobManifest,
    private readonly hasEnded: () => boolean = () => true,
    /** Hears after each reading of final results which of them could not be fetched. */
    private readonly onRead?: (unreadable: readonly DecidedSpan[]) => Promise<void>,
  ) {}

  /** Decided spans that touch [from, end), in ascending order and clipped to it. A delivery of a shard is one span. */
  spans(from: number, end: number): Promise<DecidedSpan[]> {
    return this.#spans(from, end, 'root');
  }

  async #spans(from: number, end: number, view?: 'root'): Promise<DecidedSpan[]> {
    const found: DecidedSpan[] = [];
    for (let at = from; at < end;) {
      const answer = valueOf(
        await this.bus().ask(
          ledgerContract,
          'decisions',
          'query',
          { job: this.job, from: at, end, max: spansPerQuery, view },
          { timeoutMs: slowLineMsMax },
        ),
        'The ledger did not answer',
      );
      const { spans } = answer.body;
      for (const span of spans) {
        const [first, last] = [Math.max(span.range[0], from), Math.min(span.range[1], end)];
        if (first < last) found.push({ ...span, range: [first, last] });
      }
      const lastEnd = spans.at(-1)?.range[1];
      if (spans.length < spansPerQuery || lastEnd === undefined) break;
      at = lastEnd;
    }
    return found;
  }

  /**
   * The results of decided items in [from, end), in order. If a blob cannot be fetched now, its items are left out, and `missing` says why.
   * If it cannot be read at all, its items have errors, because waiting would not change that. `final` leaves out results that
   * checks may still replace.
   */
  async read(
    from: number,
    end: number,
    which: 'all' | 'final' = 'all',
    decode = decodeValue,
  ): Promise<{ results: Result[]; missing: string | null }> {
    const results: Result[] = [];
    const taken: DecidedSpan[] = [];
    const unreadable: DecidedSpan[] = [];
    let missing: string | null = null;
    const isWanted = ({ checked, accepted }: DecidedSpan) => which === 'all' || accepted || checked?.provisional !== true;
    const shown = this.#shown((await this.#spans(from, end)).filter(isWanted), from, end).filter(isWanted);
    for (const [i, span] of shown.entries()) {
      for (const { result, shard } of shown.slice(i, i + blobsAhead)) if (shard?.problem === undefined) void this.#blob(result);
      let blob: ResultBlob | undefined;
      try {
        blob = await this.#blobFor(span);
      } catch (error) {
        missing = error instanceof Error ? error.message : String(error);
        unreadable.push(span);
        continue;
      }
      for (let index = span.range[0]; index < span.range[1]; index++) {
        const result = blob === undefined ? undefined : await this.#result(blob, index, span, decode);
        results.push(result ?? (await this.#unreadable(index, span)));
        if (result === undefined) continue;
        const last = taken.at(-1);
        if (last?.event === span.event && last.accepted === span.accepted && last.range[1] === index)
          last.range = [last.range[0], index + 1];
        else taken.push({ ...span, range: [index, index + 1] });
      }
    }
    await this.#accept(taken);
    for (const { range } of shown) this.#showing.delete(...range);
    if (which === 'final') await this.onRead?.(unreadable);
    return { results, missing };
  }

  /** `spans`, but with whatever another reading is showing now in its place. */
  #shown(spans: readonly DecidedSpan[], from: number, end: number): DecidedSpan[] {
    for (const span of spans) this.#showing.update(...span.range, (known) => (span.accepted ? span : (known ?? span)));
    return [...this.#showing.entries(from, end)].map(({ first, end: last, value }) => ({ ...value, range: [first, last] }));
  }

  /** Undefined if the blob does not have the item, or has something else than a value for it. */
  async #result(blob: ResultBlob, index: number, span: DecidedSpan, decode: typeof decodeValue): Promise<Result | undefined> {
    const at = index - blob.first;
    if (at < 0 || at >= blob.values.ends.length) return undefined;
    const origin = { by: peopleOf(span), ...checkOf(span) };
    // The time was sent with about half as many digits as a number has here. The rest would be noise.
    const tookMs = Math.round(1_000 * amountOf(blob.tookMs[at]!)) / 1_000;
    const error = blob.errors.find((entry) => entry.index === index);
    const lines = blob.logs.filter((entry) => entry.index === index).map(({ text }) => text);
    const logs = lines.length === 0 ? {} : { logs: lines };
    if (span.outcome === 'failed' || error !== undefined) {
      const unsteady = { name: 'UnsteadyResult', message: 'It gives another answer each time.', stack: '' };
      const { name, message, stack } = span.checked?.unsteady
        ? unsteady
        : (error ?? { name: 'Error', message: 'The item failed.', stack: '' });
      return {
        index,
        error: { name, message, stack, input: await itemInput(this.bus(), this.job, this.manifest, index) },
        ...origin,
        tookMs,
        ...logs,
      };
    }
    const bytes = blob.values.bytes.subarray(at === 0 ? 0 : blob.values.ends[at - 1]!, blob.values.ends[at]!);
    try {
      return { index, value: decode(bytes), ...origin, tookMs, ...logs };
    } catch {
      return undefined;
    }
  }

  /**
   * Where answers are checked, people have agreed on a hash, and each says where the values are. So an object that does not have them is passed
   * over.
   */
  async #blobFor(span: DecidedSpan): Promise<ResultBlob | undefined> {
    const { result, resultHash, checked, shard } = span;
    if (shard?.problem !== undefined) throw new LullError('not-found', `The bundle with these results is ${shard.problem}.`);
    if (checked === undefined || checked.unsteady) return this.#blob(result);
    const { close } = checkingOf(this.manifest);
    let missing: unknown;
    for (const answer of [{ result, resultHash }, ...checked.others]) {
      try {
        const blob = await this.#blob(answer.result);
        const values = announcedIn(blob, checked.range, checked.near === undefined ? resultHash : answer.resultHash);
        if (values === undefined || (checked.near !== undefined && hashOfPacked(rounded(values, close!)) !== checked.near)) continue;
        // The hash does not cover errors, so one could be slipped in beside the agreed values.
        if (span.outcome === 'failed' || !blob!.errors.some(({ index }) => index >= span.range[0] && index < span.range[1])) return blob;
      } catch (error) {
        missing ??= error;
      }
    }
    if (missing !== undefined) throw missing;
    return undefined;
  }

  async #unreadable(index: number, span: DecidedSpan): Promise<Result> {
    const message = 'Whoever ran this item stored something that is no result.';
    return {
      index,
      error: { name: 'UnreadableResult', message, stack: '', input: await itemInput(this.bus(), this.job, this.manifest, index) },
      by: peopleOf(span),
      tookMs: 0,
    };
  }

  #blob(id: ObjectId): Promise<ResultBlob | undefined> {
    const known = this.#blobs.get(id);
    if (known !== undefined) return known;
    const reading = this.#fetch(id);
    this.#blobs.set(id, reading);
    reading.catch(() => this.#blobs.delete(id));
    forgetOldest(this.#blobs, 32);
    return reading;
  }

  async #fetch(id: ObjectId): Promise<ResultBlob | undefined> {
    const bus = this.bus();
    const { size, segments } = await manifestOf(bus, id);
    if (size > resultBlobBytesMax) return undefined;
    // What the submitter reads also stays in their browser while there is room, because all donors may leave afterwards.
    const pin = bus.self.identity === this.manifest.submitter;
    const parts: Uint8Array[] = [];
    for (const segment of segments.keys()) {
      const answer = valueOf(
        await bus.ask(blocksContract, 'segments', 'get', { object: id, segment, pin }, { timeoutMs: slowLineMsMax }),
        'A result could not be fetched',
      );
      parts.push(answer.buffers[answer.body.data] ?? new Uint8Array(0));
    }
    return decodeResultBlob(concatBytes(parts));
  }

  /** Whoever said this alone may still be caught while the job runs. */
  #mayChange({ checked, shard }: DecidedSpan): boolean {
    if (shard !== undefined || checked === undefined || checked.unsteady) return false;
    // The span may have been replaced, and the job have ended, while its blob was fetched.
    return checked.provisional || (checked.how !== 'agreed' && !this.hasEnded());
  }

  /** Only the submitter accepts results. If that is refused, nothing is lost: the fold stays as it is, and the next reading asks again. */
  async #accept(spans: readonly DecidedSpan[]): Promise<void> {
    const bus = this.bus();
    if (bus.self.identity !== this.manifest.submitter) return;
    // A delivery is accepted as a whole, or a large job would fill its root ledger.
    const coalesced = new Map(spans.map((span) => ({ ...span, ...span.shard })).map((span) => [acceptanceKey(span), span]));
    const fresh = [...coalesced.values()].filter(
      (span) => !span.accepted && !this.#mayChange(span) && !this.#accepting.has(acceptanceKey(span)),
    );
    for (let at = 0; at < fresh.length; at += acceptedSpansMax) {
      const some = fresh.slice(at, at + acceptedSpansMax);
      for (const span of some) this.#accepting.add(acceptanceKey(span));
      const body = { kind: 'accepted' as const, spans: some.map(({ range, event }) => ({ range, event })) };
      const outcome = await bus.ask(ledgerContract, 'events', 'create', { job: this.job, body });
      if (!outcome.ok) for (const span of some) this.#accepting.delete(acceptanceKey(span));
    }
  }
}

function checkOf({ checked, accepted }: DecidedSpan): Pick<Result, 'checked'> {
  if (checked === undefined) return {};
  if (checked.unsteady) return { checked: 'disputed' };
  if (checked.provisional && !accepted) return { checked: 'pending' };
  return { checked: checked.how === 'alone' ? 'trusted' : checked.how };
}

/** Who says so: several where answers are checked. */
const peopleOf = ({ by, checked }: DecidedSpan) => [by, ...(checked?.others.map((other) => other.by) ?? [])];
const amountOf = (ms: number) => (Number.isFinite(ms) && ms > 0 ? ms : 0);
const acceptanceKey = (span: DecidedSpan) => `${span.event}/${span.range[0]}-${span.range[1]}`;
