import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Job, Result, Span } from '../../../client/api/types.ts';
import { ResultStore } from './result-store.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** An Error stands for a failed item, and undefined for one whose holders are offline. */
function storeOf(
  values: unknown[],
  inputOf = (i: number): unknown => `in ${i}`,
  bytesMax?: number,
) {
  const slice = (from: number, max: number) => Array.from({ length: max }, (_, i) => from + i);
  const resultOf = (index: number): Result[] => {
    const value = values[index];
    const outcome =
      value instanceof Error
        ? { error: { name: 'Error', message: value.message, stack: '', input: undefined } }
        : { value };
    return value === undefined ? [] : [{ index, by: [], tookMs: 1, ...outcome }];
  };
  const job = {
    peek: vi.fn<Job['peek']>(async (from, max) => slice(from, max).flatMap(resultOf)),
    inputs: vi.fn<Job['inputs']>(async (from, max) => slice(from, max).map(inputOf)),
  };
  const store = new ResultStore(job, { isDetailed: true }, bytesMax);
  const update = async (changes: { failed?: number; checks?: string } = {}) => {
    const spans = values.map((value, i): Span => ({
      range: [i, i + 1],
      state: value instanceof Error ? 'failed' : 'committed',
      by: '',
    }));
    const { failed = values.filter((value) => value instanceof Error).length, checks } = changes;
    const progress = { items: values.length, committed: values.length - failed, failed };
    store.update({ spans, progress, checks });
    await vi.advanceTimersByTimeAsync(0);
  };
  const outcomes = () =>
    Array.from(store.rows(), ({ result }) =>
      'error' in result ? result.error.message : result.value,
    );
  return { store, job, update, outcomes };
}

const upTo = (size: number) => Array.from({ length: size }, (_, i) => i);

it('reads only the rows in view, each once, until all are demanded', async () => {
  const { store, job, update, outcomes } = storeOf(upTo(100));
  store.demand({ items: [4, 5, 6, 20] });
  await update();
  store.demand({ items: [5, 6, 7] });
  await update();
  expect(job.peek.mock.calls).toEqual([
    [4, 3],
    [20, 1],
    [7, 1],
  ]);
  store.demand({ all: 'results' });
  await update();
  expect(outcomes()).toEqual(upTo(100));
  expect(job.peek.mock.calls.reduce((sum, [, max]) => sum + max, 0)).toBe(100);
});

it('follows late results, retries and checks', async () => {
  const values: unknown[] = [0, new Error('first'), new Error('second')];
  const { store, update, outcomes } = storeOf(values);
  await update();
  store.demand({ all: 'results' });
  values.push(3);
  await update();
  expect(outcomes()).toEqual([0, 'first', 'second', 3]);
  // No overview shows the retried items as waiting.
  values[1] = 1;
  values.push(new Error('new'));
  await update();
  expect(outcomes()).toEqual([0, 1, 'second', 3, 'new']);
  values[2] = new Error('another');
  await update({ failed: 1 });
  expect(outcomes()).toEqual([0, 1, 'another', 3, 'new']);
  values[0] = 'honest';
  await update({ checks: 'a donor was caught' });
  expect(outcomes()[0]).toBe('honest');
});

it('discards a page that was read before its items were retried', async () => {
  const values: unknown[] = [new Error('stale')];
  const { store, update, outcomes } = storeOf(values);
  await update();
  store.demand({ all: 'results' });
  values[0] = 'fresh';
  await update();
  expect(outcomes()).toEqual(['fresh']);
});

it('reads past unavailable results, and asks for them again while they are demanded', async () => {
  const values = upTo(100).map((i) => (i < 40 ? undefined : i));
  const { store, job, update } = storeOf(values);
  const cancel = store.demand({ all: 'results' });
  await update();
  expect(store.coverage('results')).toEqual({ state: 'unavailable', read: 60, of: 100 });
  values.fill(0, 1, 40);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(store.coverage('results').read).toBe(99);
  cancel();
  job.peek.mockClear();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(job.peek).not.toHaveBeenCalled();
});

it('stops at its memory limit, says so, and still shows any row', async () => {
  const { store, update, outcomes } = storeOf(upTo(5_000), undefined, 10_000);
  store.demand({ all: 'results' });
  await update();
  const { length: read } = outcomes();
  expect(read).toBeLessThan(200);
  store.demand({ items: [4_999] });
  await update();
  expect(store.get(4_999)).toMatchObject({ result: { value: 4_999 } });
  expect(store.coverage('results')).toEqual({ state: 'full', read, of: 5_000 });
});

it('keeps only the beginning of a large result, and no binary data', async () => {
  const cyclic: unknown[] = [];
  cyclic.push(cyclic);
  const value = { text: 'x'.repeat(1e6), list: new Float64Array(1e6), data: new Uint8Array(2_048) };
  const { store, update, outcomes } = storeOf([{ ...value, cyclic }]);
  store.demand({ all: 'results' });
  await update();
  expect(JSON.stringify(outcomes()).length).toBeLessThan(101_000);
  expect(outcomes()).toMatchObject([{ data: '2 kB of data' }]);
  expect(store.cuts.hasCutCells).toBe(true);
});

it('fetches all large inputs only if they are demanded', async () => {
  const { store, job, update } = storeOf(upTo(100), () => new Uint8Array(8));
  await update();
  store.demand({ all: 'results' });
  await update();
  expect([store.coverage('results').state, job.inputs.mock.calls.length]).toEqual(['complete', 1]);
  store.demand({ all: 'results and inputs' });
  await update();
  expect(store.coverage('results and inputs').state).toBe('complete');
});

it.each([
  [{ id: 7, peak: 3, note: 'a', big: 5n }, ['id', 'dose', 'peak', 'big']],
  [
    [5, 'x', 6],
    ['id', 'dose', '[0]', '[2]'],
  ],
  [true, ['id', 'dose', 'Result']],
])('offers the numbers of an input and of the result %o for plots', async (value, labels) => {
  const { store, update } = storeOf([value], () => ({ id: 7, dose: 2 }));
  store.demand({ all: 'results' });
  await update();
  expect(store.plottable.map(({ label }) => label)).toEqual(labels);
});
