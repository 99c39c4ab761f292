// Runs a reduce step in a Worker of the embedding page: it is that page's own code, and must not
// block its thread.
import { itemRandom } from '../../../../worker/item/random.ts';
import { seedGlobals } from '../../../../worker/item/seeded-globals.ts';
import { pinLocaleAndTimeZone } from '../../../data/values/pin-locale.ts';
import { zoneOffsets } from '../../../data/values/zone-offsets.ts';
import type { ReduceSemantics } from '../../api/job-methods.ts';
import { badInput, LullError } from '../errors.ts';
import type { Job } from '../../api/types.ts';

/** The same limit as on the site itself. */
const reduceMsMax = 10 * 60_000;
const blockedMessage =
  "This page's policy blocks the blob: Worker of the reduce step. Use reduce(fn, initial).";

export type ReduceResponse = { ok: true; value: unknown } | { ok: false; message: string };

export const reduceWorkerScript = `onmessage = async ({ data: { code, values, args, semantics } }) => {
  try {
    (${pinLocaleAndTimeZone.toString()})(globalThis, ${zoneOffsets.toString()})(semantics);
    const { seed, seeded, secretSeed } = semantics;
    const itemRandom = ${itemRandom.toString()};
    const stream = (index, name) => (seeded ? itemRandom(seed, index, undefined, name) : Math.random);
    let random = stream(-1, 'globals');
    if (seeded) (${seedGlobals.toString()})(globalThis, () => random(), secretSeed && ((key) => itemRandom(secretSeed, key)));
    const { default: reduce, lullWithoutTask } = await import(code);
    random = stream(0, 'globals');
    if (typeof reduce !== 'function') throw new Error('it must have \`export default (values, task) => ...\`');
    const task = { index: 0, args, log: console.log, random: stream(0) };
    postMessage({ ok: true, value: await (lullWithoutTask ? reduce(values) : reduce(values, task)) });
  } catch (error) {
    postMessage({ ok: false, message: error instanceof Error ? error.name + ': ' + error.message : String(error) });
  }
};`;

const urlOf = (script: string) =>
  URL.createObjectURL(new Blob([script], { type: 'text/javascript' }));

/**
 * @throws LullError 'bad-input' if the step fails, 'refused' if the page may not start a Worker,
 * 'too-late' after ten minutes
 */
export async function runReduce(
  { args }: Pick<Job, 'args'>,
  code: string,
  values: readonly unknown[],
  semantics: ReduceSemantics,
): Promise<unknown> {
  const urls = [urlOf(reduceWorkerScript), urlOf(code)] as const;
  let running: Worker | undefined;
  try {
    return await reducedValue((respond, reject) => {
      const refused = () => reject(new LullError('refused', blockedMessage));
      try {
        running = new Worker(urls[0], { type: 'module', name: 'lull-reduce' });
      } catch {
        return refused();
      }
      running.onerror = refused;
      running.onmessageerror = () => reject(badInput('The reduced value cannot be cloned.'));
      running.onmessage = ({ data }: MessageEvent<ReduceResponse>) => respond(data);
      running.postMessage({ code: urls[1], values, args, semantics });
    });
  } finally {
    running?.terminate();
    for (const url of urls) URL.revokeObjectURL(url);
  }
}

/** Waits for the response of the worker that `start` runs the script in, in a page or in Node. */
export function reducedValue(
  start: (respond: (response: ReduceResponse) => void, reject: (error: unknown) => void) => void,
): Promise<unknown> {
  let timer: ReturnType<typeof setTimeout>;
  return new Promise((resolve, reject) => {
    const late = new LullError('too-late', 'The reduce step took longer than ten minutes.');
    timer = setTimeout(() => reject(late), reduceMsMax);
    const fail = (message: string) => reject(badInput(`The reduce step failed: ${message}`));
    start((response) => (response.ok ? resolve(response.value) : fail(response.message)), reject);
  }).finally(() => clearTimeout(timer));
}
