// The reasons why a machine computes less or not at all, each with a message for its own user and
// one for other members. A newer tab may send an unknown code, for which `remoteReasonMessage`
// returns a generic message.
import { storeNodeReason } from './offer.ts';

/** How long a browser reports its user as active after input in any program. It accepts no less. */
export const userIdleMs = 60_000;

interface ReasonMessages {
  /** On the machine itself. */
  readonly here: string;
  /** About another member. */
  readonly there: string;
  /**
   * The label that follows a count of members. Reasons may share one if the difference does not
   * matter to a submitter.
   */
  readonly many: string;
}

const messages = {
  // No consent, or stopping.
  'not-asked': {
    here: 'Lull does not use this machine until you allow it.',
    there: 'This member is not donating; it only submits and monitors jobs.',
    many: 'not donating',
  },
  'not-donating': {
    here: 'This tab is not donating.',
    there: 'This member is not donating; it only submits and monitors jobs.',
    many: 'not donating',
  },
  'other-tab': {
    here: 'Another Lull tab is already open in this browser, so this one does not donate.',
    there: 'Another Lull tab is already open in this member’s browser.',
    many: 'a second tab of its browser',
  },
  finishing: {
    here: 'Lull is finishing the parts it has started, and will then stop.',
    there: 'This donor is finishing the parts it has started, and will then stop.',
    many: 'about to stop donating',
  },
  frozen: {
    here: 'The browser has put this tab to sleep.',
    there: 'The browser has put this donor’s tab to sleep.',
    many: 'put to sleep by the browser',
  },
  paused: {
    here: 'You have paused Lull.',
    there: 'This donor has been paused by its owner.',
    many: 'paused by their owner',
  },
  // The user is present.
  'in-use': {
    here: 'Somebody is using this machine, so Lull waits.',
    there: 'Somebody is using this donor’s machine.',
    many: 'in use by their owner',
  },
  shown: {
    here: 'This page has just become visible, so Lull waits.',
    there: 'This donor’s page has just become visible.',
    many: 'in use by their owner',
  },
  'in-use-elsewhere': {
    here: 'This machine has been in use within the last minute, so Lull waits.',
    there: 'This donor’s machine has been in use within the last minute.',
    many: 'in use by their owner',
  },
  cooling: {
    here: 'This machine was in use a moment ago, so Lull waits a little longer.',
    there: 'This donor’s machine was just in use. It starts once it has been idle long enough.',
    many: 'not idle long enough yet',
  },
  // The user's settings.
  schedule: {
    here: 'The current time is outside the hours that you chose for donating.',
    there: 'This donor is outside its scheduled hours.',
    many: 'outside the hours their owner chose',
  },
  'on-battery': {
    here: 'This machine is on battery, and your settings do not allow computing on battery.',
    there: 'This donor’s machine is on battery.',
    many: 'on battery',
  },
  metered: {
    here: 'This connection is metered or in data saver mode, and your settings do not allow using it.',
    there: 'This donor is on a metered connection.',
    many: 'on a metered connection',
  },
  'upload-used': {
    here: 'Your daily upload limit has been reached.',
    there: 'This donor has reached its daily upload limit.',
    many: 'at their daily traffic limit',
  },
  'download-used': {
    here: 'Your daily download limit has been reached.',
    there: 'This donor has reached its daily download limit.',
    many: 'at their daily traffic limit',
  },
  'memory-limit': {
    here: 'Your memory limit is too low for one worker.',
    there: 'This donor’s memory limit is too low for one worker.',
    many: 'not enough memory',
  },
  // The machine's capacity.
  'battery-low': {
    here: 'The battery is low, so Lull waits until it is charged.',
    there: 'This donor’s battery is low.',
    many: 'low on battery',
  },
  'memory-low': {
    here: 'This browser is low on memory, so Lull waits.',
    there: 'This donor’s browser is low on memory.',
    many: 'not enough memory',
  },
  'storage-full': {
    here: 'The browser’s storage quota for this site is full, so results cannot be stored.',
    there: 'This donor’s browser storage is full.',
    many: 'out of storage space',
  },
  pressure: {
    here: 'This machine is very busy with other programs, so Lull waits.',
    there: 'This donor’s machine is very busy with other programs.',
    many: 'busy with other programs',
  },
  yielding: {
    here: 'Other programs need the processor, so Lull yields to them.',
    there: 'Other programs on this donor’s machine need the processor.',
    many: 'busy with other programs',
  },
  'slow-page': {
    here: 'This page is slow to respond, so Lull computes less.',
    there: 'This donor’s page is slow to respond, so it computes less.',
    many: 'slow to respond',
  },
} as const satisfies Record<string, ReasonMessages>;

export type ReasonCode = keyof typeof messages;

export const reasonCodes = Object.keys(messages) as readonly ReasonCode[];

/** Codes from other peers are untrusted. */
const isKnown = (code: string): code is ReasonCode => Object.hasOwn(messages, code);

/**
 * Reasons that exist only for the user's convenience, and that the user may override for their own
 * job.
 */
const overridableReasons: ReadonlySet<string> = new Set<ReasonCode>([
  'in-use',
  'shown',
  'in-use-elsewhere',
  'cooling',
  'pressure',
  'yielding',
  'slow-page',
]);
export const isOverridableReason = (code: string): boolean => overridableReasons.has(code);

export const localReasonMessage = (code: ReasonCode): string => messages[code].here;

/** The message about another member, by the code in its offer; '' if nothing limits it. */
export function remoteReasonMessage(code: string): string {
  if (code === '') return '';
  if (code === storeNodeReason)
    return 'This store node stores jobs, files and results for every group, and does not compute.';
  return isKnown(code)
    ? messages[code].there
    : 'This donor is waiting for a reason that this version of Lull does not recognise.';
}

/** The label that follows a count of members: '3 members: in use by their owner'. */
export const reasonLabel = (code: string): string =>
  isKnown(code)
    ? messages[code].many
    : code === storeNodeReason
      ? 'only storing'
      : 'held back for another reason';
