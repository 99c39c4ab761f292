import { expect, test } from 'vitest';
import type { Job } from '../../client/api/types.ts';
import { unknownInput } from '../../data/text/csv/missing-result.ts';
import { readUnambiguousTable } from '../../data/text/table/read-table.ts';
import { rowsIn } from '../../data/text/testing/read-text.ts';
import { ItemReport } from './item-report.ts';
import { FormattedResultStream, type ResultFormat } from './formatted-result-stream.ts';

/** What the command line prints for two items with this input and value. */
async function printed(form: ResultFormat, input: unknown, value: unknown) {
  const job = {
    inputs: async () => [input, input],
    async *stream() {
      for (const index of [0, 1]) yield { index, value };
    },
  };
  const reading = new FormattedResultStream(job as unknown as Job, form);
  const notices: string[] = [];
  const report = new ItemReport({
    say: (line) => notices.push(line),
    nameOf: () => undefined,
    countsOnly: false,
  });
  let text = '';
  for await (const output of reading) {
    report.add(output);
    text += output.chunks.filter((chunk) => typeof chunk === 'string').join('');
  }
  return { text, notices };
}

test('a CSV says when it has changed a cell, and a workbook keeps the cell', async () => {
  expect(await printed('csv', { n: 1 }, '@ada')).toEqual({
    text: "n,result,error\n1,'@ada,\n1,'@ada,\n",
    notices: [expect.stringContaining('--xlsx')],
  });
  const job = {
    inputs: async () => [{ n: 1 }],
    async *stream() {
      yield { index: 0, value: '@ada' };
    },
  };
  const chunks: Buffer[] = [];
  for await (const output of new FormattedResultStream(job as unknown as Job, 'xlsx'))
    chunks.push(...output.chunks.map((chunk) => Buffer.from(chunk)));
  expect(rowsIn(await readUnambiguousTable(Buffer.concat(chunks), {}))).toEqual([
    { n: 1, result: '@ada', error: null },
  ]);
});

test('a CSV whose input is lost comes with one notice', async () => {
  expect(await printed('csv', { n: 1 }, 5)).toEqual({
    text: 'n,result,error\n1,5,\n1,5,\n',
    notices: [],
  });
  expect(await printed('csv', unknownInput, 5)).toEqual({
    text: 'result,error\n5,\n5,\n',
    notices: [expect.stringContaining('lacks input columns')],
  });
});

test('a failure has its fields, with mapped stacks, and none that typed JSON would misread', async () => {
  const texts = { name: 'Error', message: 'no', stack: 'code:1:1' };
  const error = { ...texts, input: 1, code: 7, index: 2, $meta: 3, cause: texts };
  const job = {
    async *stream() {
      yield { index: 0, error };
    },
  } as unknown as Job;
  async function errorIn(form: ResultFormat): Promise<unknown> {
    const chunks = [];
    for await (const batch of new FormattedResultStream(job, form, { mapStack: () => 'job.ts' }))
      chunks.push(...batch.chunks);
    return (JSON.parse(chunks.join('')) as { error: unknown }).error;
  }
  const stack = 'job.ts';
  expect(await errorIn('full')).toEqual({ ...error, stack, cause: { ...texts, stack } });
  expect(await errorIn('typed')).toEqual({ ...texts, input: 1, code: 7, index: 2, cause: texts });
});

test('each item of a job from the form keeps its own files, even under one path', async () => {
  const job = {
    async *stream() {
      for (const index of [0, 1]) {
        const written = [[0, 'log.csv', Uint8Array.of(index), false]];
        yield { index, value: { 'lull:effects': [index, { written, outputs: ['.'] }] } };
      }
    },
  } as unknown as Job;
  const read = async (withFiles: boolean) => {
    const batches = [];
    for await (const batch of new FormattedResultStream(job, 'json', { withFiles }))
      batches.push(batch);
    return {
      text: batches.flatMap(({ chunks }) => chunks).join(''),
      files: batches.flatMap(({ files }) => files),
      omissions: [...new Set(batches.flatMap(({ omissions }) => omissions))],
    };
  };
  expect(await read(true)).toEqual({
    text: '0\n1\n',
    files: [0, 1].map((index) => ({ index, path: 'log.csv', bytes: Uint8Array.of(index) })),
    omissions: [],
  });
  expect((await read(false)).omissions).toEqual([expect.stringContaining('--out <folder>')]);
});
