// Derives the job state that pages display. It differs from `job.state`, where 'running' means that
// some item is decided, and 'done' that every item has an outcome, even a failure. Pure.
import type { GroupsView } from '../../kernel/protocol/contracts/groups.ts';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { toneOfState, type DisplayState } from './widgets.tsx';
import { count, plural } from '../../data/text/format.ts';
import {
  doneCount,
  totalCount,
  undecidedCount,
  type ItemCounts,
} from '../../kernel/lib/jobs/item-counts.ts';

/** `hasWorkers`: whether a donor holds a part right now; null if unknown. */
export function displayStateOf(
  job: Pick<JobSummary, 'state' | 'isLoading'> & ItemCounts,
  hasWorkers: boolean | null,
  isEvicted = false,
): DisplayState {
  const { state, failed } = job;
  const items = totalCount(job);
  const plain = (shown: JobSummary['state']): DisplayState => ({
    state: shown,
    tone: toneOfState[shown],
    beside: '',
  });
  if (state === 'queued' && job.isLoading) return { state: 'loading', tone: 'mute', beside: '' };
  if (isEvicted) return { state, tone: 'mute', beside: 'results removed or offline' };
  if (state === 'done' && failed > 0)
    return doneCount(job) === 0 && !job.withdrawn
      ? {
          state,
          tone: 'coral',
          beside: items === 1 ? 'its only item failed' : `all ${count(items)} items failed`,
        }
      : { state, tone: 'dusk', beside: `${count(failed)} of ${plural(items, 'item')} failed` };
  if ((state === 'queued' || state === 'running') && job.computedLocally) return plain('running');
  const isUnderWay = (state === 'queued' || state === 'running') && undecidedCount(job) > 0;
  return plain(isUnderWay && hasWorkers !== null ? (hasWorkers ? 'running' : 'queued') : state);
}

type Members = readonly Pick<Member, 'offer'>[] | undefined;
type Groups = Pick<GroupsView, 'neighbours'> | undefined;

/** Only the offers of this tab's own group are known. */
const hasNobody = (what: 'workersAllowed' | 'claimed', members: Members, groups: Groups) =>
  groups?.neighbours.length === 0 &&
  members?.every(({ offer }) => offer?.sandbox[what] === 0) === true;

export const canAnyoneCompute = (members: Members, groups: Groups): boolean =>
  !hasNobody('workersAllowed', members, groups);

/** Uses local data only, which cannot tell whose parts a busy peer holds. */
export function hasWorkersOf(
  { isAdvancing }: Pick<JobSummary, 'isAdvancing'>,
  members: Members,
  groups: Groups,
): boolean | null {
  if (isAdvancing) return canAnyoneCompute(members, groups);
  return hasNobody('claimed', members, groups) ? false : null;
}
