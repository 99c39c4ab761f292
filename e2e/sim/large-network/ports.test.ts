// Runs the port contract suites, and further tests, against the ports of the large-scale
// simulation.
import { expect, test } from 'vitest';
import { peerId } from '../../../web/lib/ids.ts';
import type { Frame } from '../../../web/protocol/transport/frame.ts';
import { clockContract } from '../../../web/kernel/testing/clock-contract.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { onClock, transportContract } from '../../../web/kernel/testing/transport-contract.ts';
import { vitestSuite } from '../../../web/kernel/testing/vitest-suite.ts';
import { ObjectBinding } from './network/object-binding.ts';
import { ScaleNetwork } from './network/network.ts';
import { TrafficMeter } from './network/traffic-meter.ts';
import { WheelClock } from './wheel-clock.ts';
import { TabClock } from '../../../web/kernel/testing/tab-clock.ts';
import { MemoryNetwork } from '../../../web/kernel/testing/memory-transport.ts';

const peer = (digit: string) => peerId(`${digit.repeat(32)}-${'0'.repeat(16)}`);
const wire = { delayMs: 5, jitterMs: 10, lossShare: 0, retransmitMs: 200, noticeMs: 4_000 };

clockContract(vitestSuite(), () => {
  const clock = new WheelClock();
  return {
    clock,
    until: (condition, ms, what) => clock.until(condition, ms, what),
    dispose: () => undefined,
  };
});

transportContract(vitestSuite('two threads'), () => {
  const { clock, networks } = twoThreads();
  return onClock(networks[0].transport(), networks[1].transport(), clock);
});

/** Two threads that exchange messages every 5 ms, as in a run with two threads. */
function twoThreads() {
  const clock = new WheelClock();
  const thread = (index: number) => {
    const traffic = new TrafficMeter();
    const frames = new ObjectBinding(traffic, false);
    const network = new ScaleNetwork(clock, seededRandom(`thread ${index}`), traffic, {
      ...wire,
      frames,
      thread: index,
      threads: 2,
    });
    return { frames, network };
  };
  const [one, two] = [thread(0), thread(1)];
  clock.setBarrier(wire.delayMs, () => {
    const [toTwo, toOne] = [one.network.takeCrossings(1), two.network.takeCrossings(0)];
    two.network.receiveCrossings(0, toTwo);
    one.network.receiveCrossings(1, toOne);
  });
  return {
    clock,
    networks: [one.network, two.network] as const,
    frames: [one.frames, two.frames] as const,
  };
}

test('frames cross between two threads in the order sent', async () => {
  const { clock, networks, frames } = twoThreads();
  const [near, far] = [networks[0].transport(), networks[1].transport()];
  const received: unknown[] = [];
  await far.start(peer('b'), (link) => {
    link.control.onMessage((message) =>
      received.push(frames[1].decode(message.subarray(1)) ?? message.length),
    );
    link.onClose(() => received.push('closed'));
  });
  await near.start(peer('a'), () => undefined);
  await clock.advance(10);
  const dialled = await clock.finish(near.dial(peer('b')));
  if (!dialled.ok) throw new Error(dialled.fault.message);
  const { control } = dialled.value;
  const frame: Frame = { t: 'neighbours', peers: [peer('a')], gone: [] };
  control.send(Uint8Array.of(0, ...frames[0].put(frame)));
  control.send(new Uint8Array(9));
  control.send(Uint8Array.of(0, ...frames[0].put({ ...frame, gone: [peer('c')] })));
  dialled.value.close();
  await clock.advance(100);
  expect(received).toEqual([frame, 9, { ...frame, gone: [peer('c')] }, 'closed']);
});

