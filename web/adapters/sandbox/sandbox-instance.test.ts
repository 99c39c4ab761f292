import { beforeEach, expect, test } from 'vitest';
import { killedWorkerMsMax } from '../../protocol/limits.ts';
import type { HostToFrame } from '../../protocol/sandbox/frame-messages.ts';
import { newerCodeRequest } from '../../protocol/sandbox/code-cache.ts';
import type { SandboxEvent, SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { loadTimeLimitMs } from './load-time-limit.ts';
import {
  createInstance,
  gracefulPauseMsMax,
  pauseMsMax,
  rewindMsMax,
  stopMsMax,
} from './sandbox-instance.ts';
import { SharedCodeCache } from './shared-code-cache.ts';
import { SharedProcess } from './shared-process.ts';

let clock: VirtualClock;
let process: SharedProcess;

const job = {
  runtime: 'js',
  code: '',
  args: new Uint8Array(),
  seed: '',
  epochMs: 0,
  itemMs: 1_000,
  resultItemBytesMax: 1,
} as const;

beforeEach(() => {
  clock = new VirtualClock();
  process = new SharedProcess(clock, killedWorkerMsMax);
});

/** A running sandbox, whose relay responds after 10 ms. */
function running({ isPausable = true, stops = true } = {}, loaded: SandboxJob = job) {
  const relay = { responds: true, isClean: true, delayMs: 10 };
  const deaths: SandboxEvent[] = [];
  const port = new EventTarget() as MessagePort;
  const emit = (data: object) => port.dispatchEvent(new MessageEvent('message', { data }));
  port.postMessage = (message: HostToFrame) =>
    void clock.after(relay.delayMs, () => {
      if (message.t === 'throttle' && stops) emit({ t: 'suspended' });
      if (message.t === 'pause' && stops) emit({ t: 'paused' });
      if (message.t === 'rewind' && relay.responds) emit({ t: 'rewound', isClean: relay.isClean });
      if (message.t === 'ping' && relay.responds) emit({ t: 'pong', n: message.n, stalledMs: 0 });
    });
  const instance = createInstance(
    { port, process, remove: (mayBeRunning) => process.leave(port, mayBeRunning) },
    { job: loaded, engine: undefined, modules: [], codeCache: undefined },
    clock,
    { event: (event) => void (event.type === 'dead' && deaths.push(event)) },
  );
  emit({ t: 'event', event: { type: 'ready' } });
  instance.run({ first: 0, end: 1, offset: 0, inputs: { kind: 'range' }, careful: true });
  if (isPausable) emit({ t: 'pausable' });
  const finish = () => {
    const [bytes, ends, tookMs] = [new Uint8Array(), new Uint32Array(1), new Float32Array(1)];
    const results = { first: 0, bytes, ends, tookMs, errors: [] };
    emit({ t: 'event', event: { type: 'results', results }, lines: [] });
    emit({ t: 'event', event: { type: 'finished' } });
  };
  return { ...instance, relay, deaths, emit, finish };
}

test('code that cannot pause is killed at once', async () => {
  const paused = running({ isPausable: false }).pause();
  expect(process.size).toBe(0);
  expect(await paused).toBe(false);
});

test('code that misses the deadline is killed, along with its paused neighbours', async () => {
  const [honest, late] = [running(), running({ stops: false })];
  const outcomes = Promise.all([honest.pause(), late.pause()]);
  await clock.advance(pauseMsMax);
  expect(process.size).toBe(0);
  expect(await outcomes).toEqual([true, false]);
  expect([honest.deaths, late.deaths]).toMatchObject([[{ index: null }], []]);
});

test.each([
  { stops: true, afterMs: 0, frames: 1 },
  { stops: false, afterMs: 0, frames: 0 },
  { stops: false, afterMs: 1_000, frames: 0 },
  { stops: false, afterMs: 3_000, frames: 1 },
])(
  'a pause $afterMs ms after a neighbour is killed (it stops: $stops) leaves $frames frames',
  async ({ stops, afterMs, frames }) => {
    const kept = running();
    running({ isPausable: false, stops }).kill();
    await clock.advance(afterMs);
    void kept.pause();
    await clock.advance(pauseMsMax);
    expect(process.size).toBe(frames);
  },
);

test.each([
  { responds: true, isClean: true, frames: 1 },
  { responds: true, isClean: false, frames: 0 },
  { responds: false, isClean: true, frames: 0 },
])('only a clean rewind in time leaves a frame: %o', async ({ frames, ...relay }) => {
  const sandbox = running();
  sandbox.finish();
  Object.assign(sandbox.relay, relay);
  const load = sandbox.rewind!();
  await clock.advance(rewindMsMax);
  expect([(await load) !== undefined, process.size]).toEqual([frames === 1, frames]);
  expect(sandbox.deaths).toEqual([]);
});

test('in a browser without runaways, a killed neighbour takes no paused sandbox with it', async () => {
  process = new SharedProcess(clock, 0);
  const outcomes = Promise.all([running().pause(), running({ stops: false }).pause()]);
  await clock.advance(pauseMsMax);
  expect([await outcomes, process.size]).toEqual([[true, false], 1]);
});

test('during a grace, a runaway takes no paused sandbox with it until the user returns', async () => {
  process.allowGrace(true);
  void Promise.all([running().pause(), running({ stops: false }).pause()]);
  await clock.advance(pauseMsMax);
  expect(process.size).toBe(1);
  process.allowGrace(false);
  expect(process.size).toBe(0);
});

test.each([
  { delayMs: 1_000, returnsAfterMs: 3_000, isPaused: true, settledMs: 1_000 },
  { delayMs: 9_000, returnsAfterMs: 3_000, isPaused: false, settledMs: gracefulPauseMsMax },
  { delayMs: 1_000, returnsAfterMs: 500, isPaused: false, settledMs: 500 + pauseMsMax },
])('during a grace, throttled code gets longer to pause: %o', async (scenario) => {
  const sandbox = running();
  process.allowGrace(true);
  sandbox.throttle!(() => undefined);
  await clock.advance(10);
  sandbox.relay.delayMs = scenario.delayMs;
  clock.after(scenario.returnsAfterMs, () => process.allowGrace(false));
  const askedAt = clock.now();
  const outcome = sandbox
    .pause()
    .then((isPaused) => ({ isPaused, settledMs: clock.now() - askedAt }));
  await clock.advance(3_000);
  expect(scenario).toMatchObject(await outcome);
});

test.each([
  { stopsAfterMs: stopMsMax - 1, isSaved: true },
  { stopsAfterMs: stopMsMax + 1, isSaved: false },
])('a program gets time for its last save only if it stops in time: %o', async (scenario) => {
  const shared = [{ role: 'stoppable', path: 'a.wasm', bytes: 1 }] as const;
  const sandbox = running({}, { ...job, runtime: 'wasi', shared });
  const saving = sandbox.save(true, {});
  await clock.advance(scenario.stopsAfterMs);
  sandbox.emit({ t: 'still' });
  await clock.advance(4 * stopMsMax);
  sandbox.emit({ t: 'saved', index: 0, follows: false, state: new Blob(['state']) });
  expect((await saving) !== undefined).toBe(scenario.isSaved);
  expect(sandbox.deaths).toEqual([]);
});

test('killing all sandboxes waits for none', () => {
  for (const sandbox of [running(), running(), running()]) sandbox.kill();
  expect(process.size).toBe(0);
});

test('a paused sandbox lives as long as it responds, and its death blames no item', async () => {
  const sandbox = running();
  void sandbox.pause();
  await clock.advance(60_000);
  expect(sandbox.deaths).toEqual([]);
  sandbox.relay.responds = false;
  await clock.advance(4_000);
  expect(sandbox.deaths).toMatchObject([{ cause: 'unresponsive', index: null }]);
});

/** A sandbox that never finishes loading, and has asked for newer entries of `cache`. */
function loading(cache: SharedCodeCache) {
  const began = clock.now();
  const seen: string[] = [];
  const port = new EventTarget() as MessagePort;
  const emit = (data: object) => port.dispatchEvent(new MessageEvent('message', { data }));
  port.postMessage = (message: HostToFrame) => {
    if (message.t === 'answer') seen.push('answer');
    if (message.t === 'ping')
      clock.after(0, () => emit({ t: 'pong', n: message.n, stalledMs: clock.now() - began }));
  };
  const instance = createInstance(
    { port, process, remove: (mayBeRunning) => process.leave(port, mayBeRunning) },
    { job, engine: undefined, modules: [], codeCache: cache.open() },
    clock,
    { event: ({ type }) => void seen.push(type) },
  );
  emit(newerCodeRequest);
  return { ...instance, emit, seen };
}

test.each(['is killed', 'has loaded'])('no one waits for a sandbox that %s', async (end) => {
  const cache = new SharedCodeCache(clock, () => undefined);
  const [first, second] = [loading(cache), loading(cache)];
  await clock.advance(0);
  expect([first.seen, second.seen]).toEqual([['answer'], []]);
  if (end === 'is killed') first.kill();
  else first.emit({ t: 'event', event: { type: 'ready' } });
  await clock.advance(0);
  expect(second.seen).toEqual(['answer']);
});

test("waiting for another sandbox's code does not count against the load time limit", async () => {
  const cache = new SharedCodeCache(clock, () => undefined);
  const [first, second] = [loading(cache), loading(cache)];
  const limitMs = loadTimeLimitMs(job, false);
  await clock.advance(2 * limitMs - 100);
  expect(first.seen).toEqual(['answer', 'failed']);
  expect(second.seen).toEqual(['answer']);
  await clock.advance(1_000);
  expect(second.seen).toEqual(['answer', 'failed']);
});
