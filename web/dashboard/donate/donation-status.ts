// Derives the Donate page's heading and status text from the kernel's resource state.
import type { Running } from '../../protocol/contracts/executor.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { usableCores } from '../../protocol/contracts/usable-cores.ts';
import { describeLoading } from '../../data/text/describe-activity.ts';
import { percent, plural, formatWholeSeconds } from '../../data/text/format.ts';
import { localReasonMessage, userIdleMs } from '../../protocol/donors/idle-reasons.ts';
import { countBusyCores } from '../sources/busy-cores.ts';
import { donorWorkOf } from '../sources/donor-work.ts';

export interface DonationStatus {
  readonly heading: string;
  readonly message: string;
  readonly tone: 'tide' | 'dusk' | 'mute';
  /** The secondary reasons that limit work, one message each. */
  readonly otherReasons: readonly string[];
  /** The large figure beside the chart, and its caption. */
  readonly now: { readonly text: string; readonly below: string };
}

export const secondTabHeading = 'Lull is already open in another tab';

/** In whole minutes, so that a page with nothing to do is not painted every second. */
function idleFor(ms: number): string {
  if (ms < 60_000) return 'idle';
  return `idle ${ms < 3_600_000 ? `${Math.floor(ms / 60_000)} min` : formatWholeSeconds(ms)}`;
}

/** @param ageMs how long ago `resources` was published */
export function donationStatusOf(
  resources: ResourceState,
  running: readonly Running[],
  ageMs: number,
  waitingFor: string,
): DonationStatus {
  // Nothing limits the user's own job while it is computed anyway.
  const others = resources.anyway?.alone === true ? [] : resources.reasons.slice(1);
  // The scheduler gives no reason while it holds a part.
  const wait = waitingFor || 'Its next work is about to start.';
  const otherReasons = others.map(({ sentence }) => sentence);
  const mayWork = resources.workersAllowed > 0 && resources.donating && !resources.finishing;
  return {
    otherReasons,
    ...mainStatus(resources, running, ageMs, wait),
    ...(mayWork && statusWithHeldParts(resources, running)),
  };
}

/** What differs if the tab holds parts, but computes none of them. */
function statusWithHeldParts(
  { limits }: ResourceState,
  running: readonly Running[],
): Partial<DonationStatus> {
  switch (donorWorkOf(running)) {
    case 'throttled':
      return {
        heading: 'Lull is waiting',
        message: localReasonMessage('yielding'),
        tone: 'dusk',
        now: { text: 'waiting', below: 'until the processor is free' },
      };
    case 'loading': {
      const loading = running.find((run) => run.loading)!.loading!;
      return {
        message: `This tab is loading ${describeLoading(loading)}.`,
        now: {
          text: 'loading',
          below: `${percent(loading.doneBytes / (loading.totalBytes || 1))} of the ${loading.what}`,
        },
      };
    }
    case 'preparing':
      return limits.shareOfTime < 100 && running.some(({ phase }) => phase === 'waiting')
        ? {
            message: 'Lull pauses between parts, to stay within your share of time.',
            now: { text: 'pausing', below: 'between parts' },
          }
        : {
            message: 'This tab is preparing its next part.',
            now: { text: 'preparing', below: 'the next part' },
          };
    case 'computing':
    case 'none':
      return {};
  }
}

const computingCaption = ({ limits: { shareOfTime } }: ResourceState) =>
  shareOfTime < 100 ? `computing ${shareOfTime} % of the time` : 'computing';

