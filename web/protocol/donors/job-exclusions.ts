// Why a member is not working on a job: either a machine-wide reason
// (protocol/donors/idle-reasons.ts), or a job-specific one from this list. Only the code is sent,
// and the receiver supplies the message. All of a donor's job filters share one code.
import { reasonLabel, remoteReasonMessage } from './idle-reasons.ts';

export const safariRemedy =
  'Its owner can allow Python and compiled programs on the Donate page, or open the link in Chrome, Edge or Firefox on a computer.';

const messages = {
  'job-memory': {
    there: 'This donor allows less memory than the job needs.',
    many: 'not enough memory',
  },
  'job-traffic': {
    there: 'The job’s files exceed what is left of this donor’s daily download limit.',
    many: 'the job’s files exceed what is left of their daily download limit',
  },
  'other-math': {
    there: 'The job is limited to one browser engine, and this donor’s browser rounds differently.',
    many: 'another browser engine',
  },
  'not-chosen': {
    there: 'This donor’s settings exclude the job.',
    many: 'their owner chose not to run it',
  },
  unloadable: { there: 'This donor cannot load the job’s code.', many: 'cannot load the code' },
  'no-engine': {
    there:
      'This donor cannot start the job’s runtime. Its tab needs a reload, or its browser an update.',
    many: 'missing the runtime',
  },
  'no-wasm': {
    there: `This donor is in Safari, and runs only JavaScript. ${safariRemedy}`,
    many: 'Safari runs only JavaScript there (allow Python on its Donate page, or use Chrome, Edge or Firefox on a computer)',
  },
  'browser-limit': {
    there: 'An item needs a deeper stack or a feature that this donor’s Safari lacks.',
    many: 'an item exceeds Safari’s limits, such as its stack (use Chrome, Edge or Firefox on a computer)',
  },
  'no-data': {
    there:
      'This donor cannot fetch the job’s data from any online peer. A peer that holds it may have to come back.',
    many: 'unable to fetch the data from online peers',
  },
  'no-storage': {
    there: 'This donor has results that no store has space for.',
    many: 'waiting for storage for results',
  },
  broken: {
    there: 'A part of the job failed on this donor, which will retry shortly.',
    many: 'backing off after a failure',
  },
  voided: {
    there: 'The submitter has rejected this donor’s results.',
    many: 'excluded for invalid results',
  },
  'ledger-full': {
    there: 'This donor’s share of the ledger is full, so it cannot record results.',
    many: 'no room in the ledger',
  },
  'other-jobs': { there: 'This donor is working on other jobs.', many: 'working on other jobs' },
  'none-free': {
    there: 'No part of the job is available to this donor.',
    many: 'idle, with no work available',
  },
  'about-to': { there: 'This donor is about to claim a part.', many: 'about to start' },
  'nothing-wanted': { there: 'The job has no pending work.', many: 'idle, with no work pending' },
  'not-known': {
    there: 'This member has not received the job yet.',
    many: 'not aware of the job yet',
  },
  starting: { there: 'This member’s tab has just been opened.', many: 'just opened' },
  silent: { there: 'This member has not responded.', many: 'not responding' },
} as const;

export type ExclusionCode = keyof typeof messages;

const isExclusionCode = (code: string): code is ExclusionCode => Object.hasOwn(messages, code);

/** The message about another member; '' if it is not excluded. */
export const exclusionMessage = (code: string): string =>
  isExclusionCode(code) ? messages[code].there : remoteReasonMessage(code);

const labelOf = (code: string): string =>
  isExclusionCode(code) ? messages[code].many : reasonLabel(code);

/** How many members have the same reason. */
export interface Constraint {
  readonly members: number;
  /** The label that follows the count. */
  readonly words: string;
}

/**
 * Counts members by reason, sorted by descending count and then by label. Reasons with the same
 * label are counted together, and '' is ignored.
 */
export function constraintsOf(codes: readonly string[]): Constraint[] {
  const counts = new Map<string, number>();
  for (const code of codes)
    if (code !== '') counts.set(labelOf(code), (counts.get(labelOf(code)) ?? 0) + 1);
  return [...counts]
    .map(([words, members]) => ({ words, members }))
    .toSorted((a, b) => b.members - a.members || (a.words < b.words ? -1 : 1));
}

/** '3 members: in use by their owner; 2: not enough memory.' '' if there are none. */
export function formatConstraints(constraints: readonly Constraint[]): string {
  const counted = constraints.map(
    ({ members, words }, at) =>
      `${members}${at > 0 ? '' : members === 1 ? ' member' : ' members'}: ${words}`,
  );
  return counted.length === 0 ? '' : `${counted.join('; ')}.`;
}
