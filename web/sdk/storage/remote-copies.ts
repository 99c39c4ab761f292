// Copies objects to another group, for a tab whose own group has too few donors.
import { GroupCaller } from '../../kernel/group-caller.ts';
import type { GroupId, ObjectId } from '../../kernel/lib/ids.ts';
import { rankByRendezvous } from '../../kernel/lib/distributed/rendezvous-hashing.ts';
import { groupsContract } from '../../kernel/protocol/contracts/groups.ts';
import { trackerContract } from '../../kernel/protocol/contracts/tracker.ts';
import type { Bus } from '../../kernel/service.ts';
import { copyToPeer } from '../../kernel/store-node-backups.ts';

const farGroupsMax = 3;

/** True once one of `groups` has all of the objects on disk. */
export async function copyToAnyOf(
  bus: Bus,
  groups: readonly GroupId[],
  objects: readonly ObjectId[],
): Promise<boolean> {
  const caller = new GroupCaller(bus);
  for (const group of groups)
    if ((await caller.call(group, (peer) => copyToPeer(bus, peer, objects))).ok) return true;
  return false;
}

/** Neighbours that have a donor, or that have not reported to this tab yet. */
export async function storingNeighbours(bus: Bus): Promise<GroupId[]> {
  const view = await bus.ask(groupsContract, 'neighbours', 'query', {});
  return (view.ok ? view.value.body.neighbours : [])
    .filter(
      ({ up, heardMsAgo, states }) =>
        heardMsAgo === null || (up && states.some((state) => state !== 'off')),
    )
    .map(({ group }) => group);
}

/**
 * The storing neighbours, then a few of the other groups with donors: different ones in each
 * `round`.
 */
export async function storingGroups(bus: Bus, round: number): Promise<GroupId[]> {
  const near = await storingNeighbours(bus);
  const tracker = await bus.ask(trackerContract, 'census', 'get', {});
  const far = ((tracker.ok ? tracker.value.body.census?.groups : undefined) ?? [])
    .filter(
      ({ group, stats }) =>
        (stats?.donors ?? 0) > 0 && group !== bus.self.group() && !near.includes(group),
    )
    .map(({ group }) => group);
  return [...near, ...rankByRendezvous(`${bus.self.peer} ${round}`, far).slice(0, farGroupsMax)];
}
