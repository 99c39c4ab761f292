// Tallies which donor computed what, in one bundle or in many. Pure.
import { sumEvidence, type Evidence } from '../../../protocol/verification/liar-evidence.ts';
import type { ReplyOf } from '../../../protocol/contract.ts';
import type { ledgerContract, TeamContribution } from '../../../protocol/contracts/ledger.ts';
import type { Contributions } from '../../../protocol/contracts/usage.ts';
import { checksPerReplyMax, type Findings } from '../../../protocol/jobs/votes.ts';
import { partItemCount } from './compute-statement.ts';

const authorsMax = 10_000;

export type BundleContents = ReplyOf<typeof ledgerContract.readDelivery>;

export interface ContributionTally extends Contributions {
  readonly teamContributions: Omit<TeamContribution, 'job'>[];
  readonly evidence: Evidence[];
}

export function tallyOf({
  spans,
  parts,
  convicted,
  evidence,
  checks,
}: BundleContents): ContributionTally {
  const decided = new Map<string, number>();
  for (const span of spans)
    decided.set(span.event, (decided.get(span.event) ?? 0) + partItemCount(span));
  const shares = parts.map(({ event, by, tookMs, team }) => ({
    identity: by,
    items: decided.get(event) ?? 0,
    parts: 1,
    tookMs,
    team,
  }));
  return {
    contributors: shares.map(({ team: _team, ...share }) => share),
    teamContributions: shares.flatMap(({ tookMs: _tookMs, team, ...share }) =>
      team === undefined ? [] : [{ ...share, team }],
    ),
    authors: spans.map(({ range, by, outcome }) => ({ range, by, outcome })),
    // No lone result counts in a shard, so nothing has to be recomputed.
    convicted: convicted.map((identity) => ({ identity, again: 0 })),
    evidence,
    // What was disputed when the bundle was packed belongs to a later one.
    checks: checks && { ...checks, disputed: 0 },
  };
}

export function mergeTallies(tallies: readonly ContributionTally[]): ContributionTally {
  return {
    contributors: sumBy(
      tallies.flatMap(({ contributors }) => contributors),
      ['items', 'parts', 'tookMs'],
    ),
    teamContributions: sumBy(
      tallies.flatMap(({ teamContributions }) => teamContributions),
      ['items', 'parts'],
    ),
    authors: tallies
      .flatMap(({ authors }) => authors)
      .toSorted((a, b) => a.range[0] - b.range[0])
      .slice(0, authorsMax),
    convicted: sumBy(
      tallies.flatMap(({ convicted }) => convicted),
      ['again'],
    ),
    evidence: sumEvidence(tallies.flatMap(({ evidence }) => evidence)),
    checks: mergeChecks(tallies),
  };
}

/** One row for each identity and team. */
function sumBy<
  Field extends string,
  Row extends { identity: string; team?: string } & Record<Field, number>,
>(rows: readonly Row[], fields: readonly Field[]): Row[] {
  const sums = new Map<string, Row>();
  for (const row of rows) {
    const key = row.identity + (row.team ?? '');
    const sum: Record<Field, number> | undefined = sums.get(key);
    if (sum === undefined) sums.set(key, { ...row });
    else for (const field of fields) sum[field] += row[field];
  }
  return [...sums.values()];
}

function mergeChecks(tallies: readonly ContributionTally[]): Findings | null {
  const all = tallies.flatMap(({ checks, contributors }) =>
    checks === null
      ? []
      : [{ ...checks, items: contributors.reduce((sum, { items }) => sum + items, 0) }],
  );
  if (all.length <= 1) return tallies.find(({ checks }) => checks !== null)?.checks ?? null;
  const total = (of: (checks: (typeof all)[number]) => number) =>
    all.reduce((sum, checks) => sum + of(checks), 0);
  const pricedItems = total(({ price, items }) => (price > 0 ? items : 0));
  return {
    price: total(({ price, items }) => price * items) / Math.max(1, pricedItems),
    disputed: total(({ disputed }) => disputed),
    nearly: total(({ nearly }) => nearly),
    intervals: total(({ intervals }) => intervals),
    faults: all.flatMap(({ faults }) => faults).slice(0, checksPerReplyMax),
    problem: all.find(({ problem }) => problem !== '')?.problem ?? '',
  };
}
