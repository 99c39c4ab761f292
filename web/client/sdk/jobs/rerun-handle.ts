// The handle of a job that reruns another's failed items. To the kernel, that is an ordinary job of
// those items alone, numbered from 0. The handle stands for the whole: it has every item under its
// original index, and takes the other results from the earlier job, which it keeps as long as itself.
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { originalRange, readIndices } from '../../../protocol/formats/rerun-indices.ts';
import { isWaitingFor, type JobActivity } from '../../../protocol/jobs/activity.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { JobStatus, Overview, Progress, Result, Span } from '../../api/types.ts';
import type { Finding } from '../../api/usage-types.ts';
import { checkIndices, checkItemRange } from '../argument-checks.ts';
import { LullError, messageOf } from '../errors.ts';
import type { ValueDecoder } from '../inputs/read-item-input.ts';
import { jobFindings } from '../status/anomaly-findings.ts';
import { mergeAdjacentSpans } from '../status/overview.ts';
import { fetchSegment } from '../storage/put-get-objects.ts';
import { EarlierResults, isGone } from './earlier-results.ts';
import { JobHandle } from './job-handle.ts';
import type { ReadOptions } from './job-output.ts';

/** Looking for a job that is gone takes seconds, so not every read does. */
const findAgainAfterMs = 30_000;

interface Layout {
  /** For each of the job's own items, its index in the whole. */
  readonly indices: Uint32Array;
  readonly inherited: EarlierResults;
}

export class RerunHandle extends JobHandle {
  #layout: Promise<Layout> | undefined;
  #search: { readonly job: Promise<JobHandle>; retryAt: number } | undefined;
  #earlier: JobHandle | undefined;

  constructor(
    private readonly find: (id: string) => Promise<JobHandle>,
    ...args: ConstructorParameters<typeof JobHandle>
  ) {
    super(...args);
  }

  override get progress(): Progress {
    const own = super.progress;
    const items = this.lifecycle.summary?.manifest.rerun?.items ?? own.items;
    return { ...own, items, committed: own.committed + items - own.items };
  }

  override get activity(): JobActivity {
    const earlier = this.#earlier;
    const holdsUpReaders = earlier && isWaitingFor(earlier, 'offline-results', 'evictable-results');
    return holdsUpReaders ? earlier.activity : super.activity;
  }

  override async readAvailable(
    from: number,
    max: number,
    decode?: ValueDecoder,
  ): Promise<Result[]> {
    const { indices, inherited } = await this.#loaded();
    const first = countBelow(indices, from);
    const count = countBelow(indices, from + max) - first;
    const [earlier, own] = await Promise.all([
      inherited.peek(from, max, decode),
      count === 0 ? [] : super.readAvailable(first, count, decode),
    ]);
    return [...earlier, ...own.map((result) => renumbered(result, indices))].toSorted(
      (a, b) => a.index - b.index,
    );
  }

  override async *readStored(options: ReadOptions): AsyncGenerator<Result, void> {
    const { indices, inherited } = await this.#loaded();
    const earlier = inherited.stream(options);
    let next = await earlier.next();
    async function* earlierBelow(end = Infinity): AsyncGenerator<Result, void> {
      for (; !next.done && next.value.index < end; next = await earlier.next()) yield next.value;
    }
    try {
      yield* earlierBelow(options.order === 'completed' ? Infinity : indices[0]);
      for await (const result of super.readStored(options)) {
        // A job that has stopped skips items.
        yield* earlierBelow(indices[result.index]);
        yield renumbered(result, indices);
        yield* earlierBelow(indices[result.index + 1]);
      }
      yield* earlierBelow();
    } finally {
      await earlier.return();
    }
  }

