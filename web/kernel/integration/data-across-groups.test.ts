// Finding, distributing and handing over objects, with full kernels in several groups.
import { describe, expect, test } from 'vitest';
import type { GroupId } from '../../lib/ids.ts';
import { FaultError, unwrap } from '../../lib/outcome.ts';
import { resultType } from '../../protocol/formats/result-metadata.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { durabilityContract } from '../../protocol/contracts/durability.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { serviceCatalogue } from '../service-catalogue.ts';
import { WithBuffers, type Handlers } from '../../platform/service.ts';
import { steadyAfterMs } from '../services/durability/group-handover.ts';
import { blocksService } from '../services/blocks/service.ts';
import { bytesOf } from '../testing/blocks-cluster.ts';
import { MultiGroupNetwork, groupOf, type UplinkedPeer } from '../testing/multi-group-network.ts';

const small = bytesOf(1_000);
const segmentSize = 70_000;
const segments = Array.from({ length: 6 }, (_, i) => bytesOf(segmentSize, `segment ${i}`));
const copiesSent = (tabs: readonly UplinkedPeer[]) =>
  tabs.reduce((sum, tab) => sum + tab.uplink.sentBytes, 0) / (segments.length * segmentSize);

const never = () => new Promise<never>(() => {});

/** Options for a tab with some of its blocks handlers replaced. */
function overriding(
  replace: (real: Handlers<typeof blocksContract>) => Partial<Handlers<typeof blocksContract>>,
) {
  const faulty: typeof blocksService = (context) => {
    const service = blocksService(context);
    return { ...service, handlers: { ...service.handlers, ...replace(service.handlers) } };
  };
  return { services: new Map([...serviceCatalogue, ['blocks', faulty]]) };
}

describe('locating an object', () => {
  test('beyond the neighbours, a file is found by the tracker and a result by a hint', async () => {
    const net = new MultiGroupNetwork(1);
    const [reader, ...others] = (await net.open(10)) as [UplinkedPeer, ...UplinkedPeer[]];
    const { neighbours } = unwrap(await reader.kernel.bus.ask(groupsContract.getView, {})).body;
    const far = others.find((tab) => neighbours.every(({ group }) => group !== groupOf(tab)))!;
    const file = await net.upload(far, [small]);
    const result = await net.upload(far, [bytesOf(10)], resultType);
    await net.clock.advance(1_000);
    expect(await net.read(reader, file)).toEqual(small);
    await expect(net.read(reader, result)).rejects.toMatchObject({ code: 'not-found' });
    await net.call(reader, blocksContract.hintLocations, { ids: [result], groups: [groupOf(far)] });
    expect(await net.read(reader, result)).toEqual(bytesOf(10));
  });

  test('a hinted read does not wait for the local group', async () => {
    const net = new MultiGroupNetwork(2);
    const [author, , reader] = (await net.open(3)) as [UplinkedPeer, UplinkedPeer, UplinkedPeer];
    await net.open(
      1,
      overriding(() => ({ fetchManifest: never, listHeldSlices: never })),
    );
    const id = await net.upload(author, [small], resultType);
    await net.call(reader, blocksContract.hintLocations, { ids: [id], groups: [groupOf(author)] });
    const startedAt = net.clock.now();
    expect(await net.read(reader, id)).toEqual(small);
    expect(net.clock.now() - startedAt).toBeLessThan(1_000);
  });

  test('an object is restored when every slice is in a different group', async () => {
    const net = new MultiGroupNetwork(5);
    const [author, ...holders] = (await net.open(5)) as [UplinkedPeer, ...UplinkedPeer[]];
    const reader = (await net.open(1))[0]!;
    const id = await net.upload(author, [small]);
    // Halving three times leaves every tab alone.
    for (let i = 0; i < 3; i++)
      for (const [group, peers] of net.directory.membersByGroup())
        if (peers.length > 1) net.directory.split(group);
    await net.crash(author);
    await net.clock.advance(15_000);
    for (const tab of holders)
      expect((await net.call(tab, blocksContract.getHealth, { id })).body).toMatchObject({
        k: 2,
        online: 1,
      });
    expect(await net.read(reader, id)).toEqual(small);
  });
});

