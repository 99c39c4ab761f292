// Formats numbers, durations, sizes and values for display. A space precedes each unit.
import { bytesIn, isNumericArray } from '../../lib/bytes/buffer-views.ts';
import { isFile, isPicture } from '../../lib/encoding/file-values.ts';
import { cellsOf } from '../values/table-row-codec.ts';
import type { TableCell } from '../values/table-cell.ts';
import { languageTag } from './language-tag.ts';
import type { Transfer } from '../../protocol/jobs/activity.ts';
import { toJson } from '../values/write-json.ts';

export interface NumberFormats {
  count(n: number): string;
  /** With `digits` decimal places. */
  decimal(n: number, digits: number): string;
  /** With at most `digits` significant digits: 12 300, 0.00123. */
  figure(n: number, digits: number): string;
}

/**
 * Follows the user's locale. English groups digits with thin spaces, as scientific tables do, so
 * that no comma is mistaken for a decimal comma.
 */
export function numberFormats(language: string | undefined): NumberFormats {
  const locale = languageTag(language);
  const english = /^en\b/i.test(locale);
  const of = (digits: number) =>
    new Intl.NumberFormat(english ? 'en' : locale, {
      minimumFractionDigits: digits,
      maximumFractionDigits: digits,
    });
  // On demand: the first one loads the locale's data, which would delay every command.
  const fixedFormats: Intl.NumberFormat[] = [];
  const fixed = (digits: number) => (fixedFormats[digits] ??= of(digits));
  const significantFormat = (digits: number) =>
    new Intl.NumberFormat(english ? 'en' : locale, { maximumSignificantDigits: digits });
  const significantFormats: Intl.NumberFormat[] = [];
  const spaced = (text: string) => (english ? text.replaceAll(',', '\u202f') : text);
  return {
    count: (n) => spaced(fixed(0).format(Math.round(n))),
    decimal: (n, digits) => spaced(fixed(Math.min(digits, 2)).format(n)),
    figure: (n, digits) =>
      spaced((significantFormats[digits] ??= significantFormat(digits)).format(n)),
  };
}

const formats = numberFormats(typeof navigator === 'undefined' ? 'en' : navigator.language);

/** 43200 -> '43 200'. */
export const count = formats.count;
/** 12345 with 3 significant digits -> '12 300'. */
export const formatSignificant = formats.figure;
const { decimal } = formats;

/** '1 part', '3 parts'. */
export function plural(n: number, one: string, many = `${one}s`): string {
  return `${count(n)} ${Math.round(n) === 1 ? one : many}`;
}

/** 0 s, < 1 ms, 0.3 s, 12 s, 4 min 12 s, 3 h 41 min, 2 d 4 h. */
export function duration(ms: number): string {
  if (!Number.isFinite(ms) || ms < 0) return '–';
  if (ms < 950)
    return ms === 0
      ? '0 s'
      : ms < 1
        ? '< 1 ms'
        : ms < 100
          ? `${Math.round(ms)} ms`
          : `${decimal(ms / 1000, 1)} s`;
  if (ms < 9_950) return `${decimal(ms / 1000, 1)} s`;
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60)
    return seconds % 60 === 0 || minutes >= 10
      ? `${minutes} min`
      : `${minutes} min ${seconds % 60} s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return minutes % 60 === 0 ? `${hours} h` : `${hours} h ${minutes % 60} min`;
  const days = Math.floor(hours / 24);
  return hours % 24 === 0 ? `${days} d` : `${days} d ${hours % 24} h`;
}

/** A roughly rounded duration: 'a few seconds', '40 s', '3 min', '2 h', '4 days'. */
export function formatEstimate(ms: number): string {
  const seconds = ms / 1000;
  if (seconds < 8) return 'a few seconds';
  if (seconds < 55) return `${Math.ceil(seconds / 10) * 10} s`;
  if (seconds < 3_300) return `${Math.ceil(seconds / 60)} min`;
  if (seconds < 47 * 3_600) return `${Math.ceil(seconds / 3_600)} h`;
  return `${Math.ceil(seconds / 86_400)} days`;
}

/** Whole seconds below a minute, for durations that update live. */
export function formatWholeSeconds(ms: number): string {
  return ms < 60_000 ? `${Math.max(0, Math.round(ms / 1000))} s` : duration(ms);
}

/** A job's remaining time, rounded up: finishing early is better than late. */
export function formatTimeLeft(etaSeconds: number | null): string {
  if (etaSeconds === null || !Number.isFinite(etaSeconds)) return 'time left not known yet';
  if (etaSeconds < 1) return 'almost there';
  if (etaSeconds < 10) return 'a few seconds left';
  if (etaSeconds < 95) return `about ${Math.round(etaSeconds / 10) * 10} s left`;
  const minutes = Math.round(etaSeconds / 60);
  if (minutes < 100) return `about ${minutes} min left`;
  const hours = Math.round(etaSeconds / 3600);
  if (hours < 48) return `about ${hours} h left`;
  return `about ${Math.round(hours / 24)} days left`;
}

/**
 * 0 B, 640 kB, 212 MB, 1.1 GB. Units step by 1024, like limits and memory, and integers get no
 * decimals.
 */
export function bytes(n: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let value = Math.max(0, n);
  let unit = 0;
  while (value >= 1000 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit > 0 && value < 9.95 ? decimal(value, 1).replace(/[.,]0$/, '') : Math.round(value)} ${units[unit]}`;
}

