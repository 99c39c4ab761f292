import { expect, it } from 'vitest';
import { estimateBytes } from '../../lib/encoding/estimate-bytes.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import type { Result } from '../api/types.ts';
import { portVersion } from '../sdk/remote/port-protocol.ts';
import { waitForEmbedder } from './handshake.ts';
import { argsOf, parseFrame } from './request-schemas.ts';
import { ResultStream } from './result-stream.ts';
import { storagePartitionOf } from './storage-partition.ts';

it('each embedding origin and each imported identity has its own storage partition', () => {
  const names = [
    storagePartitionOf('https://a.example', null, null),
    storagePartitionOf('https://a.example:8443', null, null),
    storagePartitionOf('http://a.example', null, null),
    storagePartitionOf('https://a.example', 'ab'.repeat(32), null),
    storagePartitionOf('https://a.example', null, 'ab'.repeat(32)),
    storagePartitionOf('https://a.example', 'ab'.repeat(32), 'ab'.repeat(32)),
  ].map(({ store }) => store);
  expect(new Set(names).size).toBe(names.length);
  expect(names).not.toContain('lull');
});

it('nothing is stored for an opaque origin, nor the secret of an imported identity', () => {
  expect(storagePartitionOf('null', null, null)).toEqual({ store: null, identity: null });
  expect(storagePartitionOf('https://a.example', 'ab'.repeat(32), null).identity).toBeNull();
});

it.each([
  undefined,
  null,
  'call',
  [],
  { t: 'donate', on: true },
  { t: 'call', id: 1, method: 'donate', job: null, args: [] },
  { t: 'call', id: 1, method: 'constructor', job: null, args: [] },
  { t: 'call', id: -1, method: 'find', job: null, args: [] },
  { t: 'call', id: 1, method: 'find', job: null, args: [1, 2, 3, 4] },
  { t: 'open', id: 1, job: '../x', order: 'input', encoded: false, partial: false },
  { t: 'pull', id: 1, max: 1e9 },
  { t: 'ping', n: 1, more: 1 },
])('rejects the frame %j', (data) => {
  expect(parseFrame(data)).toBeUndefined();
});

it('validates each argument, and reports which is wrong', () => {
  expect(argsOf('page', [0, 10])).toEqual([0, 10]);
  expect(() => argsOf('page', [0, 1e9])).toThrow('At most 2000 items');
  expect(() => argsOf('values', [1, 'text', true])).toThrow('values: ');
});

async function* resultsOf(count: number, value: unknown): AsyncGenerator<Result, void> {
  for (let index = 0; index < count; index++) yield { index, value, by: ['x'], tookMs: 1 };
}

it('batches results up to the requested count and a byte limit', async () => {
  const clock = new VirtualClock();
  const small = new ResultStream(resultsOf(10, 1), clock);
  expect((await clock.finish(small.pull(4))).results.map(({ index }) => index)).toEqual([
    0, 1, 2, 3,
  ]);
  expect(await clock.finish(small.pull(400))).toMatchObject({ over: true, results: { length: 6 } });
  const large = new ResultStream(resultsOf(5, new Uint8Array(600_000)), clock);
  expect((await clock.finish(large.pull(100))).results).toHaveLength(2);
  await clock.finish(large.close());
});

it('a late result does not delay the batch, and comes with the next pull', async () => {
  const clock = new VirtualClock();
  async function* slow(): AsyncGenerator<Result, void> {
    yield* resultsOf(1, 1);
    await new Promise<void>((resolve) => clock.after(1_000, resolve));
    yield { index: 1, value: 2, by: [], tookMs: 0 };
  }
  const stream = new ResultStream(slow(), clock);
  expect(await clock.finish(stream.pull(10))).toMatchObject({
    over: false,
    results: [{ index: 0 }],
  });
  expect(await clock.finish(stream.pull(10))).toMatchObject({
    over: true,
    results: [{ index: 1 }],
  });
});

it('estimates the size of any value up to a bound', () => {
  expect(estimateBytes('x'.repeat(100), 1e6)).toBeGreaterThanOrEqual(100);
  expect(
    estimateBytes({ a: [new Uint8Array(500), new Map([['k', 'v']])] }, 1e6),
  ).toBeGreaterThanOrEqual(500);
  expect(estimateBytes(Array(1e7).fill(0), 1_000)).toBe(1_000);
});

it('accepts one handshake, only from the parent frame, with the origin that the browser reports', async () => {
  const listeners: ((event: object) => void)[] = [];
  const told: unknown[] = [];
  const parent = { postMessage: (message: unknown) => told.push(message) };
  const frame = {
    parent,
    addEventListener: (_: string, listener: (event: object) => void) => listeners.push(listener),
    removeEventListener: () => listeners.splice(0),
  };
  const opened = waitForEmbedder(frame as unknown as Window);
  expect(told).toEqual([{ lull: 'up', version: portVersion }]);
  const event = {
    source: parent,
    origin: 'https://a.example',
    ports: ['port'],
    data: { lull: 'open', version: portVersion, identity: null, network: null },
  };
  for (const wrong of [
    { source: {} },
    { ports: [] },
    { data: null },
    { data: { ...event.data, version: portVersion + 1 } },
    { data: { ...event.data, identity: 'x' } },
    { data: { ...event.data, progressOf: 'x' } },
  ])
    listeners[0]!({ ...event, ...wrong, origin: 'https://evil.example' });
  listeners[0]!(event);
  expect(await opened).toEqual({
    origin: 'https://a.example',
    port: 'port',
    identity: null,
    network: null,
    progressOf: null,
  });
  expect(listeners).toEqual([]);
});
