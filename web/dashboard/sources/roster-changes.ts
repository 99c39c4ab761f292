// Compares one roster with the next to find who was last seen when, and who has joined or left in
// other groups. Pure.
import type { GroupId, IdentityId } from '../../lib/ids.ts';
import type { Roster, RosterMachine } from '../../protocol/contracts/roster.ts';
import { listedTabsMax } from '../../protocol/contracts/roster-listing.ts';
import { lastMoveOf, withEvent, type NetworkHistory } from './network-history.ts';

/** A machine that has left stays in the list for this long. */
export const departedShownMs = 3_600_000;
/**
 * A machine that is back within this time does not count as having left, because a tab that reloads
 * or goes dormant is missing for a moment.
 */
const absenceMsMax = 15_000;
/** If two rosters are further apart than this, nobody was looking in between. */
export const unobservedMs = 30_000;

/** When and where a machine was last seen. `at` is in ms since 1970. */
export interface Sighting extends Pick<RosterMachine, 'identity' | 'group' | 'browser'> {
  readonly items: number;
  readonly at: number;
}

/**
 * Returns the latest sighting of each donor or browser, the most recent first. A program ends when
 * its work is done, often before it has reported, so nobody misses it.
 */
export function withSightings(
  sightings: readonly Sighting[],
  { machines }: Roster,
  now: number,
): Sighting[] {
  const before = new Map(sightings.map((sighting) => [sighting.identity, sighting]));
  const seen = new Map(
    machines
      .filter(({ state }) => state !== 'not responding')
      .filter(({ isDonor, browser }) => isDonor || browser !== null)
      .map(({ identity, group, browser, items }) => [
        identity,
        {
          identity,
          group,
          // Without the server, a machine's report is incomplete.
          browser: browser ?? before.get(identity)?.browser ?? null,
          items: items ?? before.get(identity)?.items ?? 0,
          at: now,
        },
      ]),
  );
  const others = sightings.filter(
    ({ identity, at }) => !seen.has(identity) && now - at < departedShownMs,
  );
  return [...seen.values(), ...others].slice(0, 2 * listedTabsMax);
}

/** Whether a machine that was in `group` would be in this roster, had it stayed. */
const covers = ({ extent, groups }: Roster, group: GroupId): boolean =>
  extent === 'whole' ||
  (extent === 'groups' && groups.some((row) => row.group === group && row.isListed));

export function departedOf(sightings: readonly Sighting[], roster: Roster): Sighting[] {
  const present = new Set(roster.machines.map(({ identity }) => identity));
  return sightings.filter(({ identity, group }) => !present.has(identity) && covers(roster, group));
}

export interface DatedRoster {
  readonly roster: Roster;
  readonly at: number;
}

/**
 * Adds the joins and departures between two rosters to the history. This tab's own group is left
 * out, because `GroupObserver` sees its changes sooner and always.
 */
export function withRosterChanges(
  history: NetworkHistory,
  before: DatedRoster,
  { roster, at }: DatedRoster,
): NetworkHistory {
  const lacking = (from: Roster, other: Roster) => {
    const identities = new Set(other.machines.map(({ identity }) => identity));
    const ownGroup = from.machines.find(({ self }) => self)?.group;
    return from.machines.filter(
      ({ identity, group }) =>
        !identities.has(identity) && group !== ownGroup && covers(other, group),
    );
  };
  const [joined, left] = [lacking(roster, before.roster), lacking(before.roster, roster)];
  const hasJustLeft = (event: NetworkHistory[number]) =>
    event.kind === 'left' && at - event.at < absenceMsMax ? event.identity : undefined;
  const justLeft = new Set(history.map(hasJustLeft));
  const stayed = new Set<IdentityId | undefined>(
    joined.map(({ identity }) => identity).filter((identity) => justLeft.has(identity)),
  );
  let next = stayed.size === 0 ? history : history.filter((one) => !stayed.has(hasJustLeft(one)));
  const when = { at, ...(at - before.at > unobservedMs && { isUnobserved: true as const }) };
  for (const { identity } of joined)
    if (!stayed.has(identity)) next = withEvent(next, { kind: 'joined', identity, ...when });
  for (const { identity, state } of left)
    next = withEvent(next, {
      kind: state === 'not responding' ? 'lost' : 'left',
      identity,
      ...when,
    });
  return withDormancy(next, roster);
}

/** A tab that goes dormant leaves its group like any other. Only the roster tells them apart. */
function withDormancy(history: NetworkHistory, { machines }: Roster): NetworkHistory {
  let next = history;
  for (const { identity, isDormant, state } of machines) {
    const move = isDormant && state !== 'not responding' ? lastMoveOf(next, identity) : undefined;
    if (move?.kind !== 'left' && move?.kind !== 'lost') continue;
    const others = next.filter((event) => event !== move);
    next = withEvent(others, { ...move, kind: 'slept' });
  }
  return next;
}
