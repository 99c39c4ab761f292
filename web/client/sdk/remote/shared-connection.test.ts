import { expect, test } from 'vitest';
import type { ConnectOptions } from '../../api/connection-types.ts';
import { runReduce } from './reduce-worker.ts';
import { createPortConnection } from './remote-net.ts';
import { SharedConnections } from './shared-connection.ts';

/** A page whose frames come up when the test says so. */
function page() {
  const connections = new SharedConnections();
  const frames: { isOpen: boolean; comeUp(): void }[] = [];
  const open = (evict: () => void) => {
    const { port1, port2 } = new MessageChannel();
    const comeUp = () => port2.postMessage({ t: 'up', kept: true, state: {} });
    const frame = { isOpen: true, comeUp };
    frames.push(frame);
    const onEnd = () => {
      frame.isOpen = false;
      evict();
    };
    const connection = createPortConnection(port1, 'https://site', { onEnd, runReduce });
    return { connection, describeTimeout: () => 'Too slow.' };
  };
  const connect = (options: ConnectOptions = {}) => connections.acquire('site', options, open);
  return { frames, connect };
}

test("a connection outlasts a close while a caller waits for it, and another user's disposal", async () => {
  const { frames, connect } = page();
  const closedAtOnce = connect().then((net) => net.close());
  const connecting = connect();
  frames[0]!.comeUp();
  await closedAtOnce;
  const net = await connecting;
  await (await connect())[Symbol.asyncDispose]();
  expect(frames.map(({ isOpen }) => isOpen)).toEqual([true]);
  net.close();
  expect(frames[0]!.isOpen).toBe(false);
});

test('a page that has connected twice closes once', async () => {
  const { frames, connect } = page();
  const connecting = Promise.all([connect(), connect()]);
  frames[0]!.comeUp();
  await connecting;
  (await connect()).close();
  expect(frames[0]!.isOpen).toBe(false);
});

test("one user's signal or timeout ends only its own attempt", async () => {
  const { frames, connect } = page();
  const abort = new AbortController();
  const [aborted, impatient, patient] = [
    connect({ signal: abort.signal }),
    connect({ timeoutMs: 1 }),
    connect(),
  ];
  abort.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'aborted' });
  await expect(impatient).rejects.toThrow('Too slow.');
  frames[0]!.comeUp();
  (await patient).close();
  expect(frames.map(({ isOpen }) => isOpen)).toEqual([false]);
});

test('an attempt that everybody has given up is ended, and the next starts anew', async () => {
  const { frames, connect } = page();
  await expect(connect({ timeoutMs: 1 })).rejects.toThrow('Too slow.');
  const connecting = connect();
  frames[1]!.comeUp();
  expect(frames.map(({ isOpen }) => isOpen)).toEqual([false, true]);
  (await connecting).close();
});
