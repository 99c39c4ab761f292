// Runs in child processes, because time zone and locale are per process.
import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { LocalSettings } from '../../protocol/jobs/local-settings-types.ts';
import { pinLocaleAndTimeZone } from './pin-locale.ts';
import { zoneOffsets } from './zone-offsets.ts';

/** Without `settings`, the answers are the process's own. */
function answers(
  expressions: readonly string[],
  env: Readonly<Record<string, string>>,
  settings?: Partial<LocalSettings>,
): unknown[] {
  const pin = `(${String(pinLocaleAndTimeZone)})(globalThis, ${String(zoneOffsets)})(${JSON.stringify(settings)});`;
  const { stdout, stderr } = spawnSync(process.execPath, {
    input: `${settings ? pin : ''} console.log(JSON.stringify([${expressions.join()}]));`,
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  if (stderr !== '') throw new Error(stderr);
  return JSON.parse(stdout) as unknown[];
}

const donor = { TZ: 'America/Sao_Paulo', LC_ALL: 'tr_TR.UTF-8' };

const right: readonly (readonly [expression: string, value: unknown])[] = [
  ["new Date('2024-03-10T02:30')", '2024-03-10T02:30:00.000Z'],
  ["new Date('2024-03-10')", '2024-03-10T00:00:00.000Z'],
  ["new Date('2024-03-10T02:30+01:00')", '2024-03-10T01:30:00.000Z'],
  ["new Date('3/10/2024 2:30 PM')", '2024-03-10T14:30:00.000Z'],
  ["new Date('10 Mar 2024 02:30:00 EST')", '2024-03-10T07:30:00.000Z'],
  ["new Date('10 Mar 2024 02:30:00 (EST)')", '2024-03-10T02:30:00.000Z'],
  ["new Date('12:00 10-Mar-2024')", '2024-03-10T12:00:00.000Z'],
  ["Date.parse('March 10, 2024')", Date.UTC(2024, 2, 10)],
  ["new Date('soon')", null],
  ['new Date(2024, 2, 10, 2, 30)', '2024-03-10T02:30:00.000Z'],
  ['new Date(99, 0)', '1999-01-01T00:00:00.000Z'],
  ['new Date(new Date(1234))', '1970-01-01T00:00:01.234Z'],
  ['new Date({ valueOf: () => 1234 })', '1970-01-01T00:00:01.234Z'],
  ["new Date({ toString: () => '2024-03-10T02:30' })", '2024-03-10T02:30:00.000Z'],
  ['new Date(0).getHours()', 0],
  ['new Date(0).getTimezoneOffset()', 0],
  ['new Date(0).getYear()', 70],
  ['new Date(new Date(0).setHours(5))', '1970-01-01T05:00:00.000Z'],
  ['new Date(0).toString()', 'Thu Jan 01 1970 00:00:00 GMT+0000 (Coordinated Universal Time)'],
  ['`${new Date(0)}`.length === Date().length', true],
  ['new Date(0).toDateString()', 'Thu Jan 01 1970'],
  ['new Date(0).toTimeString()', '00:00:00 GMT+0000 (Coordinated Universal Time)'],
  ["String(new Date('soon'))", 'Invalid Date'],
  ['new Date(0).toLocaleString()', '1/1/1970, 12:00:00 AM'],
  ['new Date(0).toLocaleDateString()', '1/1/1970'],
  ["new Date(0).toLocaleDateString('de')", '1.1.1970'],
  ["new Date(0).toLocaleDateString('de', { weekday: 'long' })", 'Donnerstag'],
  ["new Date(0).toLocaleTimeString([], { timeZone: 'Asia/Tokyo' })", '9:00:00 AM'],
  ['[new Date(0), 1234.5].toLocaleString()', '1/1/1970, 12:00:00 AM,1,234.5'],
  ['Float64Array.of(1234.5).toLocaleString()', '1,234.5'],
  ['1234n.toLocaleString()', '1,234'],
  ["(1234.5).toLocaleString('de')", '1.234,5'],
  ["(1234.5).toLocaleString('xx')", '1,234.5'],
  [
    "['I'.toLocaleLowerCase(), 'i'.toLocaleUpperCase([]), 'i'.toLocaleUpperCase('tr')]",
    ['i', 'I', 'İ'],
  ],
  ["['ç', 'd', 'c'].sort((a, b) => a.localeCompare(b))", ['c', 'ç', 'd']],
  ["['ä', 'z'].sort((a, b) => a.localeCompare(b, 'sv'))", ['z', 'ä']],
  ['Intl.DateTimeFormat().resolvedOptions().timeZone', 'UTC'],
  ["new Intl.DateTimeFormat('de', { hour: 'numeric' }).format(new Date(0))", '00 Uhr'],
  ['new Intl.DateTimeFormat().constructor().resolvedOptions().locale', 'en-US'],
  [
    "['NumberFormat', 'Collator', 'ListFormat', 'Segmenter'].map((name) => new Intl[name]().resolvedOptions().locale)",
    Array(4).fill('en-US'),
  ],
  // Subclassing and instanceof still work.
  ['new (class Day extends Date { next() { return this.getDate() + 1; } })(2024, 0, 5).next()', 6],
  [
    '[new Date() instanceof Date, new Date().constructor === Date, structuredClone(new Date()) instanceof Date, Date.length, Date.name]',
    [true, true, true, 7, 'Date'],
  ],
  [
    '[Object.getPrototypeOf(Date) === Function.prototype, Math.abs(Date.now() - new Date()) < 1000]',
    [true, true],
  ],
];

it('defaults to UTC and American English, whatever the machine is set to', () => {
  const expressions = right.map(([expression]) => expression);
  const given = answers(expressions, donor, {});
  expect(Object.fromEntries(expressions.map((expression, i) => [expression, given[i]]))).toEqual(
    Object.fromEntries(right),
  );
});

/** Most lie within hours of a change of the clocks, if the zone has any. */
function instantsIn(timeZone: string): fc.Arbitrary<number> {
  const [offsetAt, hourMs, weekMs] = [zoneOffsets(timeZone), 3_600_000, 604_800_000];
  const nextChange = (from: number) => {
    let at = from;
    while (at < from + 52 * weekMs && offsetAt(at + weekMs) === offsetAt(from)) at += weekMs;
    for (let i = 0; i < 168 && offsetAt(at) === offsetAt(from); i++) at += hourMs;
    return at;
  };
  const anyHour = fc.noBias(fc.integer({ min: -900_000, max: 700_000 })).map((n) => n * hourMs);
  return fc
    .tuple(anyHour, fc.integer({ min: -12, max: 12 }))
    .map(([from, quarters]) => nextChange(from) + (quarters * hourMs) / 4);
}

const dateWords = `2024 03 10 13 0012 Mar Sun 2:30 02:30:00.5 PM T Z UTC GMT EST pdt +0530 -08:00 - - / , ( ) \0 noon`;
const dateTexts = fc
  .array(fc.tuple(fc.constantFrom(...dateWords.split(' ')), fc.constantFrom('', ' ', ' ')), {
    maxLength: 3,
  })
  .map((words) => words.flat().join(''))
  .chain((words) =>
    fc
      .constantFrom('2024-03-10', '2024-03-10T02:30', '3/10/2024 2:30', '10 Mar 2024', '0012-13-01')
      .chain((date) => fc.constantFrom(date + words, `${date} ${words}`, words + date)),
  );

it.each([
  ['America/New_York', 'en-US'],
  ['Europe/Dublin', 'de-DE'],
  ['Australia/Lord_Howe', 'sv-SE'],
  ['Pacific/Apia', 'ja-JP'],
  ['Africa/Casablanca', 'ar-EG'],
])('gives the answers of a machine in %s with %s', (timeZone, locale) => {
  const offsetAt = zoneOffsets(timeZone);
  const expressions = fc.sample(instantsIn(timeZone), 60).flatMap((at) => {
    // The offset of the day before reaches the local times that are skipped.
    const local = new Date(at + offsetAt(at - 86_400_000)).toISOString().slice(0, 19);
    const [year, month, ...rest] = local.split(/\D/).map(Number);
    const getters = 'FullYear Year Month Date Day Hours Minutes Seconds TimezoneOffset'.split(' ');
    return [
      ...getters.map((part) => `new Date(${at}).get${part}()`),
      ...['Hours(2, 30)', 'Minutes(90)', 'Date(0)', 'Month(9, 27)', 'FullYear(1999)'].map(
        (change) => `new Date(${at}).set${change}`,
      ),
      `new Date(${at}).toString().split('(')[0]`,
      `new Date(${at}).toLocaleString()`,
      `Intl.DateTimeFormat([], { timeStyle: 'full' }).format(${at})`,
      `new Date(${[year, month! - 1, ...rest].join()})`,
      `new Date('${local}')`,
      `Date.parse('${local.replace('T', ' ')}')`,
    ];
  });
  expressions.push(
    ...fc.sample(dateTexts, 400).map((text) => `Date.parse(${JSON.stringify(text)})`),
    // A zone's former names differ from the browser's, and a collator reports no region.
    ...right
      .map(([expression]) => expression)
      .filter((one) => !/to(Time)?String|length|Collator/.test(one)),
    'new Date(NaN).setFullYear(2024)',
    'new Date(NaN).getTimezoneOffset()',
  );
  const native = answers(expressions, { TZ: timeZone, LC_ALL: locale.replace('-', '_') });
  const pinned = answers(expressions, donor, { timeZone, locale });
  const differences = expressions
    .map((expression, i) => [expression, native[i], pinned[i]])
    .filter(([, a, b]) => JSON.stringify(a) !== JSON.stringify(b));
  expect(differences).toEqual([]);
});

it('names the zone in the text of a date', () => {
  expect(answers(['`${new Date(2024, 6)}`'], donor, { timeZone: 'America/New_York' })).toEqual([
    'Mon Jul 01 2024 00:00:00 GMT-0400 (Eastern Daylight Time)',
  ]);
});

it('refuses an unknown zone or locale by name, and only where it matters', () => {
  const attempts = ['new Date(0).toJSON()', 'new Date(0).getDate()', '(1).toLocaleString()'].map(
    (attempt) => `(() => { try { return ${attempt}; } catch (error) { return error.message; } })()`,
  );
  expect(answers(attempts, donor, { timeZone: 'Mars/Olympus', locale: 'tlh' })).toEqual([
    '1970-01-01T00:00:00.000Z',
    expect.stringContaining('time zone Mars/Olympus'),
    expect.stringContaining('locale tlh'),
  ]);
});
