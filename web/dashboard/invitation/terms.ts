// What an invitation promises about the use of this device. Each promise depends on what the browser
// can sense, and on the limits that apply after joining.
import { bytes, plural } from '../../data/text/format.ts';
import { defaultLimits } from '../../kernel/protocol/contracts/default-limits.ts';
import { usableCores } from '../../kernel/protocol/contracts/usable-cores.ts';
import { isMobile } from '../shell/is-mobile.ts';
import type { Invitation } from '../sources/profile-source.ts';

/** The files under `/engines` that a Python job loads. */
const pythonDownloadMB = 24;

const size = (mebibytes: number) => bytes(mebibytes * 2 ** 20);

/** Pairs of a subject and its promise. */
export function termsOf({
  known,
  inUse,
  machine,
}: Invitation): readonly (readonly [string, string])[] {
  const download = [
    'Download',
    `Python, about ${pythonDownloadMB} MB, and its packages, if a job needs them.`,
  ] as const;
  const request = 'As the sender asks, one core computes even while you work, and on battery.';
  if (known) {
    const earlier = 'You have been in this network before, and the limits you had there apply.';
    return [['Limits', inUse ? `${earlier} ${request}` : earlier], download];
  }
  const { cores, memoryMiB } = machine;
  const limits = defaultLimits(cores, memoryMiB);
  const power = 'getBattery' in navigator ? ', and not on battery' : ', even on battery';
  const when = isMobile()
    ? `While this page is open and you do not touch it${power}.`
    : `While you leave this tab alone${power}. It yields to programs that need the processor.`;
  // Desktop browsers do not report a mobile connection.
  const knowsMobileData = (navigator as { connection?: { type?: string } }).connection?.type;
  const mobileData = knowsMobileData
    ? ' It does not compute on mobile data.'
    : isMobile()
      ? ' That includes mobile data.'
      : '';
  return [
    ['When', inUse ? `${request} More may while you are away.` : when],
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
