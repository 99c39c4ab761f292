// Checks a job before anything is stored, and says in a sentence what is wrong with it.
import {
  comparatorCharsMax,
  itemMsMax,
  jobItemsMax,
  jobLifeMsDefault,
  jobLifeMsMax,
  jobTotalMsMax,
  memoryMiBMax,
  priorityMax,
  purposeCharsMax,
  redundancyMax,
  seedCharsMax,
} from '../kernel/limits.ts';
import { isPurpose } from '../kernel/lib/purpose.ts';
import { closeMax, closeMin } from '../kernel/lib/rounded.ts';
import { mentionsCheckpoint, runtimes } from '../kernel/lib/runtimes.ts';
import { badInput, LullError } from './errors.ts';
import { givenFiles } from './given-files.ts';
import type { JobSpec } from './types.ts';

export const nameCharsMax = 200;

const options: Readonly<Record<keyof JobSpec, true>> = {
  name: true,
  code: true,
  runtime: true,
  shared: true,
  packages: true,
  programs: true,
  inputs: true,
  open: true,
  args: true,
  reduce: true,
  signal: true,
  expiresAt: true,
  redundancy: true,
  compare: true,
  priority: true,
  purpose: true,
  seed: true,
  failuresMax: true,
  limits: true,
  checkpoints: true,
  layers: true,
};
const limits: Readonly<Record<keyof NonNullable<JobSpec['limits']>, true>> = { itemMs: true, totalMs: true, memoryMiB: true };

/** Takes whatever a script gives, so the types may be wrong. @throws LullError 'bad-input'; 'not-built' for what is still to come */
export function checkSpec(spec: JobSpec): void {
  if (!isObject(spec)) throw badInput('A job is asked for with one object: { name, code, inputs }.');
  if ('comparator' in spec && spec.comparator !== undefined)
    throw new LullError('not-built', 'There is no comparator option: write compare: { module }, or compare: { close: 1e-9 }.');
  checkNames(spec, options, 'option');
  checkKinds(spec);
  if (spec.limits !== undefined) checkNames(spec.limits, limits, 'limit');
  const { name, redundancy, runtime, priority, failuresMax } = spec;
  if (typeof name !== 'string' || name.trim() === '' || name.trim().length > nameCharsMax)
    throw badInput(`A job has a name of 1 to ${nameCharsMax} characters.`);
  if (redundancy !== 'adaptive' && redundancy !== 'intervals')
    checkWhole("redundancy is 'adaptive', 'intervals' or how many people must agree; that", redundancy, 1, redundancyMax);
  checkChecking(spec);
  if (runtime !== undefined && !runtimes.includes(runtime))
    throw badInput(`There is no runtime "${String(runtime).slice(0, 40)}": it is one of ${runtimes.join(', ')}.`);
  if (spec.packages !== undefined && runtime !== 'python') throw badInput("packages are for runtime: 'python'.");
  if (spec.programs !== undefined && runtime !== 'wasi') throw badInput("programs are for runtime: 'wasi'.");
  givenFiles(spec);
  checkWhole('A priority', priority, -priorityMax, priorityMax);
  checkWhole('failuresMax', failuresMax, 0, jobItemsMax);
  checkWhole('limits.itemMs', spec.limits?.itemMs, 1, itemMsMax);
  checkWhole('limits.totalMs', spec.limits?.totalMs, 1, jobTotalMsMax);
  checkWhole('limits.memoryMiB', spec.limits?.memoryMiB, 1, memoryMiBMax);
  if (spec.seed !== undefined && !isSeed(spec.seed))
    throw badInput(`"seed" must be a safe integer or a string of 1 to ${seedCharsMax} characters. Pass larger integers as strings.`);
  if (spec.purpose !== undefined && !isPurpose(spec.purpose))
    throw badInput(`purpose is { text, link? }: up to ${purposeCharsMax} characters, and a link that begins with https://.`);
}

const isSeed = (seed: unknown): boolean =>
  typeof seed === 'string' ? seed !== '' && seed.length <= seedCharsMax : Number.isSafeInteger(seed);

function checkChecking({ redundancy = 1, compare, runtime, checkpoints }: JobSpec): void {
  if (redundancy === 'intervals' && (runtime !== 'wasi' || checkpoints === false))
    throw badInput("redundancy: 'intervals' is for compiled programs with checkpoints. Use 'adaptive' for other jobs.");
  if (compare === undefined) return;
  if (redundancy === 1) throw badInput("compare is for jobs whose results are checked: add redundancy: 'adaptive'.");
  if (redundancy === 'intervals') throw badInput('Intervals are compared bit by bit, so leave out compare.');
  const [[name, value] = [], ...more] = Object.entries<unknown>({ ...compare }).filter(([, given]) => given !== undefined);
  if (more.length > 0 || !(name === 'close' || name === 'module' || (name === 'sameEngine' && value === true)))
    throw badInput("compare is { close: 1e-9 }, { sameEngine: true } or { module: 'export default (a, b) => ...' }: one of the three.");
  if (name === 'close' && !(typeof value === 'number' && value >= closeMin && value <= closeMax))
    throw badInput(`compare is { close }, a number from ${closeMin} to ${closeMax}, such as { close: 1e-9 }.`);
  if (name === 'module' && !(typeof value === 'string' && /\bexport\b/.test(value) && value.length <= comparatorCharsMax))
    throw badInput(`compare.module is the text of an ES module, up to ${comparatorCharsMax} characters: 'export default (a, b) => ...'.`);
}

/** Whether its code saves the state of items: as the job says, else if it mentions that. Stored code says nothing of itself. Of programs it depends on their form. */
export const savesItems = ({ code, runtime, checkpoints }: JobSpec): boolean =>
  runtime !== 'wasi' && (checkpoints ?? (typeof code === 'string' && mentionsCheckpoint(code)));

/** What a page's script may get wrong, and what it is told then. */
function checkKinds({
  code,
  reduce,
  open,
  checkpoints,
  signal,
  expiresAt,
  limits: bounds,
}: { readonly [Name in keyof JobSpec]: unknown }): void {
  if (typeof code !== 'string' && !(isObject(code) && 'object' in code))
    throw badInput('The code is a function, the text of an ES module, or what put() gave for one.');
  if (reduce !== undefined && typeof reduce !== 'string')
    throw badInput("reduce is the text of an ES module: 'export default (values, task) => ...'.");
  if (open !== undefined && typeof open !== 'boolean') throw badInput('open is true or false.');
  if (checkpoints !== undefined && typeof checkpoints !== 'boolean') throw badInput('checkpoints is true or false.');
  checkOptions({ signal, expiresAt });
  if (bounds !== undefined && !isObject(bounds)) throw badInput('limits is an object, such as { itemMs: 60_000 }.');
}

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

/** @throws LullError 'bad-input' if it is no valid priority */
export const checkPriority = (priority: number): void => checkWhole('A priority', priority, -priorityMax, priorityMax);

function checkNames(given: object, known: object, kind: string): void {
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined && !Object.hasOwn(known, name)) throw badInput(`A job has no ${kind} "${name.slice(0, 40)}".`);
  }
}

function checkWhole(what: string, value: number | undefined, min: number, max: number): void {
  if (value === undefined || (Number.isSafeInteger(value) && value >= min && value <= max)) return;
  const [low, high] = [min, max].map((bound) => bound.toLocaleString('en'));
  throw badInput(`${what} is a whole number from ${low} to ${high}, not ${String(value).slice(0, 40)}.`);
}