test('a crash or a long partition closes links on the other thread after a delay', async () => {
  const { clock, networks } = twoThreads();
  const ends: string[] = [];
  const transports = [
    networks[0].transport(),
    networks[1].transport(),
    networks[1].transport(),
  ] as const;
  for (const [at, transport] of transports.entries())
    await transport.start(peer('abc'[at]!), (link) =>
      link.onClose(() => ends.push(`to ${link.remote[0]}`)),
    );
  await clock.advance(10);
  for (const other of ['b', 'c']) {
    const dialled = await clock.finish(transports[0].dial(peer(other)));
    if (!dialled.ok) throw new Error(dialled.fault.message);
    const { onClose } = dialled.value;
    onClose.call(dialled.value, () => ends.push(`from a to ${other}`));
  }
  networks[1].crash(peer('b'));
  await clock.advance(wire.noticeMs - 10);
  expect(ends).toEqual([]);
  await clock.advance(20);
  expect(ends).toEqual(['from a to b']);
  for (const network of networks) network.partition((of) => (of === peer('c') ? 1 : 0));
  await clock.advance(wire.noticeMs + 10);
  expect(ends.toSorted()).toEqual(['from a to b', 'from a to c', 'to a']);
});

test('distant timers fire on time, and those of a dead process never fire', async () => {
  const clock = new WheelClock();
  const life = new TabClock(clock, { originMs: 500 });
  const ran: string[] = [];
  for (const ms of [30_000, 9_000, 8_192, 100]) clock.after(ms, () => ran.push(String(ms)));
  for (const ms of [50, 20_000]) life.after(ms, () => ran.push(`of the process ${ms}`));
  await clock.advance(100);
  life.die();
  await clock.advance(30_000);
  expect(ran).toEqual(['of the process 50', '100', '8192', '9000', '30000']);
});

test('simultaneous timers fire in creation order despite cancellations, after the barrier callback', async () => {
  const clock = new WheelClock();
  const ran: string[] = [];
  const cancels = Array.from({ length: 8 }, (_, n) =>
    clock.after(4_000, () => ran.push(String(n))),
  );
  for (const n of [0, 3, 7]) cancels[n]!();
  clock.after(2_000, () => clock.setBarrier(2_000, () => ran.push('pause')));
  await clock.advance(4_000);
  expect(ran).toEqual(['pause', '1', '2', '4', '5', '6']);
});

test('messages sent during a partition arrive in order when it heals; a long partition closes the link on both sides', async () => {
  const clock = new WheelClock();
  const network = new MemoryNetwork(clock, seededRandom('cut'), wire);
  const [near, far] = [network.transport(), network.transport()];
  const received: number[] = [];
  const ends: string[] = [];
  await far.start(peer('b'), (link) => {
    link.control.onMessage((message) => received.push(message[0]!));
    link.onClose(() => ends.push('far'));
  });
  await near.start(peer('a'), () => undefined);
  const dialled = await clock.finish(near.dial(peer('b')));
  if (!dialled.ok) throw new Error(dialled.fault.message);
  const { control, onClose } = dialled.value;
  onClose.call(dialled.value, () => ends.push('near'));
  const halves = (of: string) => (of === peer('a') ? 0 : 1);
  network.partition(halves);
  for (const n of [1, 2, 3]) control.send(Uint8Array.of(n, 0));
  await clock.advance(2_000);
  expect(received).toEqual([]);
  network.partition(undefined);
  await clock.advance(50);
  expect(received).toEqual([1, 2, 3]);
  network.partition(halves);
  await clock.advance(wire.noticeMs + 10);
  expect(ends.toSorted()).toEqual(['far', 'near']);
});

test('a frame is delivered by reference, once, and frozen', () => {
  const traffic = new TrafficMeter();
  const binding = new ObjectBinding(traffic, true);
  const frame: Frame = { t: 'neighbours', peers: [peer('a')], gone: [] };
  const bytes = binding.encode(frame);
  expect(binding.decode(bytes)).toBe(frame);
  expect(Object.isFrozen(frame.peers)).toBe(true);
  expect(binding.decode(bytes)).toBeUndefined();
  expect(traffic.messages).toBe(1);
  expect(traffic.bytes).toBeGreaterThan(60);
});
