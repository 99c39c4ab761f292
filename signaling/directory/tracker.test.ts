import { describe, expect, onTestFinished, test } from 'vitest';
import type { GroupId, IdentityId, PeerId } from '../../web/lib/ids.ts';
import { censusGroupsMax } from '../../web/protocol/contracts/census.ts';
import { listedTabsMax } from '../../web/protocol/contracts/roster-listing.ts';
import { directoryFrameCharsMax } from '../../web/protocol/signaling/directory.ts';
import {
  dormantNetworkOf,
  keysPerFrameMax,
  keysPerPeerMax,
  type TrackerFrame,
  type TrackerResult,
} from '../../web/protocol/signaling/tracker.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import { VirtualClock } from '../../web/kernel/testing/virtual-clock.ts';
import { GroupRegistry } from './group-registry.ts';
import { defaultServerLimits, type ServerLimits } from '../limits.ts';
import { join, testPeer, until, type TestSocket } from '../testing/client.ts';
import { MemoryBroker } from '../testing/memory-broker.ts';
import { serverUnderTest } from '../testing/server-under-test.ts';
import { Tracker } from './tracker.ts';

const key = (n: number) => n.toString(16).padStart(32, '0');
const keys = (count: number) => Array.from({ length: count }, (_, n) => key(n));

describe('the core', () => {
  function core(limits: Partial<ServerLimits> = {}) {
    const clock = new VirtualClock();
    const roster = new GroupRegistry(defaultServerLimits);
    const frames = new Map<PeerId, TrackerFrame[]>();
    const send = (peer: PeerId, frame: TrackerFrame) => frames.get(peer)!.push(frame);
    const tracker = new Tracker({
      clock,
      random: seededRandom('core'),
      limits: { ...defaultServerLimits, ...limits },
      roster,
      send,
    });
    /** A client in a group of its own. */
    const connect = (address = 'address') => {
      const peer = `peer ${frames.size}` as PeerId;
      const wish = { network: 'public', peer, identity: '' as IdentityId, store: null };
      frames.set(peer, []);
      tracker.connect(roster.addRemoteMember(wish, key(frames.size) as GroupId, 0).member, address);
      return { peer, frames: frames.get(peer)!, send: tracker.receive.bind(tracker, peer) };
    };
    return { clock, tracker, connect };
  }

  test('quotas reject new keys, never displace old ones, and guarantee every client a minimum', () => {
    const { tracker, connect } = core({
      trackerKeysMax: 4_000,
      trackerKeysPerAddressMax: 3_000,
      trackerKeysGuaranteed: 5,
    });
    const clients = ['school', 'school', 'school', 'home', 'office'].map(connect);
    for (const { send } of clients)
      send({ type: 'announce', change: { add: keys(keysPerPeerMax + 1) } });
    expect(tracker.snapshot().map(({ change }) => change.add!.length)).toEqual([
      keysPerPeerMax,
      3_000 - keysPerPeerMax,
      5,
      995,
      5,
    ]);
    expect(clients[0]!.frames.at(-1)).toEqual({ type: 'rejected', keys: [key(keysPerPeerMax)] });
    for (const { peer } of clients) tracker.disconnect(peer);
    connect('school').send({ type: 'announce', change: { add: keys(100) } });
    expect(tracker.keyCount).toBe(100);
  });

  test('subscribers get different samples of the demand, which rotate', async () => {
    const { clock, connect } = core();
    for (let i = 0; i < 40; i++) connect().send({ type: 'announce', change: { demand: key(i) } });
    const subscribers = Array.from({ length: 60 }, () => connect());
    for (const { send } of subscribers) send({ type: 'subscribe', subscribed: true });
    const samples = () =>
      subscribers.map(({ frames }) => frames.findLast((frame) => frame.type === 'demand')!.groups);
    await clock.advance(100);
    const before = samples();
    expect(before.every((groups) => groups.length === 8)).toBe(true);
    expect(new Set(before.flat().map(({ group }) => group)).size).toBe(40);
    await clock.advance(59_000);
    expect(samples()).toEqual(before);
    await clock.advance(62_000);
    expect(samples().filter((groups, i) => groups !== before[i]).length).toBeGreaterThan(50);
  });

  test('the largest listing fits a frame, and is rate-limited', () => {
    const { connect } = core();
    const clients = Array.from({ length: listedTabsMax }, () => connect());
    const { send, frames } = clients[0]!;
    const list = () =>
      send({ type: 'query', id: 0, query: { kind: 'listing', opened: [], since: 0 } });
    list();
    for (const client of clients)
      client.send({ type: 'announce', change: { report: 'x'.repeat(768) } });
    for (let asked = 0; asked < 20; asked++) list();
    const results = frames.filter((frame) => frame.type === 'result');
    expect(results[1]!.result.listing!.changed.filter(({ report }) => report)).toHaveLength(
      listedTabsMax,
    );
    // Real ids are longer than these.
    expect(JSON.stringify(results[1]).length + 200 * listedTabsMax).toBeLessThan(
      directoryFrameCharsMax,
    );
    expect(results.at(-1)!.result.listing).toBeUndefined();
  });

  test('the largest census fits a frame, counts every group, and is rate-limited', () => {
    const { connect } = core();
    const stats = { donors: 48, cores: 9_999, busy: 9_999, jobs: 9_999 };
    for (let i = 0; i < censusGroupsMax + 9; i++)
      connect().send({ type: 'announce', change: { stats } });
    const { send, frames } = connect();
    for (let id = 0; id < 10; id++) send({ type: 'query', id, query: { kind: 'census' } });
    const results = frames.filter((frame) => frame.type === 'result');
    expect(results[0]!.result.census!.totals).toMatchObject({
      groups: censusGroupsMax + 10,
      donors: 48 * (censusGroupsMax + 9),
    });
    expect(JSON.stringify(results[0]).length).toBeLessThan(directoryFrameCharsMax);
    expect(results.at(-1)!.result).toEqual({});
  });
});

