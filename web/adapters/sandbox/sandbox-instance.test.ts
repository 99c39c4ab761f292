import { beforeEach, expect, test } from 'vitest';
import type { FrameToHost, HostToFrame } from '../../kernel/protocol/sandbox/frame-messages.ts';
import type { SandboxEvent } from '../../kernel/protocol/sandbox/sandbox-types.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { createInstance, pauseMsMax } from './sandbox-instance.ts';
import { SharedProcess } from './shared-process.ts';

let clock: VirtualClock;
let process: SharedProcess;

beforeEach(() => {
  clock = new VirtualClock();
  process = new SharedProcess(clock);
});

/** A running sandbox, whose relay responds after 10 ms. */
function running({ isPausable = true, stops = true } = {}) {
  const relay = { responds: true };
  const deaths: SandboxEvent[] = [];
  const port = new EventTarget() as MessagePort;
  const emit = (data: FrameToHost) => port.dispatchEvent(new MessageEvent('message', { data }));
  port.postMessage = (message: HostToFrame) =>
    void clock.after(10, () => {
      if (message.t === 'pause' && stops) emit({ t: 'paused', memoryBytes: 7 });
      if (message.t === 'ping' && relay.responds) emit({ t: 'pong', n: message.n, stalledMs: 0 });
    });
  const job = {
    runtime: 'js',
    code: '',
    args: new Uint8Array(),
    seed: '',
    epochMs: 0,
    itemMs: 1_000,
    resultItemBytesMax: 1,
  } as const;
  const instance = createInstance(
    { port, process, remove: (mayBeRunning) => process.leave(port, mayBeRunning) },
    { job, engine: undefined, modules: [], codeCache: undefined },
    clock,
    { event: (event) => void (event.type === 'dead' && deaths.push(event)) },
  );
  emit({ t: 'event', event: { type: 'ready' } });
  instance.run({ first: 0, end: 1, offset: 0, inputs: { kind: 'range' }, careful: true });
  if (isPausable) emit({ t: 'pausable' });
  return { ...instance, relay, deaths };
}

test('code that cannot pause is killed at once', async () => {
  const paused = running({ isPausable: false }).pause();
  expect(process.size).toBe(0);
  expect(await paused).toBeUndefined();
});

test('code that misses the deadline is killed, along with its paused neighbours', async () => {
  const [honest, late] = [running(), running({ stops: false })];
  const outcomes = Promise.all([honest.pause(), late.pause()]);
  await clock.advance(pauseMsMax);
  expect(process.size).toBe(0);
  expect(await outcomes).toMatchObject([{ memoryBytes: 7 }, undefined]);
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
