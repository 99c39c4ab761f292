// Tests a cluster of servers with an in-memory broker. For real Redis and real tabs, see
// e2e/specs/network/multi-server.spec.ts.
import { afterEach, describe, expect, test } from 'vitest';
import type { PeerId } from '../../web/lib/ids.ts';
import { join, connectToPeerServer, testPeer, until, type TestSocket } from '../testing/client.ts';
import { MemoryBroker } from '../testing/memory-broker.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';
import type { ServerLimits } from '../limits.ts';

const running: ServerUnderTest[] = [];
afterEach(() => Promise.all(running.splice(0).map((server) => server.close())));

async function site(count: number, limits: Partial<ServerLimits> = {}) {
  const broker = new MemoryBroker();
  const start = async () => {
    const server = await serverUnderTest(limits, { broker: broker.connect() });
    running.push(server);
    return server;
  };
  const servers: ServerUnderTest[] = [];
  for (let i = 0; i < count; i++) servers.push(await start());
  for (const server of servers)
    await until(
      async () => (await server.metric('lull_other_servers')) === count - 1,
      'all know each other',
    );
  return {
    broker,
    start,
    servers: servers as [ServerUnderTest, ServerUnderTest, ...ServerUnderTest[]],
  };
}

const peersOf = (members: readonly { peer: PeerId }[]) =>
  members.map(({ peer }) => peer).toSorted();
const knows = (server: ServerUnderTest, peers: number) =>
  until(async () => (await server.metric('lull_peers')) === peers, `${peers} tabs`);
const offer = (to: PeerId) => ({ type: 'OFFER', dst: to, payload: { sdp: 'north' } });
const nextOffer = (client: TestSocket) =>
  client.nextWhere(({ type }) => type === 'OFFER', 'the offer');

describe('tabs of two servers', () => {
  test('join one group and are notified of each other', async () => {
    const { servers } = await site(2);
    const [one, two] = servers;
    const ann = await join(one.wsUrl, testPeer());
    await knows(two, 1);
    const ben = await join(two.wsUrl, testPeer());
    expect(ben.group).toBe(ann.group);
    expect(peersOf(ben.members)).toEqual([ann.peer.peer]);
    expect(await ann.client.next('joined')).toEqual({
      type: 'joined',
      peer: ben.peer.peer,
      store: ben.peer.store,
    });
    ben.client.close();
    expect(await ann.client.next('left')).toEqual({ type: 'left', peer: ben.peer.peer });
  });

  test('exchange offers, even if the destination connects a moment later', async () => {
    const { servers } = await site(2);
    const [one, two] = servers;
    const [ann, ben] = [testPeer(), testPeer()];
    const anna = await connectToPeerServer(one.wsUrl, ann);
    anna.send(offer(ben.peer));
    await until(
      async () =>
        (await one.metric('lull_frames_total{endpoint="introductions",direction="in"}')) === 1,
      'the offer waits',
    );
    const benno = await connectToPeerServer(two.wsUrl, ben);
    expect(await nextOffer(benno)).toEqual({ ...offer(ben.peer), src: ann.peer });
    benno.send({ ...offer(ann.peer), type: 'ANSWER' });
    expect(await anna.nextWhere(({ type }) => type === 'ANSWER', 'the answer')).toMatchObject({
      src: ben.peer,
    });
  });

  test('are merged and split by the leader, and notified by both servers', async () => {
    const { servers } = await site(2, { groupPeersMax: 6, mergeAfterMs: 400, regroupEveryMs: 50 });
    const [one, two] = servers;
    const first = await join(one.wsUrl, testPeer());
    const apart = await join(two.wsUrl, testPeer(), {
      lastGroup: 'f'.repeat(32) as typeof first.group,
    });
    expect(apart.group).not.toBe(first.group);
    const moved = await Promise.race([first.client.next('moved'), apart.client.next('moved')]);
    expect(moved.members).toHaveLength(1);
    const third = await join(one.wsUrl, testPeer());
    const fourth = await join(two.wsUrl, testPeer());
    expect([third.group, fourth.group]).toEqual([moved.group, moved.group]);
    expect(third.absorbed).toEqual(fourth.absorbed);
    expect((await one.metric('lull_merges_total')) + (await two.metric('lull_merges_total'))).toBe(
      1,
    );
  });
});

