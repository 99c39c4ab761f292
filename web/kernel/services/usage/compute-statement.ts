// Computes a job's statement: a fold of the manifest, signed by the submitter, and the deciding
// events, signed by the donors. Pure.
//
// There is thus no second record that could disagree with the ledger. To keep events small, the
// result object holds the measurements, and the signed checkpoints that credit a moved item's
// earlier donors.
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import {
  addUsed,
  monthOf,
  roundUsed,
  type Resource,
  type ResourceUsage,
} from '../../../protocol/usage/resource-usage.ts';
import { computeTimeByDonor, type Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import type { ComputedPart, DecidedSpan } from '../../../protocol/contracts/ledger.ts';
import type { Statement } from '../../../protocol/contracts/usage.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';

/** A computed event, and those of its items that count. */
export interface Credit {
  readonly part: ComputedPart;
  readonly ranges: readonly Range[];
}

/** The usage that a result object reports. */
export interface PartMeasurement {
  readonly by: IdentityId;
  /** Undefined if it was stored by a tab that does not meter, or if its bundle lacks it. */
  readonly used: ResourceUsage | undefined;
  /** The receipts of its items' earlier donors, verified to be signed and to belong to this job. */
  readonly receipts?: readonly Checkpoint[];
}

export const partItemCount = ({ range }: Pick<ComputedPart, 'range'>): number =>
  range[1] - range[0];

/**
 * An item counts once for the donor that decided it, and once for each that had to agree. So a
 * resent or re-signed event earns nothing.
 */
export function creditsOf(spans: readonly DecidedSpan[], parts: readonly ComputedPart[]): Credit[] {
  const byEvent = new Map(parts.map((part) => [part.event, part]));
  // Of several events with the same result, every tab must pick the same one.
  const results = spans.some(({ checked }) => checked)
    ? parts.toSorted((a, b) => (a.event < b.event ? 1 : -1))
    : [];
  const byResult = new Map(
    results.map((part) => [[part.by, part.result, part.range].join(), part]),
  );
  const counted = new Map<ComputedPart, Range[]>();
  for (const span of spans) {
    const { checked } = span;
    const agreeing =
      checked?.others.map(({ by, result }) => byResult.get([by, result, checked.range].join())) ??
      [];
    for (const part of [byEvent.get(span.event), ...agreeing])
      if (part) {
        const ranges = counted.get(part) ?? [];
        ranges.push(span.range);
        counted.set(part, ranges);
      }
  }
  return [...counted].map(([part, ranges]) => ({ part, ranges }));
}

/**
 * The share of a measurement that belongs to the credit. 0 if it is another donor's, or covers
 * fewer items than the event.
 */
export function creditedShareOf(
  { part, ranges }: Credit,
  measurement: PartMeasurement | undefined,
): number {
  const metered = measurement?.used?.calls ?? 0;
  return measurement?.by === part.by && metered >= partItemCount(part)
    ? countItems(ranges) / metered
    : 0;
}

export function usageLinesOf(
  {
    submitter,
    createdAt,
    expires,
    itemMs,
  }: Pick<JobManifest, 'submitter' | 'createdAt' | 'expires' | 'itemMs'>,
  credits: readonly Credit[],
  measurements: ReadonlyMap<ObjectId, PartMeasurement>,
): UsageLine[] {
  const lines = new Map<string, UsageLine>();
  const add = (
    month: string,
    { by: donor, team }: Pick<ComputedPart, 'by' | 'team'>,
    more: ResourceUsage,
  ) => {
    const key = [month, donor, team].join();
    lines.set(key, {
      month,
      giver: donor,
      taker: submitter,
      ...(team !== undefined && { team }),
      used: addUsed(lines.get(key)?.used ?? {}, more),
    });
  };
  const redeemed = new Set<string>();
  // In the same order everywhere, because two results of a checked item may carry the same receipt.
  for (const credit of credits.toSorted((a, b) => (a.part.event < b.part.event ? -1 : 1))) {
    const { part } = credit;
    const items = countItems(credit.ranges);
    // The donor reports both the date and the duration, so they are clamped to the bounds that the
    // submitter signed.
    const month = monthOf(Math.min(Math.max(part.at, createdAt), expires));
    const msEach = Math.min(part.tookMs / partItemCount(part), itemMs);
    const measurement = measurements.get(part.result);
    const share = creditedShareOf(credit, measurement);
    const metered =
      share === 0 ? { unmetered: items } : addUsed({ unmetered: 0 }, measurement!.used!, share);
    add(month, part, { ...metered, calls: items, cpuMs: items * msEach, users: 1 });
    for (const { by, ms } of earlierSegments(
      credit,
      credits,
      share === 0 ? [] : (measurement!.receipts ?? []),
      itemMs - msEach,
      redeemed,
    ))
      add(month, { by }, { calls: 0, cpuMs: ms, users: 1, unmetered: 0 });
  }
  return [...lines.values()].map((line) => ({ ...line, used: roundUsed(line.used) }));
}

/**
 * A receipt counts once, and only for an item and round that count. Those of one item share
 * `budgetMs`, since identities are free.
 */
function earlierSegments(
  credit: Credit,
  credits: readonly Credit[],
  receipts: readonly Checkpoint[],
  budgetMs: number,
  redeemed: Set<string>,
) {
  const covers = ({ ranges }: Credit, item: number) =>
    ranges.some(([first, end]) => first <= item && item < end);
  // With 'intervals', the second result resumes from a state of the first, whose author is already
  // credited for that work.
  const isCredited = ({ item, by, since }: Checkpoint) =>
    since !== undefined &&
    credits.some((other) => other !== credit && other.part.by === by && covers(other, item));
  const valid = receipts.filter(
    ({ item, round }) => round === credit.part.round && covers(credit, item),
  );
  return [...new Set(valid.map(({ item }) => item))].flatMap((item) => {
    const ends = valid.filter((one) => one.item === item).toSorted((a, b) => a.step - b.step);
    const scale = Math.min(1, budgetMs / Math.max(1, ends.at(-1)!.step));
    return computeTimeByDonor(ends).flatMap(({ by, ms }, index) => {
      const key = [item, by, ends[index]!.step].join();
      if (redeemed.has(key) || ms * scale === 0 || isCredited(ends[index]!)) return [];
      redeemed.add(key);
      return [{ by, ms: ms * scale }];
    });
  });
}

export const callsIn = ({ lines }: Pick<Statement, 'lines'>): number =>
  lines.reduce((sum, { used }) => sum + (used.calls ?? 0), 0);

/** Raises the amounts of each line to those measured earlier, whose results may be gone by now. */
export function withEarlierAmounts(statement: Statement, earlier: Statement): Statement {
  const keyOf = ({ month, giver, team }: UsageLine) => [month, giver, team].join();
  const before = new Map(earlier.lines.map((line) => [keyOf(line), line.used]));
  const lines = statement.lines.map((line) => {
    const used = { ...line.used };
    const {
      calls = 0,
      cpuMs: _cpuMs,
      unmetered: _unmetered,
      ...measured
    } = before.get(keyOf(line)) ?? {};
    // A line that has lost items to another donor must lose their amounts too.
    if (!used.unmetered || calls > (used.calls ?? 0)) return line;
    for (const [resource, amount = 0] of Object.entries(measured) as [Resource, number?][])
      if (amount > (used[resource] ?? 0)) used[resource] = amount;
    return { ...line, used };
  });
  return { ...statement, lines };
}
