// Implements lull.roster(): the figures that the Network page shows.
import { rosterContract } from '../../../protocol/contracts/roster.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import { groupId, isHex32 } from '../../../lib/ids.ts';
import type { Bus } from '../../../platform/service.ts';
import type { Roster } from '../../api/types.ts';
import { badInput, valueOf } from '../errors.ts';

export async function readRoster(bus: Bus, group: string | undefined): Promise<Roster> {
  if (group !== undefined && !(typeof group === 'string' && isHex32(group)))
    throw badInput('The group must be an id from "groups" of an earlier roster.');
  const opened = group === undefined ? [] : [groupId(group)];
  const reply = await bus.ask(rosterContract.listMachines, { opened, awaitsSilence: true });
  const roster = valueOf(reply, 'The machines could not be listed').body;
  return {
    ...roster,
    groups: roster.groups.map((row) => ({ ...row, name: groupNameOf(row.group) })),
  };
}
