// Gossip and its disseminator, between dispatchers whose views of the groups the test sets.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { FaultError } from '../../lib/outcome.ts';
import { contract } from '../../protocol/contract.ts';
import {
  gossipOperations,
  inlinePayloadBytesMax,
  recordsPerMessageMax,
} from '../../protocol/gossip.ts';
import { ConnectedDispatchers } from '../testing/connected-dispatchers.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { Disseminator, type Audience } from './disseminator.ts';
import { Gossip, isNewer } from './gossip.ts';

const noteSchema = v.strictObject({ key: v.string(), at: v.number(), text: v.string() });
type Note = v.InferOutput<typeof noteSchema>;
const topic = { service: 'notes', record: noteSchema, payloadBytesMax: 4 * inlinePayloadBytesMax };
const notesContract = contract({ name: 'notes', operations: gossipOperations, publishes: {} });
const minute = 60_000;
const modes = ['push', 'announce'] as const;

function openNetwork(mode: (typeof modes)[number], reach: Audience[] = ['members', 'neighbours']) {
  const clock = new VirtualClock();
  const network = new ConnectedDispatchers(clock, 'gossip');

  function add(name: string) {
    const tab = network.add(name);
    const context = tab.dispatcher.context(notesContract);
    const notes = new Map<string, { key: string; version: number[]; record: Note }>();
    const write = (key: string, at: number, text: string, claimedAt = at) => {
      notes.set(key, { key, version: [claimedAt], record: { key, at, text } });
      disseminator.schedule();
    };
    const gossip: Gossip<Note> = new Gossip(context, topic, {
      get: (key) => notes.get(key),
      follows: (key) => key !== 'invented',
      accept: async ({ key, at, text }) => {
        if (text === 'forged') throw new FaultError('refused', 'The note is not signed.');
        if (isNewer([at], notes.get(key)?.version)) write(key, at, text);
      },
    });
    const disseminator = new Disseminator(
      context,
      (audience) => (reach.includes(audience) ? [...notes.values()] : []),
      (peer, missing) => gossip[mode](peer, missing),
    );
    tab.serve<typeof notesContract>(() => ({
      contract: notesContract,
      handlers: gossip.handlers,
      start() {},
    }));
    disseminator.start();
    return {
      peer: tab.self.peer,
      gossip,
      notes,
      write,
      read: (key: string) => notes.get(key)?.record.text,
      pulls: () => tab.sent.get('notes/gossip get') ?? 0,
      setView: (service: string, view: object) =>
        tab.dispatcher.contextOf(service).publish('view', view),
    };
  }
  type Tab = ReturnType<typeof add>;

  const group = (...tabs: Tab[]) => {
    const members = tabs.map(({ peer }) => ({ peer }));
    for (const tab of tabs) tab.setView('membership', { members });
  };
  const bridge = (here: Tab, there: Tab) =>
    here.setView('groups', {
      neighbours: [{ up: true, bridges: [{ here: here.peer, there: there.peer }] }],
    });
  const messages = () =>
    [...network.tabs.values()].flatMap(({ sent }) => [...sent.values()]).reduce((a, b) => a + b, 0);
  const [ann, bob] = [add('ann'), add('bob')];
  return { clock, network, add, group, bridge, messages, ann, bob };
}

test('versions are ordered lexicographically, after the empty one', () => {
  const ascending = [[], [-1], [0], [0, -2], [0, 9], [1, 0]];
  for (const [i, a] of ascending.entries())
    expect(ascending.map((b) => isNewer(a, b))).toEqual(ascending.map((_, j) => i > j));
});

