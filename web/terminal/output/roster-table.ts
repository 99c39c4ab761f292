// Formats the roster for `lull peers --machines`.
import type { MachineInfo, Roster } from '../../client/api/types.ts';
import { count, formatSignificant, plural } from '../../data/text/format.ts';

export const machineColumns = [
  'Name',
  'State',
  'Cores busy',
  'Speed',
  'Browser',
  'Items',
  'Reason',
];

export function machineCells(machine: MachineInfo): string[] {
  const { name, displayName, state, isSlow, isDonor, busy, cores, speed } = machine;
  return [
    displayName === null ? name : `"${displayName}" (${name})`,
    isSlow ? `${state}, slow` : state,
    isDonor ? `${busy} / ${cores}` : '-',
    speed === null ? '-' : `${formatSignificant(speed, 2)}x`,
    machine.browser ?? '-',
    machine.items === null ? '-' : count(machine.items),
    machine.reason,
  ];
}

/** Formats the totals. The command's own peer does not count, unless its machine has another. */
export function formatTotals({ totals, machines, extent }: Roster): string {
  const others = totals.machines - machines.filter(isOnlyThisCommand).length;
  const note = {
    whole: '',
    groups: ' The network is too large for one list, so these are the machines of one group.',
    offline: ' The server cannot be reached, so these are the machines of one group.',
  }[extent];
  return `${plural(others, 'machine')}, ${plural(totals.donors, 'donor')}, ${count(totals.busy)} of ${plural(totals.cores, 'core')} busy.${note}`;
}

export const isOnlyThisCommand = ({ self, tabs }: MachineInfo): boolean => self && tabs === 1;
