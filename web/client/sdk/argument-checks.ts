// Checks of arguments that need no schema library, so that /sdk.js can use them and stay small.
import { isHex64 } from '../../lib/ids.ts';
import { jobLifeMsDefault, jobLifeMsMax } from '../../protocol/limits.ts';
import { badInput } from './errors.ts';
import type { JobSpec } from '../api/types.ts';

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** From any realm, because a frame has an AbortSignal of its own. */
const isSignal = (value: unknown): value is AbortSignal =>
  isObject(value) &&
  'aborted' in value &&
  'addEventListener' in value &&
  typeof value.addEventListener === 'function';

/** Options that map, put, get and connect have in common. @throws LullError 'bad-input' */
export function checkOptions(value: unknown): void {
  if (value === undefined) return;
  if (!isObject(value)) throw badInput('Options must be an object.');
  const { signal, expiresAt } = value as {
    readonly signal?: unknown;
    readonly expiresAt?: unknown;
  };
  if (signal !== undefined && signal !== null && !isSignal(signal))
    throw badInput('"signal" must be an AbortSignal.');
  if (expiresAt !== undefined && Object.prototype.toString.call(expiresAt) !== '[object Date]')
    throw badInput('"expiresAt" must be a Date.');
}

/** When the job expires, in ms since 1970. @throws LullError 'bad-input' */
export function checkedExpiry(spec: Pick<JobSpec, 'expiresAt'>, now: number): number {
  return checkedDate('"expiresAt"', spec.expiresAt?.getTime(), now);
}

/** The argument of `extend`, in ms since 1970. @throws LullError 'bad-input' */
export function checkedExtension(until: unknown, now: number): number {
  if (until === undefined || until === null) return now + jobLifeMsDefault;
  // Engines guess at other notations, and may swap the day and the month.
  const isIso = typeof until === 'string' && /^\d{4}-\d\d-\d\d/.test(until);
  const expires = isIso
    ? Date.parse(until)
    : typeof until === 'string'
      ? Number.NaN
      : Number(until);
  if (Number.isNaN(expires)) throw badInput('The new expiry must be a date, such as 2030-01-31.');
  return checkedDate('The new expiry', expires, now);
}

function checkedDate(name: string, date: number | undefined, now: number): number {
  const expires = date ?? now + jobLifeMsDefault;
  if (!(expires > now)) throw badInput(`${name} must be in the future.`);
  if (expires > now + jobLifeMsMax)
    throw badInput(`${name} must be at most ${jobLifeMsMax / 86_400_000} days from now.`);
  return expires;
}

/** Validates the arguments of `peek` and `inputs`. @throws LullError 'bad-input' */
export function checkItemRange(from: number, max: number): void {
  if ([from, max].every((value) => Number.isSafeInteger(value) && value >= 0)) return;
  throw badInput('"from" and "max" must be non-negative integers.');
}

/** @throws LullError 'bad-input' unless `indices` is undefined or a list of item indices */
export function checkIndices(indices: readonly number[] | undefined): void {
  if (
    indices === undefined ||
    (Array.isArray(indices) && indices.every((index) => Number.isSafeInteger(index) && index >= 0))
  )
    return;
  throw badInput('Item indices must be a list of non-negative integers, such as [0, 7].');
}

/** @throws LullError 'bad-input' unless `ranges` is a list of ranges of a job's items */
export function checkRanges(ranges: unknown, items: number): void {
  const isRange = (range: unknown) => {
    if (!Array.isArray(range) || range.length !== 2 || !range.every(Number.isSafeInteger))
      return false;
    const [first, end] = range as [number, number];
    return first >= 0 && first < end && end <= items;
  };
  if (!Array.isArray(ranges) || !ranges.every(isRange))
    throw badInput(`Ranges must be a list of [first, end] within the job's ${items} items.`);
}

/** @throws LullError 'bad-input' */
export function checkWithdrawal(withdrawal: unknown, items: number): void {
  const {
    ranges,
    computedLocally = 0,
    reused = 0,
    resumedFrom,
  } = (withdrawal ?? {}) as Record<string, unknown>;
  checkRanges(ranges, items);
  for (const [name, count] of Object.entries({ computedLocally, reused }))
    if (!Number.isSafeInteger(count) || (count as number) < 0)
      throw badInput(`"${name}" must be a non-negative integer.`);
  if (resumedFrom !== undefined && !(typeof resumedFrom === 'string' && isHex64(resumedFrom)))
    throw badInput('"resumedFrom" must be the id of a job.');
}
