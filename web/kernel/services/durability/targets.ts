// The places that can take a copy (members, other groups and store nodes), and how they are asked.
import { whileResponsive } from '../../call-watchdog.ts';
import { findStoreNodes } from '../../../platform/requests/find-store-nodes.ts';
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import { anySucceeds } from '../../../lib/async/any-succeeds.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import type { GroupId, ObjectId, PeerId } from '../../../lib/ids.ts';
import { isOutOfSpace, success, type Outcome } from '../../../lib/outcome.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract, objectsPerBackupMax } from '../../../protocol/contracts/blocks.ts';
import { groupsContract, type Neighbour } from '../../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { ScopedBus } from '../../../platform/service.ts';

const farGroupsMax = 3;
/** Any peer can claim to be a store node, so it gets only the time that an honest one would need. */
const storeNodeWaitMs = (bytes: number) => 10_000 + bytes / 500;

export class Targets {
  readonly groups: GroupCaller;

  constructor(private readonly bus: ScopedBus) {
    this.groups = new GroupCaller(bus);
  }

  /** Includes this tab. */
  async members(): Promise<Member[]> {
    const view = await this.bus.ask(membershipContract.getView, {});
    return view.ok ? view.value.body.members : [];
  }

  async neighbours(): Promise<Neighbour[]> {
    const view = await this.bus.ask(groupsContract.getView, {});
    return view.ok ? view.value.body.neighbours : [];
  }

  /** Neighbours that have a donor, or that have not reported to this tab yet. */
  async storingNeighbours(): Promise<GroupId[]> {
    return (await this.neighbours())
      .filter(
        ({ up, heardMsAgo, states }) =>
          heardMsAgo === null || (up && states.some((state) => state !== 'off')),
      )
      .map(({ group }) => group);
  }

  /** The groups of store nodes, the storing neighbours, and a few more that vary with `round`. */
  async storingGroups(round: number): Promise<GroupId[]> {
    const { bus } = this;
    const own = bus.self.group();
    const near = new Set([
      ...(await findStoreNodes(bus)).map(({ group }) => group).filter((group) => group !== own),
      ...(await this.storingNeighbours()),
    ]);
    const tracker = await bus.ask(trackerContract.getCensus, {});
    const far = ((tracker.ok ? tracker.value.body.census?.groups : undefined) ?? [])
      .filter(({ group, stats }) => (stats?.donors ?? 0) > 0 && group !== own && !near.has(group))
      .map(({ group }) => group);
    return [...near, ...rankByRendezvous(`${bus.self.peer} ${round}`, far).slice(0, farGroupsMax)];
  }

  /** Whether the object is known to be readable without this browser. Faults: 'not-found'. */
  async isReplicated(id: ObjectId): Promise<Outcome<boolean>> {
    const here = await this.bus.ask(blocksContract.getHealth, { id });
    if (!here.ok) return here;
    const { copies, heldHereBytes } = here.value.body;
    if (copies > 0 || heldHereBytes > 0) return success(copies > 0);
    // A job may name a file that was stored in another group.
    const there = await this.bus.ask(blocksContract.getHealth, { id, remote: true });
    return success(there.ok && there.value.body.online > here.value.body.online);
  }

  /** Succeeds once `peer`, or a member of its group, has all of the objects on disk. */
  async copyToPeer(
    peer: PeerId,
    objects: readonly ObjectId[],
    sources: GroupId[] = [this.bus.self.group()],
  ): Promise<Outcome<void>> {
    const { bus } = this;
    for (let at = 0; at < objects.length; at += objectsPerBackupMax) {
      const request = { ids: objects.slice(at, at + objectsPerBackupMax), groups: sources };
      const options = { peer, timeoutMs: slowTransferMsMax };
      const copying = bus.ask(blocksContract.backUpObjects, request, options);
      const reply = await whileResponsive(bus, bus.scope, peer, copying);
      if (!reply.ok) return reply;
    }
    return success(undefined);
  }

  /** Returns the first of `groups` that has taken all of the objects. */
  async copyToAnyOf(
    groups: readonly GroupId[],
    objects: readonly ObjectId[],
  ): Promise<GroupId | undefined> {
    for (const group of groups)
      if ((await this.groups.call(group, (peer) => this.copyToPeer(peer, objects))).ok)
        return group;
    return undefined;
  }

  /** Returns 'full' if no store node took the object and at least one was out of space. */
  async copyToStoreNodes(id: ObjectId, size: number): Promise<'copied' | 'full' | 'none'> {
    let status: 'copied' | 'full' | 'none' = 'none';
    const attempts = (await findStoreNodes(this.bus)).map(async ({ peer }) => {
      const reply = await this.copyToPeer(peer, [id]);
      if (reply.ok) status = 'copied';
      else if (status === 'none' && isOutOfSpace(reply.fault)) status = 'full';
      return reply.ok;
    });
    const copying = anySucceeds(attempts).then(() => undefined);
    await waitAtMost(this.bus.scope, storeNodeWaitMs(size), copying);
    return status;
  }
}
