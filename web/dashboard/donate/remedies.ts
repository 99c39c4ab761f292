// What a donor can do about each reason for waiting: change a limit, or follow some advice.
import { bytes } from '../../data/text/format.ts';
import { workerMiB, type Limits, type ResourceState } from '../../protocol/contracts/resources.ts';
import type { ReasonCode } from '../../protocol/donors/idle-reasons.ts';

export interface Remedy {
  readonly advice?: string;
  readonly button?: { readonly label: string; readonly change: Partial<Limits> };
}

const size = (mebibytes: number) => bytes(mebibytes * 2 ** 20);

/** Twice today's traffic, in whole gibibytes. */
const raisedMiB = (usedMiB: number) => 1_024 * Math.max(1, Math.round(usedMiB / 512));

/** The remedy for the strongest reason; null if work may run, or if the page has its button anyway. */
export function remedyOf(resources: ResourceState, isMobile: boolean): Remedy | null {
  const { reason, workersAllowed, today } = resources;
  if (reason.code === '' || workersAllowed > 0) return null;
  const inUse: Remedy = {
    button: { label: 'Use one core while I am here', change: { coresInUse: 1 } },
  };
  const programs = isMobile ? 'apps' : 'programs';
  // These reasons give way to 'in-use' at a touch, so a button for them could not be pressed.
  const yielding: Remedy = {
    advice: `Close other ${programs}, or tick “Even while I use this machine” below.`,
  };
  const [uploadMiBPerDay, downloadMiBPerDay] = [
    raisedMiB(today.uploadMiB),
    raisedMiB(today.downloadMiB),
  ];
  const memoryMiB = 4 * workerMiB;
  const remedies: Record<ReasonCode, Remedy | null> = {
    'not-asked': null,
    'not-donating': null,
    'other-tab': null,
    finishing: null,
    paused: null,
    frozen: { advice: 'Keep this tab in front.' },
    'in-use': inUse,
    shown: inUse,
    'in-use-elsewhere': inUse,
    cooling: inUse,
    schedule: { button: { label: 'Compute at any hour', change: { schedule: [] } } },
    'on-battery': {
      button: { label: 'Compute on battery', change: { onBattery: true } },
      advice: 'Or plug it in.',
    },
    metered: {
      button: { label: 'Use this connection', change: { onMetered: true } },
      advice: isMobile ? 'Or switch to Wi-Fi.' : 'Or turn off data saving.',
    },
    'upload-used': {
      button: { label: `Upload up to ${size(uploadMiBPerDay)} a day`, change: { uploadMiBPerDay } },
      advice: 'Or wait until tomorrow.',
    },
    'download-used': {
      button: {
        label: `Download up to ${size(downloadMiBPerDay)} a day`,
        change: { downloadMiBPerDay },
      },
      advice: 'Or wait until tomorrow.',
    },
    'memory-limit': { button: { label: `Allow ${size(memoryMiB)}`, change: { memoryMiB } } },
    'battery-low': { advice: 'Plug it in.' },
    'memory-low': { advice: 'Reload this page to free its memory.' },
    'storage-full': { advice: `Free some space on this ${isMobile ? 'device' : 'disk'}.` },
    pressure: {
      button: { label: 'Compute even when busy', change: { whenBusy: 'ignore' } },
      advice: `It then computes while you work too. Or close other ${programs}.`,
    },
    yielding,
    'slow-page': yielding,
  };
  return remedies[reason.code];
}
