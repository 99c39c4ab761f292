// Lists a Worker's globals and compares them with known-globals.ts, so that a new browser API is
// reviewed before untrusted code can use it.
import { expect } from '@playwright/test';
import { heldFiles } from '../../worker/sandbox/in-memory-blobs.ts';
import { allowedGlobals } from '../../web/data/values/allowed-globals.ts';
import { runInJob, unscrubbedPage, type RangePage } from './attempt.ts';
import { knownGlobals } from './known-globals.ts';

/**
 * Runs as a job. Lists the names in the global scope and its prototypes, and the members of
 * retained non-ECMAScript globals as `Owner.name`.
 */
const listGlobals = `export default () => {
  const names = new Set();
  for (let o = globalThis; o && o !== Object.prototype; o = Object.getPrototypeOf(o)) for (const key of Reflect.ownKeys(o)) names.add(String(key));
  const inside = ['WebAssembly', 'TextEncoder', 'TextDecoder', 'AbortController', 'AbortSignal', 'Event', 'EventTarget', 'DOMException', 'URL', 'URLSearchParams', 'Performance', 'Crypto'];
  for (const owner of inside) {
    const value = globalThis[owner];
    if (value === undefined) continue;
    for (const key of Reflect.ownKeys(value)) if (typeof key === 'string') names.add(owner + '.' + key);
    for (const key of Reflect.ownKeys(value.prototype ?? {})) if (typeof key === 'string') names.add(owner + '#' + key);
  }
  return [...names].sort();
};`;

/** Present in every scope: EventTarget's methods, and inert constants that cannot be deleted. */
const harmless = new Set(
  'addEventListener removeEventListener dispatchEvent when constructor PERSISTENT TEMPORARY'.split(
    ' ',
  ),
);

/** Checks that the scope has no unknown globals, and only allowed ones after the scrub. */
export async function expectKnownGlobals(page: RangePage): Promise<void> {
  const namesIn = async (frame: string | undefined): Promise<string[]> => {
    const report = await runInJob(page, listGlobals, frame === undefined ? {} : { page: frame });
    expect(report.ended).toBe('finished');
    return (report.first as string[]).filter((name) => !name.startsWith('Symbol('));
  };
  const isNew = (name: string) => !knownGlobals.has(name);
  expect(
    (await namesIn(unscrubbedPage)).filter(isNew),
    'new in this browser: look at each before it is known',
  ).toEqual([]);
  const left = await namesIn(undefined);
  expect(left.length).toBeGreaterThan(80);
  expect(left.filter(isNew)).toEqual([]);
  const global = left.filter((name) => !/[.#]/.test(name));
  expect(
    // There, Blob and File are Lull's replacements; the browser's are removed.
    global.filter(
      (name) => !allowedGlobals.has(name) && !harmless.has(name) && !(name in heldFiles),
    ),
    'left by the scrub',
  ).toEqual([]);
}
