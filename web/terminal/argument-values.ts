// Reads single arguments of the command line.
import { parseJson } from '../kernel/lib/exact-json.ts';

/** The arguments make no sense; the message is one sentence. */
export class UsageError extends Error {}

export function siteOf(text: string): string {
  try {
    const url = new URL(text);
    // An invite link says in its fragment which private network is meant.
    if (url.protocol === 'http:' || url.protocol === 'https:') return url.origin + (url.hash === '' ? '' : `/${url.hash}`);
  } catch {
    // Said below.
  }
  throw new UsageError(`"${text}" is no address of a site.`);
}

export function jsonOf(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    throw new UsageError(`--args is JSON, as in '{"by":2}', not "${text}".`);
  }
}

export function validJson(text: string): string {
  jsonOf(text);
  return text;
}

export function wholeOf(name: string, text: string, min: number, max = Infinity): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < min || value > max || text.trim() === '')
    throw new UsageError(`${name} is a whole number${max < Infinity ? ` from ${min} to ${max}` : ''}, not "${text}".`);
  return value;
}