describe('over sockets', () => {
  async function start(broker?: MemoryBroker) {
    const server = await serverUnderTest(
      { groupPeersMax: 1, serverSilentMs: 1_500 },
      { broker: broker?.connect() ?? null },
    );
    onTestFinished(() => server.close());
    return server;
  }
  const lookupOf = (n: number) => ({
    type: 'query',
    id: 1,
    query: { kind: 'lookup', key: key(n) },
  });
  async function lookup(client: TestSocket, n: number): Promise<GroupId[]> {
    client.send(lookupOf(n));
    const { result } = (await client.nextWhere(({ type }) => type === 'result', 'the result')) as {
      result: TrackerResult;
    };
    return result.groups!.map(({ group }) => group);
  }
  const finds = (client: TestSocket, n: number, groups: GroupId[]) =>
    until(
      async () => (await lookup(client, n)).join() === groups.join(),
      `key ${n} in ${groups.length} groups`,
    );

  test('a client that did not ask for the tracker gets none of its frames', async () => {
    const server = await start();
    const { client } = await join(server.wsUrl, testPeer());
    client.send(lookupOf(1));
    await until(
      async () => (await server.metric('lull_tracker_requests_total{type="query"}')) === 1,
      'the request',
    );
    client.close();
    await client.closed;
    expect(client.unread()).toEqual([]);
  });

  test('invalid requests are ignored, a full frame is accepted, and keys end with their socket', async () => {
    const server = await start();
    const ann = await join(server.wsUrl, testPeer(), { tracker: true });
    const ben = await join(server.wsUrl, testPeer(), { tracker: true });
    for (const invalid of ['{', 'null', { type: 'announce', change: { add: ['job 1'] } }])
      ann.client.send(invalid);
    ann.client.send({ type: 'announce', change: { add: keys(keysPerFrameMax) } });
    await finds(ben.client, 1, [ann.group]);
    expect(await server.metric('lull_tracker_keys')).toBe(keysPerFrameMax);
    ann.client.close();
    await finds(ben.client, 1, []);
  });

  test('a dormant tab is woken by its key, from its own network on any server', async () => {
    const broker = new MemoryBroker();
    const [one, two] = [await start(broker), await start(broker)];
    const enter = (url: string, network: string) =>
      join(url, testPeer(), { tracker: true, network });
    const wake = async ({ client }: { client: TestSocket }, n: number) => {
      client.send({ type: 'query', id: 1, query: { kind: 'wake', keys: [key(n)] } });
      const frame = await client.nextWhere(({ type }) => type === 'result', 'the result');
      return (frame as { result: TrackerResult }).result.woken!;
    };
    const dormant = await enter(one.wsUrl, dormantNetworkOf('public'));
    dormant.client.send({ type: 'announce', change: { add: [key(1)] } });
    const caller = await enter(two.wsUrl, 'public');
    await until(async () => (await wake(caller, 1)).includes(dormant.peer.peer), 'the key');
    await dormant.client.nextWhere(({ type }) => type === 'wake', 'the wake');
    expect(await wake(caller, 2)).toEqual([]);
    expect(await wake(await enter(two.wsUrl, 'other'), 1)).toEqual([]);
  });

  test('a viewer gets the report of a tab on another server', async () => {
    const broker = new MemoryBroker();
    const [one, two] = [await start(broker), await start(broker)];
    const donor = await join(one.wsUrl, testPeer(), { tracker: true });
    donor.client.socket.on('message', (data: Buffer) => {
      if (data.includes('watched'))
        donor.client.send({ type: 'announce', change: { report: 'sealed' } });
    });
    const { client } = await join(two.wsUrl, testPeer(), { tracker: true });
    await until(async () => {
      client.send({ type: 'query', id: 1, query: { kind: 'listing', opened: [], since: 0 } });
      const frame = await client.nextWhere(({ type }) => type === 'result', 'the result');
      const { changed = [] } = (frame as { result: TrackerResult }).result.listing ?? {};
      return changed.some(({ peer, report }) => peer === donor.peer.peer && report === 'sealed');
    }, 'the report');
  });

  test('a report must be Base64, and dormant tabs cannot be listed from their own network', async () => {
    const server = await start();
    const list = async ({ client }: { client: TestSocket }) => {
      client.send({ type: 'query', id: 1, query: { kind: 'listing', opened: [], since: 0 } });
      const frame = await client.nextWhere(({ type }) => type === 'result', 'the result');
      return (frame as { result: TrackerResult }).result.listing;
    };
    const viewer = await join(server.wsUrl, testPeer(), { tracker: true });
    await list(viewer);
    viewer.client.send({ type: 'announce', change: { report: '\u0001'.repeat(600) } });
    expect((await list(viewer))!.changed).toMatchObject([{ report: null }]);
    const network = dormantNetworkOf('public');
    expect(
      await list(await join(server.wsUrl, testPeer(), { tracker: true, network })),
    ).toBeUndefined();
  });

  test("servers share announcements, catch up after a broker outage, and drop a stopped server's", async () => {
    const broker = new MemoryBroker();
    const one = await start(broker);
    const ann = await join(one.wsUrl, testPeer(), { tracker: true });
    ann.client.send({ type: 'announce', change: { add: [key(1)], demand: key(9) } });
    const two = await start(broker);
    await until(async () => (await two.metric('lull_peers')) === 1, 'the snapshot');
    const { client } = await join(two.wsUrl, testPeer(), { tracker: true });
    await finds(client, 1, [ann.group]);
    client.send({ type: 'subscribe', subscribed: true });
    expect(await client.nextWhere(({ type }) => type === 'demand', 'the demand')).toMatchObject({
      groups: [{ group: ann.group }],
    });
    ann.client.send({ type: 'announce', change: { add: [key(2)] } });
    await finds(client, 2, [ann.group]);

    broker.goDown();
    ann.client.send({ type: 'announce', change: { remove: [key(1)], add: [key(3)] } });
    await lookup(ann.client, 3);
    broker.recover();
    await finds(client, 3, [ann.group]);
    expect(await lookup(client, 1)).toEqual([]);

    await one.close();
    await until(
      async () => (await two.metric('lull_other_servers')) === 0,
      'the loss of the server',
    );
    expect(await lookup(client, 3)).toEqual([]);
  });
});
