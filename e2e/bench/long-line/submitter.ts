// A submitter at the near end, as a program. It prints the seconds of one call, and of jobs with
// argv[2] bytes of input and of results.
import { deepStrictEqual } from 'node:assert';
import { randomBytes } from 'node:crypto';
import type * as Sdk from '../../../web/client/node/index.ts';
import { median } from '../statistics.ts';

const itemBytes = 2 ** 18;
const indexes = [...Array(Number(process.argv[2]) / itemBytes).keys()];
const built = new URL('../../../dist/terminal/index.js', import.meta.url);
const net = await ((await import(built.href)) as typeof Sdk).connect();

async function secondsOf(work: () => Promise<unknown>, expected: unknown): Promise<number> {
  const began = performance.now();
  const value = await work();
  const seconds = (performance.now() - began) / 1_000;
  deepStrictEqual(value, expected);
  return seconds;
}

const square = net.wrap((n: number) => n * n);
const calls: number[] = [];
for (let n = 0; n < 15; n++) calls.push(await secondsOf(() => square(n), n * n));
await square.close();

const items = indexes.map(() => new Uint8Array(randomBytes(itemBytes)));
const sum = (bytes: Uint8Array) => bytes.reduce((a, b) => a + b, 0);
const input = await secondsOf(() => net.map(sum, items).values(), items.map(sum));

const noise = (seed: number) =>
  new Uint8Array(2 ** 18).map(() => (seed = (Math.imul(seed, 1664525) + 1013904223) | 0) >>> 24);
const results = await secondsOf(() => net.map(noise, indexes).values(), indexes.map(noise));

await net.close();
console.log(JSON.stringify({ call: median(calls), input, results }));
