// Lists the peers of the whole network, by asking one member of each group.
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { workKey } from '../../../protocol/contracts/dormancy.ts';
import type { Bus } from '../../../platform/service.ts';
import type { FoundPeer } from '../../api/types.ts';
import { wakeTabs } from '../host/waking-bus.ts';

const concurrentGroupsMax = 8;

export async function findPeers(bus: Bus): Promise<FoundPeer[]> {
  await wakeTabs(bus, [workKey]);
  const caller = new GroupCaller(bus);
  const found = new Map<PeerId, FoundPeer>();
  const addMembersOf = async (asked: GroupId) => {
    const status = await caller.call(asked, (peer) =>
      bus.ask(trackerContract.getGroupStatus, {}, { peer }),
    );
    if (!status.ok) return;
    const { group, members } = status.value.body;
    for (const member of members.filter(({ peer }) => !found.has(peer)))
      found.set(member.peer, {
        ...member,
        // Another group reports its own round trips.
        rttMs: group === bus.self.group() ? member.rttMs : null,
        name: nameOf(member.identity),
        self: member.peer === bus.self.peer,
        group,
        uri: `lull://${group}/${member.peer}`,
      });
  };
  await addMembersOf(bus.self.group());
  const reply = await bus.ask(trackerContract.getCensus, {});
  const groups = reply.ok ? (reply.value.body.census?.groups ?? []) : [];
  await forEachConcurrently(groups, concurrentGroupsMax, ({ group }) => addMembersOf(group));
  return [...found.values()];
}
