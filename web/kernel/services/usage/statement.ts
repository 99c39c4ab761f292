// A job's statement: a fold of the manifest, which the taker has signed, and the deciding events, which the givers have. Pure.
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import { addUsed, monthOf, roundUsed, type Used } from '../../lib/used.ts';
import type { ComputedPart, DecidedSpan } from '../../protocol/contracts/ledger.ts';
import type { JobManifest } from '../../protocol/job-manifest.ts';
import type { UsageLine } from '../../protocol/usage.ts';

/** A computed event, and how many of its items count. */
export interface Credit {
  readonly part: ComputedPart;
  readonly items: number;
}

/** What a result object says of itself. */
export interface Reading {
  readonly by: IdentityId;
  /** Undefined if it was stored by a tab that does not meter. */
  readonly used: Used | undefined;
}

export const itemsOf = ({ range }: Pick<ComputedPart, 'range'>): number => range[1] - range[0];

/** An item counts once for whoever decided it, and once for each who had to agree. So an event that is sent or signed again earns nothing. */
export function creditsOf(spans: readonly DecidedSpan[], parts: readonly ComputedPart[]): Credit[] {
  const byEvent = new Map(parts.map((part) => [part.event, part]));
  // Of several events with one answer, every tab must take the same.
  const answers = spans.some(({ checked }) => checked) ? parts.toSorted((a, b) => (a.event < b.event ? 1 : -1)) : [];
  const byAnswer = new Map(answers.map((part) => [[part.by, part.result, part.range].join(), part]));
  const counted = new Map<ComputedPart, number>();
  for (const span of spans) {
    const { checked } = span;
    const agreeing = checked?.others.map(({ by, result }) => byAnswer.get([by, result, checked.range].join())) ?? [];
    for (const part of [byEvent.get(span.event), ...agreeing]) if (part) counted.set(part, (counted.get(part) ?? 0) + itemsOf(span));
  }
  return [...counted].map(([part, items]) => ({ part, items }));
}

/** How much of a reading belongs to the credit. 0 if the reading is somebody else's, or is of fewer items than the event names. */
export function shareOf({ part, items }: Credit, reading: Reading | undefined): number {
  const metered = reading?.used?.calls ?? 0;
  return reading?.by === part.by && metered >= itemsOf(part) ? items / metered : 0;
}

export function linesOf(
  { submitter: taker, createdAt, expires, itemMs }: Pick<JobManifest, 'submitter' | 'createdAt' | 'expires' | 'itemMs'>,
  credits: readonly Credit[],
  readings: ReadonlyMap<ObjectId, Reading>,
): UsageLine[] {
  const lines = new Map<string, UsageLine>();
  for (const credit of credits) {
    const { part, items } = credit;
    const { by: giver, team } = part;
    // Both the date and the time taken are the giver's word, within the bounds that the taker has signed.
    const month = monthOf(Math.min(Math.max(part.at, createdAt), expires));
    const cpuMs = items * Math.min(part.tookMs / itemsOf(part), itemMs);
    const reading = readings.get(part.result);
    const share = shareOf(credit, reading);
    const metered = share === 0 ? { unmetered: items } : addUsed({ unmetered: 0 }, reading!.used!, share);
    const key = [month, giver, team].join();
    const used = addUsed(lines.get(key)?.used ?? {}, { ...metered, calls: items, cpuMs, users: 1 });
    lines.set(key, { month, giver, taker, ...(team !== undefined && { team }), used });
  }
  return [...lines.values()].map((line) => ({ ...line, used: roundUsed(line.used) }));
}
