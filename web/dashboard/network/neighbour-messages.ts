// The Network page's messages about neighbouring groups and how their ledgers compare with ours.
import type { Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { ClockRelationOfJob } from '../../kernel/protocol/contracts/ledger.ts';
import type { VectorClock } from '../../kernel/protocol/jobs/ledger-event.ts';
import { evictOldest } from '../../kernel/lib/collections/evict-oldest.ts';
import { nameOf } from '../../kernel/lib/identity/generated-names.ts';
import type { Tone } from '../components/widgets.tsx';
import { formatEstimate, count, plural } from '../../data/text/format.ts';

export type LedgerRelation = ClockRelationOfJob['relation'];

export const toneOfRelation: Readonly<Record<LedgerRelation, Tone>> = {
  equal: 'tide',
  behind: 'dusk',
  ahead: 'dusk',
  concurrent: 'coral',
};

const relationMessages: Readonly<Record<LedgerRelation, string>> = {
  equal: 'Both groups have the same events.',
  behind: 'The other group has events that have not arrived here yet.',
  ahead: 'This group has events that the other has not received yet.',
  concurrent: 'Each group has events that the other has not received yet.',
};
export const describeRelation = (relation: LedgerRelation): string => relationMessages[relation];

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

/** The recent relations without repeats, the latest last: 'ahead, then concurrent, then equal'. */
export function formatRelationHistory({
  history,
  relation,
}: Pick<ClockRelationOfJob, 'history' | 'relation'>): string {
  const steps = [...history.map((step) => step.relation), relation];
  return steps
    .filter((step, i) => step !== steps[i - 1])
    .slice(-5)
    .join(', then ');
}

export interface ClockLine {
  readonly actor: string;
  readonly name: string;
  readonly events: number;
  /** '1–20, 25' */
  readonly held: string;
}

/** One line per tab that wrote events of the job, most events first. */
export function clockLines(clock: VectorClock): ClockLine[] {
  return Object.entries(clock)
    .map(([actor, intervals = []]) => ({
      actor,
      name: nameOf(actor),
      events: intervals.reduce((sum, [first, last]) => sum + last - first + 1, 0),
      held: intervals
        .map(([first, last]) => (first === last ? count(first) : `${count(first)}–${count(last)}`))
        .join(', '),
    }))
    .toSorted((a, b) => b.events - a.events || (a.actor < b.actor ? -1 : 1));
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
    next.delete(key);
    next.set(key, relation);
  }
  evictOldest(next, 512);
  return next;
}
