// Formats how this group's copy of a job compares with a neighbour's, for the Network page.
import type { ClockRelationOfJob } from '../../../../protocol/contracts/ledger.ts';

/** `nowMs` is in ms since 1970. */
export function formatSyncStatus(
  facts: Omit<ClockRelationOfJob, 'history' | 'words'>,
  neighbour: string,
  nowMs: number,
): string {
  return `${formatRelation(facts, neighbour)}${formatMerges(facts, nowMs)}`.slice(0, 200);
}

function formatRelation(
  { relation, ours, theirs }: Omit<ClockRelationOfJob, 'history' | 'words'>,
  neighbour: string,
): string {
  switch (relation) {
    case 'equal':
      return `In sync with ${neighbour}: ${events(ours)}.`;
    case 'behind':
      return `${neighbour} is ahead by ${events(theirs - ours)}.`;
    case 'ahead':
      return `${neighbour} is behind by ${events(ours - theirs)}.`;
    case 'concurrent':
      return 'Each group has events that the other lacks.';
  }
}

function formatMerges(
  { mergedEvents, lastMergeAt }: Pick<ClockRelationOfJob, 'mergedEvents' | 'lastMergeAt'>,
  nowMs: number,
): string {
  if (lastMergeAt === null) return '';
  const seconds = Math.max(0, Math.round((nowMs - lastMergeAt) / 1_000));
  const ago =
    seconds < 2
      ? 'just now'
      : seconds < 120
        ? `${seconds} s ago`
        : `${Math.round(seconds / 60)} min ago`;
  return ` Received ${events(mergedEvents)}, most recently ${ago}.`;
}

const events = (count: number) => (count === 1 ? '1 event' : `${count} events`);