function mainStatus(
  resources: ResourceState,
  running: readonly Running[],
  ageMs: number,
  waitingFor: string,
): Omit<DonationStatus, 'otherReasons'> & Partial<DonationStatus> {
  const { state, limits, reason } = resources;
  const busy = countBusyCores(running);
  const max = usableCores(limits, resources.coresOfMachine);
  // A machine that is busy has no time to wait for, and reports 0.
  const countdown = resources.resumesInMs
    ? `resumes in ${formatWholeSeconds(Math.max(1_000, resources.resumesInMs - ageMs))}`
    : undefined;
  switch (state) {
    case 'stopped': {
      const parts = running.filter(({ phase }) => phase === 'running').length;
      return {
        heading: resources.finishing ? 'Lull is about to stop' : 'Lull is asleep',
        message: reason.sentence,
        tone: 'dusk',
        now: {
          text: resources.finishing ? 'finishing' : 'asleep',
          below: parts > 0 ? `${plural(parts, 'part')} to go` : 'until this tab wakes up',
        },
      };
    }
    case 'constrained':
      return {
        heading: 'Lull is waiting',
        message: reason.sentence,
        tone: 'dusk',
        now: {
          text: 'waiting',
          below: countdown ?? 'until that changes',
        },
      };
    case 'off':
      return {
        heading: 'This tab is not donating',
        message: 'Start whenever you like; stop whenever you like.',
        tone: 'mute',
        now: { text: 'off', below: `${plural(max, 'core')} could help` },
      };
    case 'in use':
    case 'cooling': {
      if (resources.workersAllowed > 0) return statusWhileInUse(resources, busy, waitingFor);

      // The browser counts input on this page too, so it delays work whichever reason is shown.
      const seesAllInput = resources.signals.person === 'active';
      const waitMs = Math.max(limits.idleAfterSeconds * 1000, seesAllInput ? userIdleMs : 0);
      return {
        heading: 'Somebody is using this machine, so Lull waits',
        message: `Work resumes ${formatWholeSeconds(waitMs)} after the last touch${seesAllInput ? ', here or in another program' : ''}.`,
        ...(reason.code !== 'in-use' && { otherReasons: [reason.sentence] }),
        tone: 'dusk',
        now: { text: 'waiting', below: (!seesAllInput && countdown) || 'until nobody touches it' },
      };
    }
    case 'idle': {
      const always = limits.whenBusy === 'ignore';
      const computing = `${busy} of ${plural(resources.coresOfMachine, 'core')} ${busy === 1 ? 'is' : 'are'} computing`;
      const quietMs = resources.quietMs + ageMs;
      const message =
        busy > 0
          ? always
            ? `${computing}, even while this machine is in use, as you allow.`
            : `${reason.code === '' ? 'Nobody is using this tab, so' : `${reason.sentence} Now`} ${computing}. ${effectOfTouch(busy, limits.coresInUse)}`
          : resources.workersAllowed === 0
            ? reason.sentence
            : `${reason.code === '' ? (always ? 'This machine is ready, even while it is in use.' : 'Nobody is using this tab, and it is ready.') : reason.sentence} ${waitingFor}`;
      return {
        heading: 'This tab is donating its idle time',
        message,
        tone: 'tide',
        now: {
          text: busy > 0 ? plural(busy, 'core') : 'ready',
          below: busy > 0 ? computingCaption(resources) : idleFor(quietMs),
        },
      };
    }
  }
}

function effectOfTouch(busy: number, coresInUse: number): string {
  if (coresInUse > 0) return `Up to ${plural(coresInUse, 'core')} may go on while you are here.`;
  return `Touch this page and ${busy === 1 ? 'it stops' : 'they stop'} instantly.`;
}

/** Busy because of other programs, not because of the user. */
const isBusy = ({ reason: { code } }: ResourceState) =>
  code === 'pressure' || code === 'yielding' || code === 'slow-page';

/** The status while the user is present and has allowed computing. */
function statusWhileInUse(
  resources: ResourceState,
  busy: number,
  waitingFor: string,
): Omit<DonationStatus, 'otherReasons'> {
  const { anyway, coresOfMachine, workersAllowed } = resources;
  const whose = anyway?.alone === true ? 'for your own job only' : 'as you allow';
  return {
    heading: isBusy(resources)
      ? 'Lull computes although this machine is busy'
      : 'Lull computes while you use this machine',
    message:
      busy > 0
        ? `${busy} of ${plural(coresOfMachine, 'core')} ${busy === 1 ? 'is' : 'are'} computing, ${whose}.`
        : `Lull may use ${plural(workersAllowed, 'core')} now, ${whose}. ${waitingFor}`,
    tone: 'tide',
    now: {
      text: busy > 0 ? plural(busy, 'core') : 'ready',
      below: busy > 0 ? computingCaption(resources) : 'while you are here',
    },
  };
}
