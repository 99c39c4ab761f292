// Shows the items of a Python pool's job as the script made them: `analyse(7)`, and its value.
import {
  callsOf,
  splitEffects,
  withoutBookkeeping,
  type PythonCall,
} from '../values/python/calls.ts';
import { formatInline } from './format.ts';

/** Undefined for an item that is not a call. A chunk lists its calls, as far as `max` allows. */
export function describeCall(item: unknown, max = 400): string | undefined {
  const calls = callsOf(item)?.slice(0, max);
  return calls && formatInline(calls.map((call) => spell(call, max)).join(', '), max);
}

/** What the function returned, without its printed output and files. */
export function returnedValue(item: unknown, result: unknown): unknown {
  const [value] = splitEffects(result);
  // A chunk returns a list, even if it has only one call.
  const isChunkOfOne = callsOf(item)?.length === 1 && (item as unknown[])[2] === null;
  return isChunkOfOne && Array.isArray(value) && value.length === 1 ? value[0] : value;
}

/** The result with that value, if its item is a call. Others keep their files. */
export function withReturnedValue<R extends object>(item: unknown, result: R): R {
  if (!('value' in result)) return result;
  const value = callsOf(item)
    ? returnedValue(item, result.value)
    : withoutBookkeeping(result.value);
  return value === result.value ? result : { ...result, value };
}

function spell({ name, args, keywords }: PythonCall, max: number): string {
  const shownArguments = [
    ...args.slice(0, max).map(literal),
    ...keywords.slice(0, max).map(([key, value]) => `${formatInline(key)}=${literal(value)}`),
  ];
  return `${name}(${shownArguments.join(', ')})`;
}

function literal(value: unknown): string {
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'string' ? JSON.stringify(value.slice(0, 200)) : formatInline(value);
}
