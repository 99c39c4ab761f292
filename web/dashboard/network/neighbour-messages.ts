// The Network page's messages about neighbouring groups and how their ledgers compare with ours.
import type { Neighbour } from '../../protocol/contracts/groups.ts';
import type { ClockRelationOfJob } from '../../protocol/contracts/ledger.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { Tone } from '../components/widgets.tsx';
import { formatEstimate, count, plural } from '../../data/text/format.ts';

export type LedgerRelation = ClockRelationOfJob['relation'];

export const toneOfRelation: Readonly<Record<LedgerRelation, Tone>> = {
  equal: 'tide',
  behind: 'dusk',
  ahead: 'dusk',
  concurrent: 'coral',
};

/** How much of a job's ledger each side has. */
export const formatEventCounts = ({
  ours,
  theirs,
}: Pick<ClockRelationOfJob, 'ours' | 'theirs'>): string =>
  `${plural(ours, 'event')} here, ${count(theirs)} there`;

/** A group that was never reached is not cut off: its first bridge is still connecting. */
export const reachabilityOf = ({
  up,
  heardMsAgo,
}: Pick<Neighbour, 'up' | 'heardMsAgo'>): { readonly word: string; readonly tone: Tone } =>
  up
    ? { word: 'connected', tone: 'tide' }
    : heardMsAgo === null
      ? { word: 'not reached yet', tone: 'mute' }
      : { word: 'cut off', tone: 'coral' };

/** @param ageMs how long ago the view was published */
export function describeNeighbour(
  { up, heardMsAgo, bridges, members }: Neighbour,
  ageMs: number,
): string {
  if (heardMsAgo === null) return 'No member has reached this group yet.';
  if (!up)
    return `Cut off: last contact ${formatEstimate(heardMsAgo + ageMs)} ago. Both groups continue independently.`;
  const ends = new Set(bridges.map(({ here }) => here)).size;
  return `${plural(members.length, 'tab')}, reached over ${plural(ends, 'bridge')}.`;
}

export function describeNeighbourLoad({
  spareWorkers,
  waitingParts,
}: Pick<Neighbour, 'spareWorkers' | 'waitingParts'>): string {
  const waits =
    waitingParts === 0
      ? 'Nothing is queued there'
      : `${plural(waitingParts, 'part is', 'parts are')} queued there`;
  return `${waits}; ${spareWorkers === 0 ? 'no core is' : plural(spareWorkers, 'core is', 'cores are')} spare.`;
}

export type LedgerRelations = ReadonlyMap<string, ClockRelationOfJob>;

/**
 * Retains the latest relation per job and group, even after the reporting member has left, so that
 * it stays visible during a partition.
 */
export function withRelations(
  before: LedgerRelations,
  reported: readonly ClockRelationOfJob[],
): LedgerRelations {
  const next = new Map(before);
  for (const relation of reported) {
    const key = `${relation.job} ${relation.group}`;
    const known = next.get(key);
    // Ledgers only grow, so a report of fewer events is an older one, from another member.
    if (known !== undefined && known.ours + known.theirs > relation.ours + relation.theirs)
      continue;
    next.delete(key);
    next.set(key, relation);
  }
  evictOldest(next, 512);
  return next;
}
