// Derives the job state that pages display. It differs from `job.state`, where 'running' means that
// some item is decided, and 'done' that every item has an outcome, even a failure. Pure.
import type { GroupsView } from '../../kernel/protocol/contracts/groups.ts';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { toneOfState, type DisplayState } from './widgets.tsx';
import { count, plural } from '../../data/text/format.ts';

/** `hasWorkers`: whether a donor holds a part right now; null if unknown. */
export function displayStateOf(
  { state, items, committed, failed }: Pick<JobSummary, 'state' | 'items' | 'committed' | 'failed'>,
  hasWorkers: boolean | null,
): DisplayState {
  const plain = (shown: DisplayState['state']): DisplayState => ({
    state: shown,
    tone: toneOfState[shown],
    beside: '',
  });
  if (state === 'done' && failed > 0)
    return committed === 0
      ? {
          state,
          tone: 'coral',
          beside: items === 1 ? 'its only item failed' : `all ${count(items)} items failed`,
        }
      : { state, tone: 'dusk', beside: `${count(failed)} of ${plural(items, 'item')} failed` };
  const isUnderWay = (state === 'queued' || state === 'running') && committed + failed < items;
  return plain(isUnderWay && hasWorkers !== null ? (hasWorkers ? 'running' : 'queued') : state);
}

/**
 * Uses local data only: a job is known to have no workers only if no reachable peer holds any part
 * at all.
 */
export function hasWorkersOf(
  { isAdvancing }: Pick<JobSummary, 'isAdvancing'>,
  members: readonly Pick<Member, 'offer'>[] | undefined,
  groups: Pick<GroupsView, 'neighbours'> | undefined,
): boolean | null {
  if (isAdvancing) return true;
  const isQuiet =
    members?.every(({ offer }) => offer !== null && offer.sandbox.claimed === 0) === true;
  return isQuiet && groups?.neighbours.length === 0 ? false : null;
}
