// Polls the roster into the snapshot store, from which the header, the Network page, the form and a
// job's page all take their figures.
import { useCallback } from 'react';
import type { GroupId } from '../../lib/ids.ts';
import { publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import type { Roster } from '../../protocol/contracts/roster.ts';
import type { RosterTotals } from '../../protocol/contracts/roster-listing.ts';
import { withCapacity } from '../sources/capacity-history.ts';
import { withRosterChanges, withSightings } from '../sources/roster-changes.ts';
import { loadRosterMemory, saveRosterMemory } from '../sources/roster-memory.ts';
import { useDeps, useSnapshot, type DashboardDeps } from './deps.ts';
import { usePolled, type Polled } from './use-polled.ts';

const rosterEveryMs = 2_000;
const totalsEveryMs = 10_000;
/** A roster that is older than this is from an earlier visit to the page. */
const freshMs = 4 * rosterEveryMs;

/**
 * Returns the network's machines, or null until they are known. In a large network, those are only
 * the machines of this tab's group and of `opened`. Other tabs report only while a visible page
 * uses this.
 */
export function useRoster(opened: GroupId | null = null): Polled<Roster | null> {
  const deps = useDeps();
  const isPlaced = useIsPlaced();
  const load = useCallback(async () => {
    if (!isPlaced) return null;
    const roster = await deps.network.roster(opened === null ? [] : [opened]);
    record(deps, roster.totals, roster);
    return roster;
  }, [deps, isPlaced, opened]);
  return usePolled(load, rosterEveryMs);
}

/**
 * Returns the network's totals, or null until they are known. Unlike the roster, they cost other
 * tabs nothing.
 */
export function useTotals(): RosterTotals | null {
  const deps = useDeps();
  const isPlaced = useIsPlaced();
  const members = useSnapshot(({ group }) => group?.members.length);
  const load = useCallback(async () => {
    const rosterAt = deps.snapshots.getState().lastRoster?.at ?? -Infinity;
    if (isPlaced && Date.now() - rosterAt > freshMs) record(deps, await deps.network.totals());
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- a change in the group is a reason to ask again
  }, [deps, isPlaced, members]);
  usePolled(load, totalsEveryMs);
  return useSnapshot(({ totals }) => totals);
}

const useIsPlaced = () =>
  useSnapshot(({ phase }) => ['joined', 'alone', 'refused'].includes(phase.kind));

function record(
  { snapshots, profile }: DashboardDeps,
  totals: RosterTotals,
  roster?: Roster,
): void {
  const network = profile.network?.network ?? publicNetwork;
  const { lastRoster, networkHistory, group } = snapshots.getState();
  const at = Date.now();
  // Other tabs of the profile add to the same memory.
  const stored = loadRosterMemory(network);
  const { capacity, sightings } = stored ?? snapshots.getState().rosterMemory;
  const rosterMemory = {
    // Without the server, the totals cover only this group, and would look like a drop.
    capacity: group?.signaling === 'up' ? withCapacity(capacity, totals, at) : capacity,
    sightings: roster === undefined ? sightings : withSightings(sightings, roster, at),
  };
  saveRosterMemory(network, rosterMemory);
  const changes = roster && {
    lastRoster: { roster, at },
    networkHistory:
      lastRoster === null
        ? networkHistory
        : withRosterChanges(networkHistory, lastRoster, { roster, at }),
  };
  snapshots.setState({ totals, rosterMemory, ...changes });
}
