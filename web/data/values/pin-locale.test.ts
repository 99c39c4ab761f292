// Runs in a child process, because time zone and locale are per process: New York and Turkish.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { pinLocaleAndTimeZone } from './pin-locale.ts';

function answers(expressions: readonly string[], env: Readonly<Record<string, string>>): unknown[] {
  const program = `(${pinLocaleAndTimeZone.toString()})(globalThis); console.log(JSON.stringify([${expressions.join()}]));`;
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', program], {
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  if (stderr !== '') throw new Error(stderr);
  return JSON.parse(stdout) as unknown[];
}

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

it('formats dates, numbers and strings in UTC and American English, whatever the machine is set to', () => {
  const expressions = right.map(([expression]) => expression);
  const given = answers(expressions, { TZ: 'America/New_York', LC_ALL: 'tr_TR.UTF-8' });
  expect(Object.fromEntries(expressions.map((expression, i) => [expression, given[i]]))).toEqual(
    Object.fromEntries(right),
  );
});
