// The relay on the real server, with clients that follow no rules.
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import {
  decodeRelayFrame,
  encodeRelayFrame,
  type RelayFrame,
} from '../../web/protocol/signaling/relay.ts';
import { GuardedSocket } from '../http/guarded-socket.ts';
import { defaultServerLimits, type ServerLimits } from '../limits.ts';
import { ServerMetrics } from '../metrics.ts';
import type { ServerOptions } from '../server.ts';
import { join, testPeer, until, type JoinOverrides } from '../testing/client.ts';
import { MemoryBroker } from '../testing/memory-broker.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';
import { Relay, type RelaySocket } from './relay.ts';

const running: ServerUnderTest[] = [];
afterEach(() => Promise.all(running.splice(0).map((server) => server.close())));

const link = '0123456789abcdef';
const chunk = new Uint8Array(128 * 1024);
const mib = 2 ** 20;
const unlimited = { burst: Infinity, perSecond: 1 };
const noRates = { relayPeerByteRate: unlimited, relayAddressByteRate: unlimited };

async function serve(limits: Partial<ServerLimits> = {}, options: Partial<ServerOptions> = {}) {
  const server = await serverUnderTest(limits, options);
  running.push(server);
  return server;
}

async function tab(server: ServerUnderTest, changes: JoinOverrides = {}, keys = testPeer()) {
  const { client } = await join(server.wsUrl, keys, changes);
  const frames: Required<RelayFrame>[] = [];
  client.socket.on('message', (bytes: Buffer, isBinary) => {
    if (isBinary) frames.push(decodeRelayFrame(new Uint8Array(bytes))!);
  });
  return {
    client,
    keys,
    peer: keys.peer,
    frames,
    send: (
      { peer }: Pick<RelayFrame, 'peer'>,
      payload?: Uint8Array,
      kind: RelayFrame['kind'] = 'data',
    ) => client.socket.send(encodeRelayFrame({ kind, peer, link, ...(payload && { payload }) })),
    async next() {
      await expect.poll(() => frames.length).toBeGreaterThan(0);
      return frames.shift()!;
    },
  };
}
type Tab = Awaited<ReturnType<typeof tab>>;

async function expectServed(from: Tab, to: Tab): Promise<void> {
  from.send(to, Uint8Array.of(7));
  expect(await to.next()).toEqual({
    kind: 'data',
    peer: from.peer,
    link,
    payload: Uint8Array.of(7),
  });
}

/** More than the operating system buffers on loopback. */
const flood = (from: Tab, to: Tab) => Array.from({ length: 256 }, () => from.send(to, chunk));

test('a frame reaches its recipient under the id that its sender has proved', async () => {
  const server = await serve();
  await expectServed(await tab(server), await tab(server));
  expect(await server.metric('lull_relay_bytes_total')).toBe(34);
});

test('absent peers and those of another network or version are all gone', async () => {
  const server = await serve();
  const ann = await tab(server);
  const others = [await tab(server, { network: 'private' }), await tab(server, { more: { v: 7 } })];
  for (const other of [testPeer(), ...others]) {
    ann.send(other);
    expect(await ann.next()).toMatchObject({ kind: 'gone', peer: other.peer });
  }
  expect(others.flatMap(({ frames }) => frames)).toEqual([]);
});

test('a sender learns that its partner has reconnected or left', async () => {
  const server = await serve();
  const [ann, ben] = [await tab(server), await tab(server)];
  await expectServed(ann, ben);
  const again = await tab(server, {}, ben.keys);
  expect(await ann.next()).toMatchObject({ kind: 'gone', peer: ben.peer });
  await expectServed(ann, again);
  again.client.terminate();
  expect(await ann.next()).toMatchObject({ kind: 'gone', peer: ben.peer });
});

test('a client that forges a notice or sends no frame is disconnected', async () => {
  const server = await serve();
  const [ann, ben, cyd] = [await tab(server), await tab(server), await tab(server)];
  ann.send(ben, undefined, 'quota');
  cyd.client.socket.send(Uint8Array.of(1, 2, 3));
  expect(await Promise.all([ann.client.closed, cyd.client.closed])).toEqual([1006, 1006]);
  expect(ben.frames).toEqual([]);
});

test('a flood fills only its own share of a slow reader’s queue', async () => {
  const server = await serve(noRates);
  const [ann, ben, cyd] = [await tab(server), await tab(server), await tab(server)];
  ben.client.socket.pause();
  flood(ann, ben);
  expect(await ann.next()).toMatchObject({ kind: 'overloaded', peer: ben.peer, link });
  expect(await server.metric('lull_relay_queued_bytes')).toBeLessThanOrEqual(4 * mib);
  // The directory's own frames must not count the relay's queue against the reader.
  const dan = await tab(server);
  await expectServed(cyd, dan);
  cyd.send(ben, Uint8Array.of(1));
  ben.client.socket.resume();
  await expect.poll(() => ben.frames.some(({ peer }) => peer === cyd.peer)).toBe(true);
  await expect.poll(() => server.metric('lull_relay_queued_bytes')).toBe(0);
  expect(ben.client.isClosed).toBe(false);
});

test('when all queues together are full, the slowest reader is disconnected', async () => {
  const server = await serve({ ...noRates, relayQueuedBytesMax: 2 * mib });
  const [ann, ben, cyd] = [await tab(server), await tab(server), await tab(server)];
  ben.client.socket.pause();
  flood(ann, ben);
  expect(await ann.next()).toMatchObject({ kind: 'gone', peer: ben.peer });
  await expect.poll(() => server.metric('lull_relay_queued_bytes')).toBe(0);
  await expectServed(ann, cyd);
  ben.client.terminate();
});

