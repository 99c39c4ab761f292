// Checks of arguments that need no schema library, so that /sdk.js can use them and stay small.
import { jobLifeMsDefault, jobLifeMsMax } from '../kernel/limits.ts';
import { badInput } from './errors.ts';
import type { JobSpec } from './types.ts';

const isObject = (given: unknown): given is object => typeof given === 'object' && given !== null;

/** From any realm, because a frame has an AbortSignal of its own. */
const isSignal = (given: unknown): given is AbortSignal =>
  isObject(given) && 'aborted' in given && 'addEventListener' in given && typeof given.addEventListener === 'function';

/** Options that map, put, get and connect have in common. @throws LullError 'bad-input' */
export function checkOptions(given: unknown): void {
  if (given === undefined) return;
  if (!isObject(given)) throw badInput('Options are one object, such as { signal }.');
  const { signal, expiresAt } = given as { readonly signal?: unknown; readonly expiresAt?: unknown };
  if (signal !== undefined && signal !== null && !isSignal(signal))
    throw badInput('signal is an AbortSignal: the signal of an AbortController.');
  if (expiresAt !== undefined && Object.prototype.toString.call(expiresAt) !== '[object Date]') throw badInput('expiresAt is a Date.');
}

/** When the job expires, in ms since 1970. @throws LullError 'bad-input' */
export function checkedExpiry(spec: Pick<JobSpec, 'expiresAt'>, now: number): number {
  const expires = spec.expiresAt?.getTime() ?? now + jobLifeMsDefault;
  if (!(expires > now)) throw badInput('The job would have expired already.');
  if (expires > now + jobLifeMsMax) throw badInput(`A job lives at most ${jobLifeMsMax / 86_400_000} days.`);
  return expires;
}

/** A stretch of a job's items, as `peek` and `inputs` take it. @throws LullError 'bad-input' */
export function checkStretch(from: number, max: number): void {
  if ([from, max].every((value) => Number.isSafeInteger(value) && value >= 0)) return;
  throw badInput('A stretch of items is two whole numbers: where it begins, and how many at most.');
}

/** @throws LullError 'bad-input' if it is no list of items */
export function checkIndices(indices: readonly number[] | undefined): void {
  if (indices === undefined || (Array.isArray(indices) && indices.every((index) => Number.isSafeInteger(index) && index >= 0))) return;
  throw badInput('Which items? A list of their indices, such as [0, 7].');
}