describe('a shared file', () => {
  test('enters a group once, and is passed on from there when its home is gone', async () => {
    const net = new MultiGroupNetwork(8);
    const home = await net.open(8);
    const id = await net.upload(home[0]!, segments);
    const uploaded = copiesSent(home);
    const second = await net.open(8);
    await net.distribute(id, second);
    // Home's importers collect the slices, then send each segment once.
    expect(copiesSent(home) - uploaded).toBeLessThan(2);
    expect(copiesSent(second)).toBeLessThan(7.2);
    for (const tab of second) expect(copiesSent([tab])).toBeLessThan(2.1);
    const third = await net.open(2);
    for (const tab of [...home, ...second.slice(0, 2)]) await net.crash(tab);
    await net.distribute(id, third);
    // Repair must not take the cached copies for data that has lost its slices.
    await net.clock.advance(15_000);
    expect(copiesSent(second)).toBeLessThan(8.5);
  });

  test('leaves a lone submitter twice, however many groups read it', async () => {
    const net = new MultiGroupNetwork(1);
    const [submitter, ...donors] = (await net.open(9)) as [UplinkedPeer, ...UplinkedPeer[]];
    const id = await net.upload(submitter, segments);
    await net.clock.advance(1_000);
    await net.distribute(id, donors);
    for (const tab of net.tabs) expect(copiesSent([tab])).toBeLessThan(2.1);
  });

  test.each([
    ['forge it', () => new WithBuffers({ referral: null }, [new Uint8Array(segmentSize)])],
    ['refuse it', () => Promise.reject(new FaultError('refused', 'Not now.'))],
    ['never reply', never],
  ])('arrives intact when importers %s', async (_, get) => {
    const net = new MultiGroupNetwork(2);
    const id = await net.upload((await net.open(2))[0]!, segments);
    await net.open(
      1,
      overriding(() => ({ fetchSwarmSegment: get })),
    );
    const reader = (await net.open(1))[0]!;
    for (const [segment, bytes] of segments.entries())
      expect(Buffer.compare(await net.read(reader, id, { segment, shared: true }), bytes)).toBe(0);
  });
});

describe('handover', () => {
  const successorsOf = (tab: UplinkedPeer) => {
    const successors: (GroupId | null)[] = [];
    tab.kernel.bus.watch(durabilityContract, 'handover', ({ to }) => successors.push(to));
    return successors;
  };

  test('the data of a draining group outlives its last tab', async () => {
    const net = new MultiGroupNetwork(5);
    const [home, other] = [await net.open(5), await net.open(3)];
    const successors = successorsOf(home.at(-1)!);
    const id = await net.upload(home[0]!, [small], resultType);
    for (const tab of home) {
      await net.clock.advance(15_000);
      await net.crash(tab);
    }
    expect(successors).toEqual([null, groupOf(other[0]!)]);
    expect(await net.read(other[0]!, id)).toEqual(small);
  });

  test('a new group hands over only if it stays small', async () => {
    const net = new MultiGroupNetwork(2);
    const [successor, , lone] = (await net.open(3)) as [UplinkedPeer, UplinkedPeer, UplinkedPeer];
    const id = await net.upload(lone, [small]);
    const successors = [successorsOf(lone), successorsOf(successor)];
    await net.clock.advance(steadyAfterMs - 20_000);
    expect(lone.uplink.sentBytes).toBe(0);
    await net.clock.advance(steadyAfterMs);
    expect(successors).toEqual([[null, groupOf(successor)], [null]]);
    await net.crash(lone);
    expect(await net.read(successor, id)).toEqual(small);
  });

  test('a donor whose upload allowance is used up hands nothing over', async () => {
    const net = new MultiGroupNetwork(2);
    const [successor, , lone] = (await net.open(3)) as [UplinkedPeer, UplinkedPeer, UplinkedPeer];
    const successors = successorsOf(lone);
    await net.upload(lone, [small]);
    unwrap(await lone.kernel.bus.ask(resourcesContract.setLimits, { uploadMiBPerDay: 0 }));
    await net.clock.advance(30_000);
    expect(successors).toEqual([null, groupOf(successor)]);
    expect(lone.uplink.sentBytes).toBe(0);
  });
});
