import { expect, test } from 'vitest';
import { rowsIn } from '../../data/text/testing/read-text.ts';
import { parseArguments } from '../parse-arguments.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { parseTableInput, formatTableSummary, readTableBytes } from './table-input.ts';

const read = (text: string, ...argv: string[]) => {
  const { input } = parseArguments(
    ['map', 'job.mjs', '--table', 'sweep.csv', ...argv],
    {},
  ) as SubmitCommand;
  return parseTableInput(
    'sweep.csv',
    Buffer.from(text),
    (input as Extract<typeof input, { table: unknown }>).options,
  );
};

test('summarises in one line how a table was parsed', async () => {
  const german = 'Messung vom Montag\n\nStadt;beta;gamma\nUlm;1,5;2\nJena;0,25;3\n';
  expect(formatTableSummary('sweep.csv', await read(german))).toBe(
    'sweep.csv has 2 rows; header in row 3; semicolon-separated; decimal commas; numbers: beta, gamma; text: Stadt',
  );
});

test('an endless pipe is refused at the limit, which is higher for a workbook', async () => {
  const refusalOf = async (head: string) => {
    let mebibytes = 0;
    async function* endless() {
      for (const chunk = Buffer.alloc(2 ** 20, head); ++mebibytes;) yield chunk;
    }
    const error = await readTableBytes('The table', '-', endless()).catch(String);
    return [mebibytes, error];
  };
  expect(await refusalOf('a,b\n')).toEqual([65, expect.stringContaining('at most 64 MiB')]);
  expect(await refusalOf('PK\u0003\u0004')).toEqual([
    2049,
    expect.stringContaining('at most 2048 MiB'),
  ]);
});

test('an ambiguous table fails with the deciding flag, and parses with that flag', async () => {
  const text = 'a;b\n5,678;x\n';
  await expect(read(text)).rejects.toThrow(
    'sweep.csv: Row 2 has "5,678" in the column "a". Which is the decimal sign? Use --decimal . (A point: "5,678" is 5678), or --decimal , (A comma: "5,678" is 5.678).',
  );
  expect(rowsIn(await read(text, '--decimal', ','))).toEqual([{ a: 5.678, b: 'x' }]);
  expect(
    rowsIn(
      await read('1;2\n3;4\n', '--header', 'none', '--separator', ';', '--type', 'column_1=text'),
    ),
  ).toEqual([
    { column_1: '1', column_2: 2 },
    { column_1: '3', column_2: 4 },
  ]);
});

test('the flags that an ambiguity error suggests are accepted', async () => {
  const text = 'ok n\nyes 1\n';
  await expect(read(text)).rejects.toThrow(/--separator none .* --separator space /);
  expect(rowsIn(await read(text, '--separator', 'none'))).toEqual([{ 'ok n': 'yes 1' }]);
  expect(rowsIn(await read(text, '--separator', 'space', '--type', 'ok=boolean'))).toEqual([
    { ok: true, n: 1 },
  ]);
});
