// Everything that another peer may request or subscribe to, and what the page says about it. Before
// you add a line, check that the statements cover all that the reply contains.
import { expect, test } from 'vitest';
import { TestNetwork, type Tab } from '../../client/sdk/testing/test-network.ts';
import type { Contract } from '../../protocol/contract.ts';
import type { StatusReport } from '../../protocol/contracts/roster.ts';
import type { Offer } from '../../protocol/donors/offer.ts';
import { serviceCatalogue } from '../../kernel/service-catalogue.ts';
import { openPage } from '../testing/test-page.ts';
import { disclosures } from './privacy-disclosure.tsx';

type Topic = keyof typeof disclosures;
type Nested = 'machine' | 'sandbox' | 'storage';
type OfferField = Exclude<keyof Offer, Nested> | { [Part in Nested]: keyof Offer[Part] }[Nested];

/** A new field of the offer does not compile until it is disclosed here. */
const offer = Object.values({
  cores: 'machine',
  memoryMiB: 'machine',
  keeps: 'machine',
  usedMiB: 'machine',
  evictableMiB: 'machine',
  allowedMiB: 'machine',
  downloadMiB: 'machine',
  state: 'state',
  reason: 'state',
  workersAllowed: 'capacity',
  workersRunning: 'capacity',
  claimed: 'capacity',
  itemsPerSecond: 'capacity',
  stretchSeconds: 'capacity',
  webKit: 'machine',
} satisfies Record<OfferField, Topic>);

/** Nor does a new field of the report, which the roster's viewers get through the server. */
const report = Object.values({
  name: 'identity',
  browser: 'machine',
  offer: 'state',
  items: 'work',
  itemTime: 'capacity',
} satisfies Record<keyof StatusReport, Topic>);

/** By service, resource and verbs: what the caller learns about the donor. */
const exposed: Record<string, readonly Topic[]> = {
  'abuse gossip: get update': [],
  'apps apps: get query update': ['work', 'submissions'],
  'apps calls: submit': ['work'],
  'apps certificates: get update': ['work'],
  'apps copies: get lookup replace update': ['work'],
  'apps forks: get update': ['work'],
  'apps log: query update': ['work'],
  'apps moves: submit': ['work'],
  'apps owned: query': ['work'],
  'apps revisions: submit': ['work'],
  'apps states: delete': [],
  'apps usage: query': ['identity', 'work'],
  'blocks backups: create': ['work'],
  'blocks distribution: create insert': ['work'],
  'blocks holdings: query update': ['work'],
  'blocks inventory: get': ['work', 'submissions'],
  'blocks manifests: get insert': ['work', 'submissions'],
  'blocks proxy: get lookup query': ['work', 'submissions'],
  'blocks recodings: get insert': ['work'],
  'blocks seeds: lookup': ['submissions'],
  'blocks slices: create get insert query': ['machine', 'work', 'submissions'],
  'blocks stored: subscribe': ['machine', 'work'],
  'blocks swarm: get lookup': ['work', 'submissions'],
  'blocks tombstones: get insert query update': ['submissions'],
  'clock time: get': ['machine'],
  'executor engines: get lookup': ['work'],
  'executor running: subscribe': ['state', 'capacity', 'work'],
  'groups bridges: query': ['identity', 'connection', 'capacity'],
  'groups neighbours: insert': ['connection'],
  'kernel services: query': ['submissions'],
  'ledger clocks: lookup query': ['identity', 'machine', 'capacity', 'work', 'submissions'],
  'ledger events: insert': ['work'],
  'ledger finds: lookup query': ['submissions'],
  'ledger forks: lookup query': ['identity', 'machine', 'capacity', 'work', 'submissions'],
  'ledger jobs: get insert lookup': ['work', 'submissions'],
  'ledger relations: subscribe': ['connection', 'work'],
  'ledger representedGroups: query': ['connection'],
  'ledger shards: update': ['work'],
  'membership members: delete': [],
  'membership probes: lookup query': ['identity', 'connection', ...offer],
  'names gossip: insert': [],
  'network introductions: create query': ['connection', 'machine'],
  'queue checkpoints: insert query': ['work'],
  'queue hints: update': [],
  'queue locks: create delete update': ['work'],
  'queue records: delete insert lookup': ['work'],
  'queue runs: replace': [],
  'queue trails: query': ['work'],
  'scheduler allocations: update': ['work'],
  'scheduler items: delete query': ['work'],
  'scheduler moves: lookup update': ['capacity', 'work'],
  'scheduler standings: get query': ['machine', 'state', 'work'],
  'scheduler states: query': ['work'],
  'shards deliveries: create insert': [],
  'shards heartbeats: insert update': ['work', 'submissions'],
  'shards leases: create insert': ['work'],
  'shards offers: query': ['submissions'],
  'storage values: delete get query replace': ['machine', 'state', 'work'],
  'tracker status: get': ['identity', 'connection', 'work', ...offer],
  'usage gossip: insert': ['work', 'submissions'],
  'usage records: get query': ['identity', 'work', 'submissions'],
};

const contracts = Object.values(
  import.meta.glob<Record<string, Contract>>(['../../protocol/contracts/*.ts', '!**/*.test.ts'], {
    eager: true,
  }),
).flatMap((module) =>
  Object.entries(module).flatMap(([name, value]) => (name.endsWith('Contract') ? [value] : [])),
);

test('a donor refuses every request and subscription that is not listed', async () => {
  expect(new Set(contracts.map(({ name }) => name))).toEqual(
    new Set(['kernel', 'clock', 'network', ...serviceCatalogue.keys()]),
  );
  const net = await TestNetwork.open('exposed', { groups: 1, size: 2 });
  const [visitor, donor] = net.tabs as [Tab, Tab];
  const options = { peer: donor.kernel.self.peer };
  const admitted: string[] = [];
  for (const { name, operations, publishes } of contracts) {
    const resources = [...operations.map(({ resource }) => resource), ...Object.keys(publishes)];
    for (const resource of new Set(resources)) {
      const verbs = operations.filter((each) => each.resource === resource).map(({ verb }) => verb);
      if (resource in publishes) verbs.push('subscribe');
      // Access is checked before the body, so an invalid one probes it without running a handler.
      const replies = await net.clock.finish(
        Promise.all(
          verbs.map((verb) =>
            visitor.kernel.bus.ask({ ...operations[0]!, resource, verb }, 0, options),
          ),
        ),
      );
      const open = replies.flatMap((reply, at) =>
        !reply.ok && reply.fault.code === 'refused' ? [] : [verbs[at]!],
      );
      if (open.length > 0) admitted.push(`${name} ${resource}: ${open.toSorted().join(' ')}`);
    }
  }
  expect(admitted.toSorted()).toEqual(Object.keys(exposed));
});

test('before agreeing, a visitor is told all that the list reveals', async () => {
  const topics = new Set([...Object.values(exposed).flat(), ...report]);
  expect(topics).toEqual(new Set(Object.keys(disclosures)));
  const net = await TestNetwork.open('disclosure', { groups: 1, size: 1, viewers: 1 });
  const page = openPage(net, net.tabs[0]!, '/');
  await page.find('button', 'Start donating');
  for (const topic of topics) await page.shows(disclosures[topic]);
});
