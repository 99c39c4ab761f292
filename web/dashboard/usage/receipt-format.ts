// Formats a donor's receipts as labels and as a JSON file.
import { nameOf } from '../../lib/identity/generated-names.ts';
import { plural } from '../../data/text/format.ts';
import type { Receipt } from '../sources/donor-source.ts';

/** How the parts of a job ended here, the most frequent first. */
export function formatVerdicts({ verdicts }: Pick<Receipt, 'verdicts'>): string {
  const counts: readonly [number, string][] = [
    [verdicts.finished, 'computed'],
    [verdicts.stopped, 'returned unfinished'],
    [verdicts.died, 'crashed'],
    [verdicts.unloadable, 'could not be loaded'],
    [verdicts['no-data'], 'had no data'],
  ];
  const ended = counts.filter(([times]) => times > 0).toSorted(([a], [b]) => b - a);
  return ended.map(([times, label]) => `${times} ${label}`).join(', ');
}

export interface ReceiptsHead {
  readonly identity: string;
  /** ms since 1970. */
  readonly writtenAt: number;
}

/** A file for the donor's own records; times as ISO 8601, CPU in seconds. */
export function receiptsFile(
  receipts: readonly Receipt[],
  { identity, writtenAt }: ReceiptsHead,
): string {
  const rows = receipts.map((receipt) => ({
    job: receipt.job,
    name: receipt.name,
    codeHash: receipt.codeHash,
    submitter: { identity: receipt.submitter, name: nameOf(receipt.submitter) },
    from: new Date(receipt.firstAt).toISOString(),
    until: new Date(receipt.lastAt).toISOString(),
    parts: receipt.parts,
    items: receipt.items,
    itemsFailed: receipt.failed,
    cpuSeconds: Math.round(receipt.cpuMs / 10) / 100,
    resultBytes: receipt.bytes,
    verdicts: receipt.verdicts,
  }));
  const donor = { identity, name: nameOf(identity) };
  return `${JSON.stringify({ lull: 'what this machine did', donor, writtenAt: new Date(writtenAt).toISOString(), jobs: rows }, null, 2)}\n`;
}

export const receiptsSummary = (receipts: readonly Receipt[]) =>
  `${plural(receipts.length, 'job')}, ${plural(
    receipts.reduce((sum, { parts }) => sum + parts, 0),
    'part',
  )}`;