/** '12 MB of 200 MB at 1.2 MB/s, about 3 min left'. */
export function formatTransfer({ doneBytes, totalBytes, bytesPerSecond }: Transfer): string {
  const amount = `${bytes(doneBytes)} of ${bytes(totalBytes)}`;
  if (bytesPerSecond === 0) return amount;
  return `${amount} at ${bytes(bytesPerSecond)}/s, ${formatTimeLeft((totalBytes - doneBytes) / bytesPerSecond)}`;
}

/** 0, 0.04, 1.3, 21, 1 204. */
export function rate(perSecond: number): string {
  if (perSecond <= 0) return '0';
  if (perSecond < 0.1) return decimal(perSecond, 2);
  return perSecond < 9.95 ? decimal(perSecond, 1) : count(perSecond);
}

/** Never rounds up to 100 or down to 0, and does not overstate a tiny share. */
export function percent(share: number): string {
  if (share >= 1) return '100\u202f%';
  if (share <= 0) return '0\u202f%';
  if (share < 0.001) return `<\u202f${decimal(0.1, 1)}\u202f%`;
  return `${decimal(Math.min(99.9, share * 100), 1)}\u202f%`;
}

/** Items [first, end): '#17', '#120 – 239'. */
export function formatItemRange(range: readonly [number, number]): string {
  return range[1] - range[0] <= 1
    ? `#${count(range[0])}`
    : `#${count(range[0])} – ${count(range[1] - 1)}`;
}

/** A value on one line of at most `max` characters. Binary data is shown as its size. */
export function formatInline(value: unknown, max = 90): string {
  const fields = cellsOf(value)?.map((cell) => `${cell.column}: ${asWritten(cell)}`);
  const text = fields ? `{ ${fields.join(', ')} }` : inline(value, 0, { values: max });
  return text.length > max ? `${text.slice(0, max - 1)}…` : text;
}

/** A value as indented JSON, truncated at `max` characters. Binary data is shown as its size. */
export function formatMultiline(value: unknown, max = 8_000): string {
  if (typeof value === 'string') return value.slice(0, max);
  if (typeof value !== 'object') return inline(value, 0, { values: 1 });
  const replace = (each: unknown): unknown => {
    if (typeof each === 'bigint') return `${each}n`;
    const data = isNumericArray(each) ? undefined : bytesIn(each);
    const description = describeBinary(each) ?? (data && `${bytes(data.length)} of data`);
    return description === undefined ? each : `(${description})`;
  };
  const placeholder = (reason: string) => `(${reason})`;
  const style = { replace, isIndented: true, placeholder, repeatedCharsMax: max };
  const fields = cellsOf(value)?.map(
    (cell) => `  ${JSON.stringify(cell.column)}: ${asWritten(cell)}`,
  );
  const text = fields ? `{\n${fields.join(',\n')}\n}` : toJson(value, style);
  return text.length > max ? `${text.slice(0, max)}\n…` : text;
}

/** A number in an input table keeps its spelling, such as 1.10. */
const asWritten = ({ value, text }: TableCell) =>
  typeof value === 'number' ? text : JSON.stringify(value);

/** Describes a file by name and size, or a picture by its dimensions. */
function describeBinary(value: unknown): string | undefined {
  if (isFile(value)) return `${value.name ?? (value.type || 'a file')}, ${bytes(value.size)}`;
  return isPicture(value) ? `a picture of ${value.width} × ${value.height}` : undefined;
}

/** `room` counts down, because a small value can hold the same objects a vast number of times. */
function inline(value: unknown, depth: number, room: { values: number }): string {
  if (room.values-- <= 0) return '…';
  if (value === undefined) return 'nothing';
  if (typeof value === 'string')
    return depth === 0 ? value.slice(0, 400) : JSON.stringify(value.slice(0, 200));
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? '-0' : String(value);
  // `toISOString` throws for an invalid date.
  if (value instanceof Date)
    return Number.isNaN(value.getTime()) ? String(value) : value.toISOString();
  const description = describeBinary(value);
  if (description !== undefined) return description;
  const isList = Array.isArray(value) || value instanceof Set || isNumericArray(value);
  const data = isList ? undefined : bytesIn(value);
  if (data !== undefined) return `${bytes(data.length)} of data`;
  if (depth > 3) return '…';
  if (isList) {
    const shown: string[] = [];
    for (const each of value as Iterable<unknown>) {
      if (shown.push(shown.length < 20 ? inline(each, depth + 1, room) : '…') > 20) break;
    }
    return `[${shown.join(', ')}]`;
  }
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  if (entries.length === 0) return '{}';
  const shown = entries
    .slice(0, 20)
    .map(
      ([key, each]) =>
        `${typeof key === 'string' ? key : inline(key, depth + 1, room)}: ${inline(each, depth + 1, room)}`,
    );
  return `{ ${shown.join(', ')}${entries.length > 20 ? ', …' : ''} }`;
}
