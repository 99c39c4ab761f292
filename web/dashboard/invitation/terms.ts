// What a request for consent promises about the use of this device. Each promise depends on what the browser
// can sense, and on the limits that then apply.
import { bytes, plural } from '../../data/text/format.ts';
import { defaultLimits } from '../../protocol/contracts/default-limits.ts';
import type { Limits } from '../../protocol/contracts/resources.ts';
import { usableCores } from '../../protocol/contracts/usable-cores.ts';
import { pythonDownloadMB } from '../formatting/python-download.ts';
import { isMobile } from '../shell/is-mobile.ts';
import type { Invitation } from '../sources/profile-source.ts';

const size = (mebibytes: number) => bytes(mebibytes * 2 ** 20);

export type Terms = readonly (readonly [subject: string, promise: string])[];

const download = [
  'Download',
  `Python, about ${pythonDownloadMB} MB, and its packages, if a job needs them.`,
] as const;

export function termsOf({ known, inUse, machine: { cores, memoryMiB } }: Invitation): Terms {
  const request = 'As the sender asks, one core computes even while you work, and on battery.';
  if (known) {
    const earlier = 'You have been in this network before, and the limits you had there apply.';
    return [['Limits', inUse ? `${earlier} ${request}` : earlier], download];
  }
  const when = inUse ? `${request} More may while you are away.` : undefined;
  return termsOfLimits(defaultLimits(cores, memoryMiB), cores, when);
}

function whenOf({ whenBusy, coresInUse, onBattery, schedule }: Limits): string {
  const power =
    'getBattery' in navigator && !onBattery ? ', and not on battery' : ', even on battery';
  const hours = schedule.length === 0 ? '' : ' Your schedule applies.';
  if (whenBusy === 'ignore') return `Also while you use this device${power}.${hours}`;
  const alone = isMobile()
    ? `While this page is open and you do not touch it${power}.`
    : `While you leave this tab alone${power}. It yields to programs that need the processor.`;
  const inUse =
    coresInUse === 0 ? '' : ` Up to ${plural(coresInUse, 'core')} may go on while you work.`;
  return alone + inUse + hours;
}

export function termsOfLimits(limits: Limits, cores: number, when = whenOf(limits)): Terms {
  // Desktop browsers do not report a mobile connection.
  const knowsMobileData = (navigator as { connection?: { type?: string } }).connection?.type;
  const mobileData =
    knowsMobileData && !limits.onMetered
      ? ' It does not compute on mobile data.'
      : knowsMobileData || isMobile()
        ? ' That includes mobile data.'
        : '';
  return [
    ['When', when],
    [
      'Uses',
      `Up to ${usableCores(limits, cores)} of ${plural(cores, 'core')}, ${size(limits.memoryMiB)} of memory and ${size(limits.storageMiB)} of storage.`,
    ],
    [
      'Traffic',
      `Up to ${size(limits.downloadMiBPerDay)} down and ${size(limits.uploadMiBPerDay)} up a day.${mobileData}`,
    ],
    download,
  ];
}