describe('a server that stops', () => {
  test('loses only the tabs that do not reconnect elsewhere in time', async () => {
    const { servers } = await site(2, { serverSilentMs: 500 });
    const [one, two] = servers;
    const ann = await join(one.wsUrl, testPeer());
    await knows(two, 1);
    const [ben, cem] = [await join(two.wsUrl, testPeer()), await join(two.wsUrl, testPeer())];
    await knows(one, 3);
    await two.close();
    const again = await join(one.wsUrl, ben.peer, { lastGroup: ben.group });
    expect(peersOf(again.members)).toEqual([ann.peer.peer, cem.peer.peer].toSorted());
    expect((await ann.client.next('left')).peer).toBe(cem.peer.peer);
    expect(await one.metric('lull_peers')).toBe(2);
    expect(one.reports.at(-1)).toMatch(/^Server .+ has stopped\.$/);
  });

  test('recovers all members and past merges after a restart', async () => {
    const { servers, start } = await site(2, { mergeAfterMs: 200, regroupEveryMs: 50 });
    const [one, two] = servers;
    const ann = await join(one.wsUrl, testPeer());
    const apart = await join(one.wsUrl, testPeer(), {
      lastGroup: 'f'.repeat(32) as typeof ann.group,
    });
    const moved = await Promise.race([ann.client.next('moved'), apart.client.next('moved')]);
    await two.close();
    const upgraded = await start();
    await knows(upgraded, 2);
    const ben = await join(upgraded.wsUrl, testPeer());
    expect(ben).toMatchObject({ group: moved.group, absorbed: moved.absorbed });
  });
});

test('servers log a broker outage, continue with their known tabs, and resynchronize afterwards', async () => {
  const { servers, broker } = await site(2, { serverSilentMs: 300 });
  const [one, two] = servers;
  const ann = await join(one.wsUrl, testPeer());
  const ben = await join(two.wsUrl, testPeer());
  const anna = await connectToPeerServer(one.wsUrl, ann.peer);
  const benno = await connectToPeerServer(two.wsUrl, ben.peer);
  await knows(one, 2);
  broker.goDown();
  expect(await one.metric('lull_broker_up')).toBe(0);
  expect(one.reports.at(-1)).toMatch(
    /^The broker \(REDIS_URL\) is unreachable: simulated outage\./,
  );
  const cem = await join(one.wsUrl, testPeer());
  expect(peersOf(cem.members)).toEqual([ann.peer.peer, ben.peer.peer].toSorted());
  anna.send(offer(ben.peer.peer));
  expect(await anna.nextWhere(({ type }) => type === 'EXPIRE', 'the refusal')).toMatchObject({
    src: ben.peer.peer,
  });
  broker.recover();
  expect(
    (await ben.client.nextWhere(
      (frame) => frame.type === 'joined' && 'peer' in frame && frame.peer === cem.peer.peer,
      'cem',
    )) !== null,
  ).toBe(true);
  anna.send(offer(ben.peer.peer));
  await nextOffer(benno);
  expect(await one.metric('lull_broker_up')).toBe(1);
});

test('a tab that moves to another server before its old socket closes is listed once', async () => {
  const { servers } = await site(2);
  const [one, two] = servers;
  const ann = await join(one.wsUrl, testPeer());
  await knows(two, 1);
  const again = await join(two.wsUrl, ann.peer, { lastGroup: ann.group });
  expect(await ann.client.closed).toBe(4001);
  expect(again.members).toEqual([]);
  await Promise.all([knows(one, 1), knows(two, 1)]);
});
