import { expect, test } from 'vitest';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { listOfPacks } from '../../../kernel/services/executor/evaluate-own-code.ts';
import type { Result, Span } from '../../api/types.ts';
import { readUntilGap } from './partial-reduce.ts';

const span = (first: number, end: number, state: Span['state'] = 'committed'): Span => ({
  range: [first, end],
  state,
  by: '',
});
const resultAt = (index: number): Result => ({ index, value: index, by: [], tookMs: 0 });

function jobWith(spans: readonly Span[], change = (result: Result): Result[] => [result]) {
  const reads: number[] = [];
  return {
    reads,
    overview: async () => ({ spans, contributors: [] }),
    readAvailable: async (from: number, max: number) => {
      reads.push(max);
      return Array.from({ length: max }, (_, i) => resultAt(from + i)).flatMap(change);
    },
  };
}

const read = (job: ReturnType<typeof jobWith>, bytesMax?: number) =>
  readUntilGap(job, new AbortController().signal, () => undefined, bytesMax);
const atSix = (results: Result[]) =>
  jobWith([span(0, 20)], (result) => (result.index === 6 ? results : [result]));
const error = { name: 'UnreadableResult', message: '', stack: '', input: 6 };

test.each([
  ['unfinished', jobWith([span(0, 2), span(2, 6), span(9, 20)])],
  ['unfinished', jobWith([span(0, 6), span(6, 9, 'claimed'), span(9, 20)])],
  ['failed', jobWith([span(0, 6), span(6, 7, 'failed'), span(7, 20)])],
  ['failed', atSix([{ index: 6, error, by: [], tookMs: 0 }])],
  ['withdrawn', jobWith([span(0, 6), span(6, 7, 'withdrawn'), span(7, 20)])],
  ['unconfirmed', atSix([{ ...resultAt(6), checked: 'pending' }])],
  ['offline', atSix([])],
])('the values end before an item that is %s, so each keeps its index', async (gap, job) => {
  const found = await read(job);
  expect(found.gap).toBe(gap);
  expect(decodeValue(listOfPacks(found.values.buffers()))).toEqual([0, 1, 2, 3, 4, 5]);
});

test('the values end where one run is full', async () => {
  const found = await read(jobWith([span(0, 20)]), 6);
  expect(found).toMatchObject({ gap: 'too-large', values: { count: 6 } });
});

test('many results take few reads, and a stop ends them', async () => {
  const job = jobWith([span(0, 20_000)]);
  expect((await read(job)).values.count).toBe(20_000);
  expect(job.reads.length).toBeLessThan(15);
  const stopping = new AbortController();
  const stopped = jobWith([span(0, 20_000)]);
  await expect(readUntilGap(stopped, stopping.signal, () => stopping.abort())).rejects.toThrow(
    /abort/,
  );
  expect(stopped.reads).toEqual([1]);
});
