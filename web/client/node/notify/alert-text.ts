// Puts alerts into the text of a post. A job's name and errors are anybody's words, so they lose
// whatever a chat service would act on.
import type { StoreAlert } from '../store/store-messages.ts';
import { headlineOf } from '../../api/job-alerts.ts';
import { plural } from '../../../data/text/format.ts';
import { plainLine } from '../../../lib/identity/invite-link.ts';

const nameCharsMax = 80;
const detailCharsMax = 300;
/** ntfy takes at most 4096 bytes as a message. */
const textBytesMax = 3_500;

/** Slack's escapes would show literally in ntfy, so its control characters get lookalikes. */
const lookalikes: Readonly<Record<string, string>> = {
  '<': '‹',
  '>': '›',
  '&': '＆',
  '@': '＠',
  '\\': '＼',
  '“': "'",
  '”': "'",
};

function inert(text: string, charsMax: number): string {
  // Somebody may paste an invite link into a name, so nothing as long as a key is passed on.
  const withoutKeys = text.replaceAll(/[\w-]{40,}/g, '…');
  return plainLine(withoutKeys, charsMax)
    .replaceAll(/[<>&@\\“”]/g, (char) => lookalikes[char]!)
    .replaceAll('://', ':∕∕')
    .replaceAll(/\.(?=\p{L})/gu, '․');
}

/** What needs the owner comes first, and what does not fit is only counted. */
export function alertText(alerts: readonly StoreAlert[], linkOf: (job: string) => string): string {
  const urgency = ({ kind }: StoreAlert) => Number(kind === 'stalled' || kind === 'failed');
  let bytes = 0;
  const shown = alerts
    .toSorted((a, b) => urgency(b) - urgency(a))
    .map(
      ({ kind, job, name, detail }) =>
        `The job “${inert(name, nameCharsMax)}” ${headlineOf(kind)}. ${inert(detail, detailCharsMax)}\n${linkOf(job)}`,
    )
    .filter((paragraph) => (bytes += Buffer.byteLength(paragraph)) <= textBytesMax);
  const omitted = alerts.length - shown.length;
  const rest = `${plural(omitted, 'more job has', 'more jobs have')} ended or stalled.`;
  return [...shown, ...(omitted > 0 ? [rest] : [])].join('\n\n');
}
