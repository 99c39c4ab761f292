// Relayed links through the real server, with real encryption. A hostile server is played by a
// filter in front of a tab.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { testPeer } from '../../../signaling/testing/client.ts';
import {
  serverUnderTest,
  type ServerUnderTest,
} from '../../../signaling/testing/server-under-test.ts';
import { groupId, makePeerId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { handshake } from '../../kernel/network/handshake.ts';
import type { DirectoryListener, Link, Transport } from '../../platform/ports.ts';
import {
  decodeRelayFrame,
  encodeRelayFrame,
  type RelayFrame,
} from '../../protocol/signaling/relay.ts';
import { MemoryNetwork } from '../../kernel/testing/memory-transport.ts';
import { testPlatform } from '../../kernel/testing/test-kernel.ts';
import {
  transportContract,
  type TransportUnderTest,
} from '../../kernel/testing/transport-contract.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { vitestSuite } from '../../kernel/testing/vitest-suite.ts';
import { browserRandom } from '../browser/browser-random.ts';
import { signerOfSeed, webDigest } from '../profile/web-crypto.ts';
import { peerDirectory, type DirectorySocket } from '../server/directory-client.ts';
import { fallbackTransport } from './fallback-transport.ts';
import { exchangeKeys } from './key-exchange.ts';
import { RelayConnection } from './relay-connection.ts';
import { RelayLink } from './relay-link.ts';
import { RelayTransport } from './relay-transport.ts';

const random = browserRandom();
/** Stands still, so that nothing times out on a busy machine. */
const clock = new VirtualClock();
const unlimited = { burst: Infinity, perSecond: 1 };
const ignore = () => undefined;

let server: ServerUnderTest;
beforeAll(async () => {
  server = await serverUnderTest({ relayPeerByteRate: unlimited, relayAddressByteRate: unlimited });
});
afterAll(() => server.close());

async function tab(at = server) {
  const signer = await signerOfSeed(random.bytes(32));
  const { identity } = signer;
  const peer = makePeerId(identity, random.bytes(8));
  const directory = peerDirectory({
    url: `${at.wsUrl}/directory`,
    clock,
    random,
    openSocket: (url) => new WebSocket(url) as unknown as DirectorySocket,
  });
  const inbound: Link[] = [];
  const hostile = { filter: (frame: Required<RelayFrame>): RelayFrame[] => [frame] };
  const holds: string[] = [];
  const transport = new RelayTransport({
    clock,
    random,
    whileLinked: () => (holds.push('taken'), () => void holds.push('released')),
    socket: {
      ...directory.binary,
      listen: ({ message, down }) =>
        directory.binary.listen({
          down,
          message: (bytes) =>
            hostile.filter(decodeRelayFrame(bytes)!).map(encodeRelayFrame).forEach(message),
        }),
    },
  });
  const join = { network: 'public', peer, identity, store: null, lastGroup: null };
  await new Promise((welcome: DirectoryListener['welcome']) =>
    directory.start(
      { ...join, prove: (challenge) => signer.sign(challenge) },
      { welcome, moved: ignore, around: ignore, joined: ignore, left: ignore, state: ignore },
    ),
  );
  onTestFinished(() => directory.stop());
  const { platform } = testPlatform({ name: peer, clock, signer, digest: webDigest });
  const self = { identity, peer, network: 'public', group: () => groupId('0'.repeat(32)) };
  return {
    peer,
    directory,
    transport,
    inbound,
    hostile,
    holds,
    start: () => transport.start(peer, (link) => inbound.push(link)),
    shake: (link: Link) =>
      handshake(link, platform, self, { bindings: ['msgpack'], store: null, admits: ignore }),
  };
}
type Tab = Awaited<ReturnType<typeof tab>>;

async function connect(from: Tab, to: Tab): Promise<[Link, Link]> {
  await Promise.all([from.start(), to.start()]);
  const link = unwrap(await from.transport.dial(to.peer));
  await expect.poll(() => to.inbound.length, { interval: 5 }).toBeGreaterThan(0);
  return [link, to.inbound.pop()!];
}

const closed = (link: Link) => new Promise<void>((resolve) => link.onClose(resolve));

{
  // As in the product: behind a direct transport, which here finds no route of its own.
  let given: TransportUnderTest;
  const suite = vitestSuite('relay');
  const withTabs = (run: () => Promise<void>) => async () => {
    const [near, far] = await Promise.all([tab(), tab()]);
    const time = new VirtualClock();
    const net = new MemoryNetwork(time, random);
    net.introduce(false);
    const behind = (relay: Transport) => fallbackTransport(net.transport(), relay, clock);
    given = {
      near: behind(near.transport),
      far: behind(far.transport),
      nearPeer: near.peer,
      farPeer: far.peer,
      absentPeer: testPeer().peer,
      route: 'server',
      until: (condition, _, message) =>
        expect
          .poll(() => time.advance(10).then(condition), { interval: 5, timeout: 120_000, message })
          .toBe(true),
      dispose: ignore,
    };
    await run();
  };
  transportContract({ test: (name, run) => suite.test(name, withTabs(run)) }, () => given);
}

test('the server sees no plaintext, and both identities are proved', async () => {
  const [ann, ben] = await Promise.all([tab(), tab()]);
  const seen: Uint8Array[] = [];
  ben.hostile.filter = (frame) => (seen.push(frame.payload), [frame]);
  const [near, far] = await connect(ann, ben);
  const [, proven] = (await Promise.all([ann.shake(near), ben.shake(far)])).map(unwrap);
  expect(proven!.peer).toBe(ann.peer);
  const received = new Promise<Uint8Array>((resolve) => proven!.listen(ignore, resolve));
  near.data.send(Buffer.from('a secret'));
  expect(Buffer.from(await received).toString()).toBe('a secret');
  for (const text of ['a secret', 'msgpack'])
    expect(Buffer.concat(seen).includes(text)).toBe(false);
});

test('a tab stays awake from its first link until its last one closes', async () => {
  const [ann, ben, eve] = await Promise.all([tab(), tab(), tab()]);
  const [dialled] = await connect(ann, ben);
  const [, accepted] = await connect(eve, ann);
  dialled.close();
  await closed(dialled);
  expect(ann.holds).toEqual(['taken']);
  ann.transport.stop();
  await closed(accepted);
  expect(ann.holds).toEqual(['taken', 'released']);
});

const flipped = ({ payload, ...rest }: Required<RelayFrame>) => ({
  ...rest,
  payload: payload.map((byte, i) => (i === 1 ? byte ^ 1 : byte)),
});

test.each<
  [string, (second: Required<RelayFrame>, third: Required<RelayFrame>) => RelayFrame[], number[]]
>([
  ['alters', (second, third) => [flipped(second), third], [1]],
  ['replays', (second, third) => [second, second, third], [1, 2]],
  ['reorders', (second, third) => [third, second], [1]],
  ['relabels', (second, third) => [{ ...second, kind: 'data' }, third], [1]],
  ['drops', (_, third) => [third], [1]],
])(
  'a server that %s a frame ends the link, and nothing wrong is delivered',
  async (_, tamper, delivered) => {
    const [ann, ben] = await Promise.all([tab(), tab()]);
    const [near, far] = await connect(ann, ben);
    const held: Required<RelayFrame>[] = [];
    ben.hostile.filter = (frame) =>
      held.push(frame) === 3 ? [held[0]!, ...tamper(held[1]!, held[2]!)] : [];
    const received: number[] = [];
    far.data.onMessage((message) => received.push(...message));
    for (const n of [1, 2, 3]) near.data.send(Uint8Array.of(n));
    await Promise.all([closed(near), closed(far)]);
    expect(received).toEqual(delivered);
  },
);

test('a control message overtakes data that waits for quota', async () => {
  const small = await serverUnderTest({ relayBytesPerDayMax: 140_000 });
  onTestFinished(() => small.close());
  const [near, far] = await connect(await tab(small), await tab(small));
  near.data.send(new Uint8Array(130_000));
  near.control.send(Uint8Array.of(1));
  const first = await new Promise<Uint8Array>((resolve) => {
    for (const channel of [far.data, far.control]) channel.onMessage(resolve);
  });
  expect([...first]).toEqual([1]);
});

test('a server that swaps the keys can read the hellos, but passes neither handshake', async () => {
  const [ann, ben] = await Promise.all([tab(), tab()]);
  // Ends each tab's link itself, and passes their plaintext on.
  const intercept = async (victim: Tab, claimed: Tab, dialled: boolean) => {
    const other: RelayConnection = new RelayConnection((payload) => own.push(payload), ignore);
    const own: RelayConnection = new RelayConnection((payload) => other.push(payload), ignore);
    const ciphers = await Promise.all([exchangeKeys(own, dialled), exchangeKeys(other, !dialled)]);
    return [
      new RelayLink(own, ciphers[0], claimed.peer, dialled),
      new RelayLink(other, ciphers[1], victim.peer, !dialled),
    ] as const;
  };
  const [[near, toAnn], [far, toBen]] = await Promise.all([
    intercept(ann, ben, true),
    intercept(ben, ann, false),
  ]);
  toAnn.control.onMessage((message) => toBen.control.send(message));
  toBen.control.onMessage((message) => toAnn.control.send(message));
  const outcomes = await Promise.all([ann.shake(near), ben.shake(far)]);
  expect(outcomes).toMatchObject([{ fault: { code: 'refused' } }, { fault: { code: 'refused' } }]);
});

test('a peer that never finishes its dials does not lock out the others', async () => {
  const [ann, ben, eve] = await Promise.all([tab(), tab(), tab()]);
  let opens = 0;
  ben.hostile.filter = (frame) => ((opens += Number(frame.kind === 'open')), [frame]);
  eve.hostile.filter = () => [];
  await Promise.all([ann.start(), ben.start(), eve.start()]);
  for (let i = 0; i < 32; i++) void eve.transport.dial(ben.peer);
  await expect.poll(() => opens).toBe(32);
  expect(await ann.transport.dial(ben.peer)).toMatchObject({ ok: true });
});

test('an invalid key fails the dial', async () => {
  const [ann, ben] = await Promise.all([tab(), tab()]);
  ann.hostile.filter = (frame) => [flipped(frame)];
  await Promise.all([ann.start(), ben.start()]);
  expect(await ann.transport.dial(ben.peer)).toMatchObject({ fault: { code: 'malformed' } });
});

test('a link ends on both sides when one loses the server', async () => {
  const [ann, ben] = await Promise.all([tab(), tab()]);
  const links = await connect(ann, ben);
  ben.directory.stop();
  await Promise.all(links.map(closed));
  expect([ann, ben].map(({ transport }) => transport.introduces())).toEqual([true, false]);
});

test('a dormant tab, whose socket is still open, refuses links', async () => {
  const [ann, ben] = await Promise.all([tab(), tab()]);
  await ann.start();
  expect(await ann.transport.dial(ben.peer)).toMatchObject({ fault: { code: 'unreachable' } });
});

test('a used-up quota ends the link on both sides, and is named as the obstacle', async () => {
  const small = await serverUnderTest({ relayBytesPerDayMax: 50_000 });
  onTestFinished(() => small.close());
  const [ann, ben] = await Promise.all([tab(small), tab(small)]);
  const links = await connect(ann, ben);
  expect(ann.transport.obstacle()).toBeNull();
  links[0].data.send(new Uint8Array(60_000));
  await Promise.all(links.map(closed));
  for (const { transport } of [ann, ben]) expect(transport.obstacle()).toBe('relay-quota');
});
