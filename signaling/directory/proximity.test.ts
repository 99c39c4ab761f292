// Tests how peers on three continents are grouped.
import { describe, expect, test } from 'vitest';
import { identityId, makePeerId } from '../../web/lib/ids.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import { GroupRegistry, type DirectoryMember } from './group-registry.ts';
import { defaultServerLimits } from '../limits.ts';
import { unknownLocation, type NetworkLocation } from './proximity.ts';

const continents = ['europe', 'america', 'asia'] as const;
/** Round trips in ms: within a continent, and from each to the next. */
const apart: readonly [readonly number[], ...(readonly number[])[]] = [
  [30, 110, 220],
  [110, 30, 170],
  [220, 170, 30],
];

type Seen = (home: number, wavering: number) => NetworkLocation;
const ways: readonly [string, Seen][] = [
  ['one server in Europe', (home, wavering) => ({ region: '', ms: apart[0][home]! + wavering })],
  [
    'a server on each continent',
    (home, wavering) => ({ region: continents[home]!, ms: 30 + wavering }),
  ],
];

/**
 * Simulates an hour of churn with five hundred peers online. `seen` is what the directory learns of
 * each.
 */
function hour(seen: Seen) {
  const random = seededRandom('three continents');
  const below = (count: number) => Math.floor(random.fraction() * count);
  const groups = new GroupRegistry(defaultServerLimits);
  const homes = new Map<string, number>();
  const here: string[] = [];
  let moves = 0;
  for (let second = 0; second < 3_600; second++) {
    if (here.length >= 500) {
      const [gone] = here.splice(below(here.length), 1);
      groups.leave(memberOf(groups, gone!), second * 1_000);
    }
    const identity = identityId((second + 1).toString(16).padStart(64, '0'));
    const peer = makePeerId(identity, random.bytes(8));
    const home = below(3);
    homes.set(peer, home);
    here.push(peer);
    groups.join(
      {
        network: 'public',
        peer,
        identity,
        store: null,
        lastGroup: null,
        place: seen(home, below(30)),
      },
      second * 1_000,
    );
    for (const { moved } of groups.regroup(second * 1_000)) moves += moved.length;
  }
  /** For each member: the time until half of the others have responded to it. */
  const halfAnswered = here.map((peer) => {
    const { network, group } = memberOf(groups, peer);
    const others = groups.membersOf(network, group).filter((other) => other.peer !== peer);
    const trips = others
      .map((other) => apart[homes.get(peer)!]![homes.get(other.peer)!]!)
      .toSorted((a, b) => a - b);
    return trips[trips.length >> 1] ?? 0;
  });
  return {
    ms: halfAnswered.reduce((sum, ms) => sum + ms, 0) / here.length,
    groups: groups.counts().groups,
    moves,
  };
}

const memberOf = (groups: GroupRegistry, peer: string): DirectoryMember =>
  groups.memberAt(peer as DirectoryMember['peer'])!;

describe('peers on three continents', () => {
  const mixed = hour(() => unknownLocation);

  test.each(ways)('are grouped with nearby peers, given %s', (way, seen) => {
    const near = hour(seen);
    console.log(
      `${way}: half of a group answers within ${near.ms.toFixed(0)} ms, ${mixed.ms.toFixed(0)} if all are mixed; ${near.groups} groups, ${mixed.groups} if mixed; ${near.moves} moves, ${mixed.moves} if mixed`,
    );
    expect(near.ms).toBeLessThan(mixed.ms / 2);
    expect(near.groups).toBeLessThan(1.5 * mixed.groups);
    // Out of 3 600 joins.
    expect(near.moves).toBeLessThan(360);
  });
});
