// Differential test: generated tables go the whole way from file to items, command lines and result
// CSV, and are compared with csv-parse.
import { parse } from 'csv-parse/sync';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import { unpack } from '../../web/lib/bytes/packed-list.ts';
import { cellsOf, decodeItem, type TableRow } from '../../web/data/values/table-row-codec.ts';
import { shownInputOf } from '../../web/data/text/csv/input-fields.ts';
import { resultsCsv } from '../../web/data/text/csv/results-csv.ts';
import { commandInputOf } from '../engines/command-input.ts';
import { inputOf } from '../item/item-value-codec.ts';
import { packTable, type PackedTable } from './pack-table-pages.ts';

const pack = (text: string, options = {}) =>
  packTable(new TextEncoder().encode(text), options, 256, 10_000);

function itemsOf(packed: PackedTable, version: 3 | undefined): TableRow[] {
  if ('message' in packed) throw new Error(packed.message);
  return packed.pages.flatMap(({ page, items }) => {
    const inputs = { kind: 'packed', encoding: 'value', ...unpack(page)! } as const;
    return Array.from(
      { length: items },
      (_, i) => inputOf({ first: 0, offset: 0, inputs }, i, version && decodeItem) as TableRow,
    );
  });
}

const argumentsOf = async (command: string, item: unknown) =>
  (await commandInputOf(parseCommandLine(command), item)).commands[0]!.args.slice(1);

const kinds = {
  integer: fc.integer({ min: -20, max: 20 }).map(String),
  float: fc.oneof(
    fc.integer({ min: -999, max: 999 }).map((n) => (n / 10).toFixed(2)),
    fc.constantFrom('1E2', '2.0', '+0.5', '1e-07'),
  ),
  id: fc.oneof(
    fc.nat(99).map((n) => `0${n}`),
    fc.bigInt(10n ** 16n, 10n ** 20n).map(String),
  ),
  sign: fc.constantFrom('+', '-', '--', '---', '=', '+/-'),
  word: fc.constantFrom(
    'None',
    'sum',
    'Total',
    'kg',
    'TRUE',
    'sp|P1|A',
    '=A1',
    '#1',
    'Smith, Anna',
    'e\u0301',
  ),
  text: fc
    .string({
      unit: fc.constantFrom('a', 'é', '字', ' ', ',', ';', '|', '\t', '\n', '"', '\\'),
      maxLength: 6,
    })
    .map((text) => `x${text}`),
  mixed: fc.constantFrom('None', 'NA', '', '5', '1.10', '1.1'),
};

const tables = fc.integer({ min: 1, max: 5 }).chain((width) =>
  fc
    .array(fc.constantFrom(...(Object.keys(kinds) as (keyof typeof kinds)[])), {
      minLength: width,
      maxLength: width,
    })
    .chain((columns) =>
      fc.record({
        columns: fc.constant(columns),
        names: fc.shuffledSubarray(['b', '2021', '2020', 'max depth', 'größe'], {
          minLength: width - 1,
          maxLength: width - 1,
        }),
        rows: fc.array(
          fc
            .tuple(...columns.map((kind) => kinds[kind]))
            .filter((row) => row.some((cell) => cell !== '')),
          { minLength: 1, maxLength: 8 },
        ),
        delimiter: fc.constantFrom(',', ';', '\t', '|'),
        lineEnd: fc.constantFrom('\n', '\r\n'),
        quoteAll: fc.boolean(),
      }),
    ),
);

test('a generated table matches csv-parse or is reported as ambiguous, and is written back unchanged', async () => {
  const numRuns = 1_000;
  let asked = 0;
  const property = fc.asyncProperty(
    tables,
    async ({ columns, names, rows, delimiter, lineEnd, quoteAll }) => {
      const field = (cell: string) =>
        quoteAll || cell.includes(delimiter) || /["\n]/.test(cell)
          ? `"${cell.replaceAll('"', '""')}"`
          : cell;
      const text = [['a', ...names], ...rows]
        .map((row) => row.map(field).join(delimiter) + lineEnd)
        .join('');
      const [header, ...expected] = parse(text, { delimiter });

      let packed = await pack(text);
      if ('message' in packed && packed.message.includes('Say so with')) {
        asked++;
        packed = await pack(text, { separator: delimiter, quote: 'double', header: 1, skip: [] });
      }
      const items = itemsOf(packed, 3);
      const csv = [
        ...resultsCsv(
          items.map((value, index) => ({
            input: shownInputOf(value),
            result: { index, value, by: [], tookMs: 0 },
          })),
          { formulaGuard: false },
        ),
      ].join('');
      expect(parse(csv)).toEqual([[...header!, 'error'], ...expected.map((row) => [...row, ''])]);
      expect(itemsOf(packed, undefined)).toEqual(items);

      for (const [i, item] of items.entries()) {
        expect(await argumentsOf('tool x{a}', item)).toEqual([`x${expected[i]![0]}`]);
        const known = columns.map((kind, at) => {
          const written = expected[i]![at]!;
          if (kind === 'id' || kind === 'sign') return { value: written };
          return kind === 'integer' || (kind === 'float' && !quoteAll)
            ? { value: Number(written), float: kind === 'float' }
            : {};
        });
        expect(cellsOf(item)).toMatchObject(known);
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns });
  // A reader that always asks would pass otherwise.
  expect(asked).toBeLessThan(numRuns / 8);
});

test('a command line gets cells as written, except in jobs older than manifest version 3', async () => {
  const packed = await pack('version,well,n\n1.10,1E2,NA\n2,3,4');
  const command = 'tool {version} {well} n={n} {}';
  const json = '{"version":1.1,"well":100,"n":null}';
  expect(await argumentsOf(command, itemsOf(packed, 3)[0])).toEqual(['1.10', '1E2', 'n=NA', json]);
  expect(await argumentsOf(command, itemsOf(packed, undefined)[0])).toEqual([
    '1.1',
    '100',
    'n=',
    json,
  ]);
});

test('a command line gets numbers in a local notation in the C locale, unless their column is text', async () => {
  const [item] = itemsOf(
    await pack('dose;n;fields\n0,50;1.200;1,2', { types: { fields: 'text' } }),
    3,
  );
  expect(await argumentsOf('tool {dose} {n} {fields}', item)).toEqual(['0.50', '1200', '1,2']);
  expect(await argumentsOf('tool {n}', itemsOf(await pack('n\n"1,200.5"'), 3)[0])).toEqual([
    '1200.5',
  ]);
});