  override async overview(): Promise<Overview> {
    const [{ indices, inherited }, own] = await Promise.all([this.#loaded(), super.overview()]);
    const spans = [...inherited.items.spans()].map(([first, end]): Span => ({
      range: [first, end],
      state: 'committed',
      by: '',
    }));
    for (const span of own.spans)
      for (const index of indices.subarray(...span.range))
        spans.push({ ...span, range: [index, index + 1] });
    const sorted = spans.toSorted((a, b) => a.range[0] - b.range[0]);
    return { ...own, spans: mergeAdjacentSpans(sorted) };
  }

  override async status(): Promise<JobStatus> {
    const { indices } = await this.#loaded();
    const own = await this.queryStatus((range) => originalRange(indices, range));
    const members = own.members.map((member) => ({
      ...member,
      runs: member.runs.map((run) => ({ ...run, range: originalRange(indices, run.range) })),
    }));
    const histories = own.histories?.map((history) => ({
      ...history,
      item: indices[history.item]!,
    }));
    return { ...own, members, ...(histories && { histories }) };
  }

  override async findings(): Promise<Finding[]> {
    const [{ indices }, { id }] = await Promise.all([this.#loaded(), this.lifecycle.loaded()]);
    return jobFindings(this.host.bus(), id, hasEnded(this), (range) =>
      originalRange(indices, range),
    );
  }

  override async move(index: number): Promise<boolean> {
    checkIndices([index]);
    const { indices, inherited } = await this.#loaded();
    return !inherited.items.has(index) && super.move(countBelow(indices, index));
  }

  override async readInputs(from: number, max: number, decode?: ValueDecoder): Promise<unknown[]> {
    checkItemRange(from, max);
    const { indices } = await this.#loaded();
    const length = Math.max(0, Math.min(max, this.progress.items - from));
    const first = countBelow(indices, from);
    const count = countBelow(indices, from + max) - first;
    const [earlier, own] = await Promise.all([
      count === length ? [] : this.#withEarlier((job) => job.readInputs(from, max, decode)),
      count === 0 ? [] : super.readInputs(first, count, decode),
    ]);
    const inputs = Array.from({ length }, (_, i) => (earlier ? earlier[i] : unknownInput));
    for (const [i, input] of own.entries()) inputs[indices[first + i]! - from] = input;
    return inputs;
  }

  override async retry(items?: readonly number[]): Promise<void> {
    if (items === undefined) return super.retry();
    checkIndices(items);
    const { indices, inherited } = await this.#loaded();
    const earlier = items.filter((index) => inherited.items.has(index));
    const own = items.filter((index) => !inherited.items.has(index));
    if (earlier.length > 0) await (await this.#findEarlier()).retry(earlier);
    if (own.length > 0) await super.retry(own.map((index) => countBelow(indices, index)));
  }

  /** Later readers need the whole table. */
  override async release(): Promise<void> {}

  override async beginRerun(expires: number): ReturnType<JobHandle['beginRerun']> {
    const [{ indices }, own] = await Promise.all([this.#loaded(), super.beginRerun(expires)]);
    return { ...own, indices: own.indices.map((item) => indices[item]!) };
  }

  protected override async extended(until: number): Promise<void> {
    await this.#withEarlier((job) => job.extend(until));
  }

  /** Undefined if the earlier job is gone. */
  async #withEarlier<T>(use: (job: JobHandle) => Promise<T>): Promise<T | undefined> {
    try {
      return await use(await this.#findEarlier());
    } catch (error) {
      if (isGone(error)) return undefined;
      throw error;
    }
  }

  #findEarlier(): Promise<JobHandle> {
    if (this.#search === undefined || this.host.now() >= this.#search.retryAt) {
      const job = this.find(this.lifecycle.summary!.manifest.rerun!.of);
      const search = (this.#search = { job, retryAt: Infinity });
      job.then(
        (found) => (this.#earlier = found).subscribe(() => this.lifecycle.notify()),
        () => (search.retryAt = this.host.now() + findAgainAfterMs),
      );
    }
    return this.#search.job;
  }

  #loaded(): Promise<Layout> {
    return (this.#layout ??= this.#load().catch((error: unknown) => {
      this.#layout = undefined;
      throw error;
    }));
  }

  async #load(): Promise<Layout> {
    const { manifest, items } = await this.lifecycle.loaded();
    const { indices: object, items: total } = manifest.rerun!;
    const segment = (index: number) => fetchSegment(this.host.bus(), object, index);
    const indices = await readIndices(segment, [0, items]).catch((error: unknown) => {
      throw new LullError('not-found', `The rerun's items cannot be listed. ${messageOf(error)}`);
    });
    if (indices.some((index, i) => index >= (indices[i + 1] ?? total)))
      throw new LullError('refused', "The rerun's items are out of order.");
    return { indices, inherited: new EarlierResults(() => this.#findEarlier(), total, indices) };
  }
}

const renumbered = (result: Result, indices: Uint32Array): Result => ({
  ...result,
  index: indices[result.index]!,
});

/** By binary search. */
function countBelow(ascending: Uint32Array, limit: number): number {
  let [low, high] = [0, ascending.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ascending[middle]! < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