test.each(modes)(
  '%s: the newest record reaches members, neighbours and newcomers, and traffic then stops',
  async (mode) => {
    const { clock, add, group, bridge, messages, ann, bob } = openNetwork(mode);
    const [cyd, dot, eve] = [add('cyd'), add('dot'), add('eve')];
    group(ann, bob);
    group(cyd, dot);
    bridge(bob, cyd);
    bridge(cyd, bob);
    await clock.advance(minute);
    expect(messages()).toBe(0);

    ann.write('a', 2, 'new');
    dot.write('a', 1, 'old');
    await clock.advance(100);
    group(cyd, dot, eve);
    await clock.advance(100);
    for (const tab of [ann, bob, cyd, dot, eve]) expect(tab.read('a')).toBe('new');

    const before = messages();
    group(cyd, dot, eve);
    await clock.advance(60 * minute);
    expect(messages()).toBe(before);
  },
);

test.each(modes)(
  '%s: several batches of records arrive despite a partition and lost messages',
  async (mode) => {
    const { clock, network, group, messages, ann, bob } = openNetwork(mode);
    group(ann, bob);
    network.lossShare = 1;
    for (let i = 0; i <= 2 * recordsPerMessageMax; i++) ann.write(`${i}`, 1, 'text');
    await clock.advance(10 * minute);
    expect(bob.notes.size).toBe(0);
    expect(messages()).toBeLessThan(25);
    network.lossShare = 0.05;
    await clock.advance(20 * minute);
    expect(bob.notes).toEqual(ann.notes);
  },
);

test('a record goes only to its audience', async () => {
  const { clock, add, group, bridge, ann, bob } = openNetwork('push', ['members']);
  const cyd = add('cyd');
  group(ann, bob);
  bridge(ann, cyd);
  ann.write('a', 1, 'text');
  await clock.advance(minute);
  expect([bob.read('a'), cyd.read('a')]).toEqual(['text', undefined]);
});

test('a newcomer to a full group downloads a record from only four members', async () => {
  const { clock, add, group, ann } = openNetwork('announce');
  const members = Array.from({ length: 23 }, (_, i) => add(`member ${i}`));
  for (const member of members) member.write('a', 1, 'text');
  group(ann, ...members);
  await clock.advance(minute);
  expect([ann.read('a'), ann.pulls()]).toEqual(['text', 4]);
  expect(members.filter((member) => member.pulls() > 0)).toEqual([]);
});

test.each([
  ['forged', 9],
  ['stale', 1],
])(
  'a peer that serves a %s record is avoided for ten minutes, and others are not',
  async (text, at) => {
    const { clock, add, group, ann, bob } = openNetwork('announce');
    ann.write('a', 1, 'first');
    bob.write('a', at, text, 9);
    bob.write('invented', at, text);
    group(ann, bob);
    await clock.advance(9 * minute);
    expect([ann.read('a'), ann.pulls()]).toEqual(['first', 1]);
    await clock.advance(2 * minute);
    expect(ann.pulls()).toBe(2);

    const cyd = add('cyd');
    cyd.write('a', 2, 'second');
    group(ann, bob, cyd);
    await clock.advance(100);
    expect(ann.read('a')).toBe('second');
  },
);

test('a pull fetches a large record, and succeeds without one if the peer has nothing newer', async () => {
  const { clock, ann, bob } = openNetwork('push');
  const large = 'x'.repeat(2 * inlinePayloadBytesMax);
  bob.write('a', 1, large);
  for (const key of ['a', 'a', 'unknown'])
    expect(await clock.finish(ann.gossip.pull(bob.peer, key))).toMatchObject({ ok: true });
  expect(ann.read('a')).toBe(large);
});

test.each([
  ['refused', 'forged', 1],
  ['too-large', 'x'.repeat(topic.payloadBytesMax), 1],
  ['malformed', 7, 1],
  ['malformed', 'text', recordsPerMessageMax + 1],
])('an invalid push fails as %s, and stores nothing (%#)', async (code, text, length) => {
  const { clock, ann, bob } = openNetwork('push');
  const entries = Array.from({ length }, () => ({ record: { key: 'a', at: 1, text } as Note }));
  expect(await clock.finish(ann.gossip.push(bob.peer, entries))).toMatchObject({ fault: { code } });
  expect(bob.notes.size).toBe(0);
});
