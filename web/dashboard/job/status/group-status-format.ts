// Formats a job's status in the group: member activity, the queue and long items. Pure.
import type { ItemHistory, MemberStatus, JobStatus } from '../../../client/api/types.ts';
import type { Tone } from '../../components/widgets.tsx';
import { count, duration, percent, plural, formatWholeSeconds } from '../../../data/text/format.ts';

export interface MemberActivity {
  readonly tone: Tone;
  /** A label of a word or two. */
  readonly word: string;
  /** Detail shown beside the label. */
  readonly more: string;
}

/** What one member is doing for the job. */
export function memberActivityOf({
  answered,
  runs,
  claimed,
  reason,
}: MemberStatus): MemberActivity {
  if (!answered) return { tone: 'coral', word: 'silent', more: reason };
  if (runs.length > 0) {
    const items = runs.reduce((sum, run) => sum + run.items, 0);
    const finished = runs.reduce((sum, run) => sum + run.finished, 0);
    const ahead =
      claimed > runs.length ? `, ${plural(claimed - runs.length, 'more part')} claimed ahead` : '';
    return {
      tone: 'tide',
      word: `runs ${plural(runs.length, 'part')}`,
      more: `${count(finished)} of ${plural(items, 'item')} done${ahead}`,
    };
  }
  // Its parts are paused, or wait for storage.
  if (claimed > 0 && reason !== '')
    return { tone: 'dusk', word: `${plural(claimed, 'part')} on hold`, more: reason };
  if (claimed > 0)
    return {
      tone: 'tide',
      word: `has ${plural(claimed, 'part')}`,
      more: 'Starting, or committing results.',
    };
  return { tone: 'mute', word: 'nothing', more: reason };
}

const isWorking = ({ runs, claimed, reason }: MemberStatus) =>
  runs.length > 0 || (claimed > 0 && reason === '');

export function formatQueueStatus({
  members,
  waiting,
  claimed,
  leasedItems,
  homeGroup,
}: JobStatus): string {
  const working = members.filter(isWorking).length;
  const who =
    working === 0
      ? claimed > 0 && members.every((member) => member.claimed === 0)
        ? 'The members that hold parts are not responding.'
        : leasedItems > 0 || homeGroup !== undefined
          ? 'No member of this group is working on the job.'
          : 'No member is working on the job.'
      : `${working} of ${plural(members.length, 'member')} ${working === 1 ? 'is' : 'are'} working on the job.`;
  const parts = `${plural(waiting, 'part waits', 'parts wait')} in this group's queue, ${claimed === 1 ? '1 is' : `${count(claimed)} are`} claimed.`;
  const leased =
    leasedItems === 0
      ? ''
      : ` ${plural(leasedItems, 'item is', 'items are')} leased to other groups.`;
  const home = homeGroup === undefined ? '' : ` Group ${homeGroup} coordinates the job.`;
  return `${who} ${parts}${leased}${home}`;
}

/** 'Item 3 so far: 12 min with quiet-otter, 40 min with brief-crow.' */
export const formatItemHistory = ({ item, runs }: ItemHistory): string =>
  `Item ${item} so far: ${runs.map(({ name, ms }) => `${duration(ms)} with ${name}`).join(', ')}.`;

/** The current donor of a long item, and the work lost if that donor vanishes. */
export function formatCurrentRun({ now }: ItemHistory): string {
  if (now === undefined) return 'Saved: the next donor resumes from the checkpoint.';
  const where = `Now with ${now.name}${now.progress === null ? '' : `, at ${percent(now.progress)}`}`;
  if (now.moving) return `${where}, and being copied to another donor while it runs.`;
  const unsaved = formatWholeSeconds(now.unsavedMsMax);
  const times = now.merges === 1 ? 'once' : plural(now.merges, 'time');
  const merged = now.merges === 0 ? '' : ` Its checkpoints were merged ${times}.`;
  return `${where}. If that machine went offline, up to ${unsaved} of work would be lost.${merged}`;
}

/**
 * True if nothing is claimed here or leased to another group. Only the job's home group can know
 * this.
 */
export const hasNoWorkers = ({ members, claimed, leasedItems, homeGroup }: JobStatus): boolean =>
  homeGroup === undefined &&
  claimed === 0 &&
  leasedItems === 0 &&
  members.every((member) => member.claimed === 0);
