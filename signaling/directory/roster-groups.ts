// Sums up the groups of a network, and chooses those whose tabs a viewer gets listed. Pure.
import type { GroupId } from '../../web/lib/ids.ts';
import {
  censusGroupsMax,
  sumOfStats,
  tabCoresMax,
  type GroupStats,
} from '../../web/protocol/contracts/census.ts';
import { machinesOf, type MachineTab } from '../../web/protocol/donors/machines.ts';
import {
  listedTabsMax,
  type Listing,
  type RosterTotals,
} from '../../web/protocol/contracts/roster-listing.ts';

export interface RosterGroup {
  readonly group: GroupId;
  readonly isDormant: boolean;
  readonly tabs: readonly MachineTab[];
  readonly stats: GroupStats | null;
}

export interface NetworkSurvey {
  readonly groups: readonly RosterGroup[];
  readonly totals: RosterTotals;
  readonly isListedWhole: boolean;
}

/** Any member may announce its group's figures, so they are capped by the group's size. */
function withPlausibleStats(group: RosterGroup): RosterGroup {
  if (group.stats === null) return group;
  const { donors, cores, busy, jobs } = group.stats;
  const tabs = group.tabs.length;
  const capped = (count: number) => Math.min(count, tabs * tabCoresMax);
  return {
    ...group,
    stats: { donors: Math.min(donors, tabs), cores: capped(cores), busy: capped(busy), jobs },
  };
}

export function surveyOf(announced: readonly RosterGroup[]): NetworkSurvey {
  const groups = announced.map(withPlausibleStats);
  const tabs = groups.flatMap((group) => group.tabs);
  const totals = {
    machines: machinesOf(tabs).length,
    groups: groups.length,
    ...sumOfStats(groups.map(({ stats }) => stats)),
  };
  return { groups, totals, isListedWhole: tabs.length <= listedTabsMax };
}

/**
 * Returns the rows of a listing, those of the listed groups first, and the tabs of those groups.
 */
export function selectGroups(
  { groups, isListedWhole }: NetworkSurvey,
  opened: readonly GroupId[],
): { readonly rows: Listing['groups']; readonly tabs: readonly MachineTab[] } {
  const listed = groups.filter(({ group }) => isListedWhole || opened.includes(group));
  const others = isListedWhole ? [] : groups.filter(({ group }) => !opened.includes(group));
  const rowOf = ({ group, isDormant, tabs, stats }: RosterGroup) => ({
    group,
    ...(isDormant && { isDormant }),
    tabs: tabs.length,
    stats,
  });
  return {
    rows: [
      ...listed.map((group) => ({ ...rowOf(group), peers: group.tabs.map(({ peer }) => peer) })),
      ...others.slice(0, censusGroupsMax - listed.length).map(rowOf),
    ],
    tabs: listed.flatMap(({ tabs }) => tabs),
  };
}
