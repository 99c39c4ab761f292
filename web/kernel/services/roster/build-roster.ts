// Turns the tabs' reports into the roster: one line for each machine, and totals that are the sums
// of those lines. Pure.
import { groupBy } from '../../../lib/collections/group-by.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { plainLine } from '../../../lib/identity/invite-link.ts';
import { sanitizeDisplayName } from '../../../lib/identity/sanitize-display-name.ts';
import type { GroupId, IdentityId, PeerId } from '../../../lib/ids.ts';
import { groupStatsOf, sumOfStats } from '../../../protocol/contracts/census.ts';
import type { Roster, RosterMachine, StatusReport } from '../../../protocol/contracts/roster.ts';
import { machinesOf, type Machine, type MachineTab } from '../../../protocol/donors/machines.ts';
import { storeNodeReason } from '../../../protocol/donors/offer.ts';
import {
  describePeerState,
  peerStateOf,
  runsOnlyJavaScript,
  type ObservedPeer,
} from '../../../protocol/donors/peer-state.ts';
import type { Listing } from '../../../protocol/contracts/roster-listing.ts';

/** Without the server, a tab knows all of a member's report but its browser and its items. */
export type KnownReport = Omit<StatusReport, 'browser' | 'items'> &
  Partial<Pick<StatusReport, 'browser' | 'items'>>;

export interface ListedTab extends MachineTab {
  readonly group: GroupId;
  readonly isDormant: boolean;
  readonly isSilent: boolean;
  readonly report: KnownReport | null;
}

export interface OpenedListing extends Pick<Listing, 'totals' | 'groups'> {
  readonly tabs: readonly ListedTab[];
}

/** A machine is slow at this share of the usual speed, or less. */
const slowSpeed = 0.5;
/** The mean of fewer items may say more about those items than about the machine. */
const comparedItemsMin = 8;
/**
 * A slow machine is the last to have that many, so a few items count too if they took this long.
 * Their mean varies more by chance, so it must be further from the usual one to be called slow.
 */
const fewItems = { itemsMin: 3, msMin: 20_000, slowSpeed: 0.4 };
/** Below this, an item's time is mostly the clock's coarseness. */
const itemMsMin = 0.05;

type ReportedTime = NonNullable<StatusReport['itemTime']>;

const hasManyItems = ({ items }: ReportedTime) => items >= comparedItemsMin;

const isComparable = (time: ReportedTime) =>
  hasManyItems(time) ||
  (time.items >= fewItems.itemsMin && time.items * time.itemMs >= fewItems.msMin);

const observedOf = ({ isSilent, report }: ListedTab): ObservedPeer => ({
  status: isSilent ? 'suspect' : 'alive',
  offer: report?.offer ?? null,
});

export function rosterOf({ totals, groups, tabs }: OpenedListing, self: PeerId): Roster {
  const machines = machinesOf(tabs);
  const usualMs = usualItemTimes(machines.map(({ member }) => member));
  const tabsByGroup = groupBy(tabs, ({ group }) => group);
  const rows = groups.map(({ group, isDormant = false, tabs: count, stats, peers }) => ({
    group,
    isDormant,
    isListed: peers !== undefined,
    tabs: count,
    ...(peers === undefined
      ? sumOfStats([stats])
      : groupStatsOf((tabsByGroup.get(group) ?? []).map(observedOf), stats?.jobs ?? 0)),
  }));
  const isWhole = rows.every(({ isListed }) => isListed);
  return {
    totals: isWhole ? { ...totals, ...sumOfStats(rows), machines: machines.length } : totals,
    groups: rows,
    machines: machines
      .map((machine) => lineOf(machine, self, usualMs))
      .toSorted((a, b) => Number(b.self) - Number(a.self)),
    extent: isWhole ? 'whole' : 'groups',
  };
}

/**
 * The median time of an item, by job. Of two middle values it takes the faster, so that one of two
 * machines can be slow.
 */
function usualItemTimes(tabs: readonly ListedTab[]): Map<string, number> {
  const itemTimes = tabs.flatMap(({ report }) => report?.itemTime ?? []).filter(isComparable);
  return new Map(
    [...groupBy(itemTimes, ({ job }) => job)]
      .filter(([, ofJob]) => ofJob.length > 1 && ofJob.some(hasManyItems))
      .map(([job, ofJob]) => [
        job,
        ofJob.map(({ itemMs }) => itemMs).toSorted((a, b) => a - b)[(ofJob.length - 1) >> 1]!,
      ]),
  );
}

function speedOf(
  time: ReportedTime | null,
  usualMs: ReadonlyMap<string, number>,
): Pick<RosterMachine, 'speed' | 'isSlow'> {
  const usual = time === null ? undefined : usualMs.get(time.job);
  if (time === null || usual === undefined || !isComparable(time))
    return { speed: null, isSlow: false };
  const speed = Math.max(usual, itemMsMin) / Math.max(time.itemMs, itemMsMin);
  const limit = hasManyItems(time) ? slowSpeed : fewItems.slowSpeed;
  return { speed, isSlow: time.isCurrent && speed <= limit };
}

function kindOf({ report }: ListedTab): RosterMachine['kind'] {
  if (report?.offer?.reason === storeNodeReason) return 'store';
  return report?.browser === '' && (report.offer?.state ?? 'off') === 'off' ? 'program' : 'browser';
}

function reasonOf(tab: ListedTab): string {
  const observed = observedOf(tab);
  const state = peerStateOf(observed);
  if (state === 'not donating' && kindOf(tab) === 'program')
    return 'This is a program that submits or monitors jobs, such as a script or the lull command.';
  if (state === 'idle' && tab.isDormant && !runsOnlyJavaScript(observed))
    return 'That tab is dormant, and wakes when there is work.';
  return describePeerState(observed);
}

function lineOf(
  { member: tab, peers }: Machine<ListedTab>,
  self: PeerId,
  usualMs: ReadonlyMap<string, number>,
): RosterMachine {
  const { identity, peer, group, isDormant, report } = tab;
  const observed = observedOf(tab);
  const state = peerStateOf(observed);
  const { donors, cores, busy } = groupStatsOf([observed], 0);
  const itemTime = report?.itemTime ?? null;
  return {
    identity,
    peer,
    tabs: peers.length,
    group,
    self: peers.includes(self),
    name: nameOf(identity),
    displayName: sanitizeDisplayName(report?.name ?? '') || null,
    kind: kindOf(tab),
    browser: plainLine(report?.browser ?? '', 20) || null,
    state,
    reason: reasonOf(tab),
    isDormant,
    isDonor: donors > 0,
    runsOnlyJavaScript: runsOnlyJavaScript(observed),
    cores,
    busy,
    items: report?.items ?? null,
    itemMs: itemTime?.itemMs ?? null,
    ...speedOf(itemTime, usualMs),
  };
}

/** One name for each identity. Its scripts have none, and its other browsers may have none either. */
export function reportedNames(
  tabs: readonly ListedTab[],
): { identity: IdentityId; name: string }[] {
  const names = new Map<IdentityId, string>();
  for (const { identity, report } of tabs)
    if (report?.browser || report?.name) names.set(identity, names.get(identity) || report.name);
  return [...names].map(([identity, name]) => ({ identity, name }));
}
