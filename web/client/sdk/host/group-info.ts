// Builds the result of lull.groups(): this page's group, and the neighbours that it has bridges to.
import { groupNameOf, nameOf } from '../../../lib/identity/generated-names.ts';
import type { GroupsView, Neighbour } from '../../../protocol/contracts/groups.ts';
import type { GroupView } from '../../../protocol/contracts/membership.ts';
import type { GroupInfo } from '../../api/types.ts';

/**
 * This page's own group comes first. `groupsView` is undefined until the groups service has
 * published one.
 */
export function groupInfos(view: GroupView, groupsView: GroupsView | undefined): GroupInfo[] {
  const own: GroupInfo = {
    group: view.group,
    name: groupNameOf(view.group),
    self: true,
    reachable: true,
    members: view.members.map(({ peer, identity, status, offer }) => ({
      peer,
      identity,
      name: nameOf(identity),
      state: status === 'suspect' ? 'suspect' : (offer?.state ?? 'unknown'),
    })),
    bridges: [],
    spareWorkers: groupsView?.load.spareWorkers ?? 0,
    waitingParts: groupsView?.load.waitingParts ?? 0,
  };
  return [own, ...(groupsView?.neighbours ?? []).map(neighbourInfo)];
}

const neighbourInfo = ({
  group,
  up,
  members,
  states,
  bridges,
  spareWorkers,
  waitingParts,
}: Neighbour): GroupInfo => ({
  group,
  name: groupNameOf(group),
  self: false,
  reachable: up,
  members: members.map(({ peer, identity }, at) => ({
    peer,
    identity,
    name: nameOf(identity),
    state: states[at] ?? 'unknown',
  })),
  bridges: bridges.map(({ here, there }) => ({ here, there })),
  spareWorkers,
  waitingParts,
});