/** A relay whose sockets never drain. `remote` is connected to another server. */
function onFakeSockets(limits: Partial<ServerLimits>) {
  const seen = { nowMs: 0, dropped: [] as string[], pausedMs: 0 };
  const remote = testPeer().peer;
  const relay = new Relay({
    limits: { ...defaultServerLimits, ...limits },
    metrics: new ServerMetrics(),
    nowMs: () => seen.nowMs,
    report: () => undefined,
    locate: (peer) => ({ network: 'public', server: peer === remote ? 'other' : undefined }),
    cluster: { forwardRelayFrame: () => true },
  });
  /** A new peer sends `payloads`, by default to itself. */
  const send = (name: string, payloads: readonly Uint8Array[], to?: RelayFrame['peer']) => {
    const { peer } = testPeer();
    const socket: RelaySocket = {
      onBinary(receive) {
        for (const payload of payloads)
          receive(encodeRelayFrame({ kind: 'data', peer: to ?? peer, link, payload }));
      },
      sendBinary: () => undefined,
      pause: (ms) => void (seen.pausedMs = ms),
      terminate() {
        seen.dropped.push(name);
        relay.disconnect(peer);
      },
    };
    relay.connect(peer, socket, name);
  };
  return { seen, remote, send };
}

test('readers that never read cannot get another disconnected whose queue is longer', () => {
  const { seen, send } = onFakeSockets({ relayQueuedBytesMax: mib });
  for (let i = 0; i < 6; i++) send('stuck', [chunk]);
  seen.nowMs += 5_000;
  send('newcomer', [chunk, chunk, chunk]);
  expect(seen.dropped).toEqual(['stuck', 'stuck']);
});

test('a tiny frame to another server counts with its envelope', () => {
  const { seen, remote, send } = onFakeSockets({
    relayBrokerByteRate: { burst: 0, perSecond: 1_000 },
  });
  send('ann', [Uint8Array.of(1)], remote);
  expect(seen.pausedMs).toBeGreaterThan(200);
});

test('senders at one address share its rate', async () => {
  const server = await serve({ relayAddressByteRate: { burst: 1.5 * chunk.length, perSecond: 1 } });
  const [ann, ben, eve] = [await tab(server), await tab(server), await tab(server)];
  const pause = vi.spyOn(GuardedSocket.prototype, 'pause').mockReturnValue();
  onTestFinished(() => pause.mockRestore());
  for (const sender of [ann, eve]) {
    sender.send(ben, chunk);
    await ben.next();
    expect(pause.mock.calls.some(([ms]) => ms > 0)).toBe(sender === eve);
  }
});

test('a fast sender is slowed down, and loses nothing', async () => {
  const server = await serve({ relayPeerByteRate: { burst: 0, perSecond: 4 * mib } });
  const [ann, ben] = [await tab(server), await tab(server)];
  const startedAt = performance.now();
  for (let i = 0; i < 16; i++) ann.send(ben, chunk);
  await expect.poll(() => ben.frames.length, { interval: 10 }).toBe(16);
  expect(performance.now() - startedAt).toBeGreaterThan(350);
  expect(ann.frames).toEqual([]);
});

test('a sender that is short of quota loses nothing, and its closed links hold up nothing', async () => {
  const server = await serve({ relayBytesPerDayMax: 300_000 });
  const [ann, ben] = [await tab(server), await tab(server)];
  ann.send(ben, chunk);
  ann.send(ben, undefined, 'close');
  expect(await ben.next()).toMatchObject({ kind: 'close' });
  const payloads = [new Uint8Array(9_500).fill(1), Uint8Array.of(2)];
  for (const payload of payloads) ann.send(ben, payload);
  for (const payload of payloads) expect((await ben.next()).payload).toEqual(payload);
  expect(await server.metric('lull_relay_delayed_bytes_total')).toBeGreaterThan(
    chunk.length + 9_500,
  );
  expect(ann.frames).toEqual([]);
});

test('both ends and the operator learn of a frame that cannot wait for quota, and a close still passes', async () => {
  const server = await serve({ relayBytesPerDayMax: 100_000 });
  const [ann, ben] = [await tab(server), await tab(server)];
  ann.send(ben, chunk);
  expect(await ann.next()).toMatchObject({ kind: 'quota', peer: ben.peer, link });
  expect(await ben.next()).toMatchObject({ kind: 'quota', peer: ann.peer, link });
  ann.send(ben, undefined, 'close');
  expect(await ben.next()).toMatchObject({ kind: 'close', peer: ann.peer });
  expect(server.reports).toEqual([expect.stringContaining('RELAY_GIB_PER_DAY')]);
  expect(await server.metric('lull_relay_drops_total{reason="quota"}')).toBe(1);
});

test('frames and notices pass between servers, but not while the broker is down', async () => {
  const broker = new MemoryBroker();
  const servers = [
    await serve({}, { broker: broker.connect() }),
    await serve({}, { broker: broker.connect() }),
  ];
  const [ann, ben, cyd] = [await tab(servers[0]!), await tab(servers[1]!), await tab(servers[1]!)];
  for (const server of servers)
    await until(async () => (await server.metric('lull_peers')) === 3, 'all tabs');
  await expectServed(ann, ben);
  await expectServed(ben, ann);
  ben.client.terminate();
  expect(await ann.next()).toMatchObject({ kind: 'gone', peer: ben.peer });
  broker.goDown();
  ann.send(cyd);
  expect(await ann.next()).toMatchObject({ kind: 'gone', peer: cyd.peer });
});
