// Why a member runs nothing of a job: either what holds back all its work (reasons.ts), or a reason from this list, which is about the job.
// Only its code is sent, and whoever shows it has the words. A donor's own choice is sent as one code, whatever the choice was.
import { reasonOfMany, reasonThere } from './reasons.ts';

const said = {
  'job-memory': { there: 'Its person allows less memory than the job asks for.', many: 'not enough memory' },
  'other-math': { there: 'The job is for one engine only, and its browser computes other last digits.', many: 'another browser engine' },
  'not-chosen': { there: 'Its person chose not to run such jobs.', many: 'their owner chose not to run it' },
  unloadable: { there: 'The code of the job cannot be loaded there.', many: 'cannot load its code' },
  'no-engine': {
    there: 'Its page has nothing that runs such code: it may be older than the site, and then reloading it helps.',
    many: 'have nothing that runs such code',
  },
  'no-data': {
    there: 'It cannot get data of the job from those who are here: whoever has it may have to come back.',
    many: 'unable to get its data from those who are here',
  },
  'no-storage': { there: 'It has results of the job that no store has room for.', many: 'waiting for storage for its results' },
  broken: { there: 'A part of the job went wrong there: it tries again in a while.', many: 'tried it in vain just now' },
  'ledger-full': { there: 'Its share of the ledger is full, so it cannot record results.', many: 'no room in the ledger' },
  'other-jobs': { there: 'It works on other jobs.', many: 'at work on other jobs' },
  'none-free': { there: 'No part of the job is free for it.', many: 'idle, and no part is free' },
  'about-to': { there: 'It is about to take a part.', many: 'about to take a part' },
  'nothing-wanted': { there: 'The job asks for nothing now.', many: 'idle, and nothing is asked for' },
  'not-known': { there: 'It has not heard of the job yet.', many: 'not aware of the job yet' },
  outdated: { there: 'Its tab runs an older version of Lull and must be reloaded.', many: 'an older version of Lull' },
  starting: { there: 'It has just been opened.', many: 'just opened' },
  silent: { there: 'It has not answered.', many: 'not answering' },
} as const;

export type ExclusionCode = keyof typeof said;

export const noStorageReason =
  'Waiting for storage: there is no room to keep the results. The job continues when a donor joins, or a storage limit or quota is raised.';

export const noDonorRunningReason = 'No donor is running the job.';
export const noDonorReason = 'Waiting for a donor to join.';
export const noIdleDonorReason = 'Waiting for an idle donor: all machines are in use or paused.';

/** Whether a job's reason says that nobody is running it. Others are remarks on a job that goes on. */
export const isStallReason = (reason: string): boolean => reason.startsWith('Waiting for ') || reason.startsWith(noDonorRunningReason);

const isOurs = (code: string): code is ExclusionCode => Object.hasOwn(said, code);

/** About another member; '' if nothing keeps the job from it. */
export const exclusionThere = (code: string): string => (isOurs(code) ? said[code].there : reasonThere(code));

const ofMany = (code: string): string => (isOurs(code) ? said[code].many : reasonOfMany(code));

/** How many members have the same reason. */
export interface Constraint {
  readonly members: number;
  /** What follows the number. */
  readonly words: string;
}

/**
 * How many members each reason keeps away, the largest number first, then by the words. Reasons with the same words are counted together,
 * and '' is left out.
 */
export function constraintsOf(codes: readonly string[]): Constraint[] {
  const counts = new Map<string, number>();
  for (const code of codes) if (code !== '') counts.set(ofMany(code), (counts.get(ofMany(code)) ?? 0) + 1);
  return [...counts]
    .map(([words, members]) => ({ words, members }))
    .toSorted((a, b) => b.members - a.members || (a.words < b.words ? -1 : 1));
}

/** '3 members: in use by their owner; 2: not enough memory.' '' if there are none. */
export function constraintSentence(constraints: readonly Constraint[]): string {
  const counted = constraints.map(
    ({ members, words }, at) => `${members}${at > 0 ? '' : members === 1 ? ' member' : ' members'}: ${words}`,
  );
  return counted.length === 0 ? '' : `${counted.join('; ')}.`;
}
