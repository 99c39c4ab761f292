// Implements job.overview(): decided ranges from the ledger, and claimed ranges from the queue.
import type { IdentityId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';
import { groupBy } from '../../../lib/collections/group-by.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { union, type RangeList } from '../../../lib/collections/range-list.ts';
import {
  ledgerContract,
  type DecidedSpan,
  type JobSummary,
} from '../../../protocol/contracts/ledger.ts';
import { usageContract, type Contributions } from '../../../protocol/contracts/usage.ts';
import type { Findings } from '../../../protocol/jobs/votes.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import type { ResultReader } from '../results/result-reader.ts';
import type { Overview, Span } from '../../api/types.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';

export const overviewSpansMax = 10_000;
/** How long one call may read bundles. A caller that watches a running job polls again soon. */
const bundleWaitMs = { running: 200, ended: 3_000 };

/**
 * Items that a group has leased and not yet delivered. A paused job's leases stay open for a while,
 * but nobody starts their items.
 */
export async function leasedRanges(bus: Bus, summary: JobSummary | undefined): Promise<RangeList> {
  if (summary?.sharding === undefined || hasEnded(summary) || summary.state === 'paused') return [];
  const reply = await bus.ask(ledgerContract.listLeases, { job: summary.id });
  return reply.ok ? union(reply.value.body.leases.flatMap(({ needed }) => needed)) : [];
}

const toSpan = ({
  range,
  outcome,
  by,
  shard,
}: Pick<DecidedSpan, 'range' | 'outcome' | 'by' | 'shard'>): Span => ({
  range,
  state: outcome === 'ok' ? 'committed' : 'failed',
  // A delivery is signed by the coordinator, who did not compute it.
  by: shard ? '' : by,
});

async function withdrawnSpans(bus: Bus, { id: job, withdrawn }: JobSummary): Promise<Span[]> {
  if (withdrawn === undefined) return [];
  const reply = await bus.ask(ledgerContract.listWithdrawn, { job });
  const { ranges } = valueOf(reply, 'The ledger did not respond').body;
  return ranges.map((range) => ({ range, state: 'withdrawn', by: '' }));
}

type Attribution = Pick<Contributions, 'contributors'> & { readonly unread: number };

/**
 * A pool releases its bundles with its results, and then only its statement names their donors.
 * Asking for that involves other peers, so it waits until the donors have no work.
 */
async function completeFromStatement(
  bus: Bus,
  summary: JobSummary,
  read: Attribution,
): Promise<Attribution> {
  const isAtRest = hasEnded(summary) || undecidedCount(summary) <= 0;
  if (read.unread === 0 || !summary.release?.received?.length || !isAtRest) return read;
  const reply = await bus.ask(
    usageContract.listStatements,
    { of: summary.id },
    { timeoutMs: 60_000 },
  );
  const statement = reply.ok ? reply.value.body.statements[0] : undefined;
  if (statement === undefined || (statement.unread ?? 0) >= read.unread) return read;
  const parts = new Map(read.contributors.map((one) => [one.identity, one.parts]));
  return {
    contributors: [...groupBy(statement.lines, ({ giver }) => giver)].map(([identity, lines]) => ({
      identity,
      items: lines.reduce((sum, { used }) => sum + (used.calls ?? 0), 0),
      // A statement does not count parts.
      parts: parts.get(identity) ?? 1,
      tookMs: lines.reduce((sum, { used }) => sum + (used.cpuMs ?? 0), 0),
    })),
    unread: statement.unread ?? 0,
  };
}

export async function overviewOf(
  bus: Bus,
  summary: JobSummary,
  reader: ResultReader,
  identityOf: (peer: string) => IdentityId | '',
): Promise<Overview> {
  const { id: job, items } = summary;
  const waitMs = hasEnded(summary) ? bundleWaitMs.ended : bundleWaitMs.running;
  const reply = await bus.ask(
    usageContract.getContributions,
    { job, waitMs },
    { timeoutMs: 60_000 },
  );
  const { authors, convicted, checks, ...read } = valueOf(reply, 'The ledger did not respond').body;
  const { contributors, unread } = await completeFromStatement(bus, summary, read);
  const inRoot = await reader.spans(0, items);
  // Only the root ledger knows which calls have raised or were withdrawn.
  const decided = overlaySpans(
    overlaySpans(
      await withdrawnSpans(bus, summary),
      inRoot.filter(({ raised }) => raised).map(toSpan),
    ),
    overlaySpans(authors.map(toSpan), inRoot.map(toSpan)),
  );
  const records = valueOf(
    await bus.ask(queueContract.listRecords, { job }),
    'The queue did not respond',
  ).body.records;
  const claimed: Span[] = records
    .filter((record) => record.state === 'claimed')
    .toSorted((a, b) => a.range[0] - b.range[0])
    .map((record) => ({
      range: record.range,
      state: 'claimed',
      by: record.owner === null ? '' : identityOf(record.owner),
    }));
  const leased = (await leasedRanges(bus, summary)).map((range): Span => ({
    range,
    state: 'claimed',
    by: '',
  }));
  return {
    ...(convicted.length > 0 && {
      caught: convicted.map(({ identity, again }) => ({
        identity,
        name: nameOf(identity),
        items: again,
      })),
    }),
    ...(checks && checkFields(checks)),
    ...(summary.audit && { checks: auditChecks(summary, summary.audit) }),
    ...(unread > 0 && { unattributed: unread }),
    spans: mergeAdjacentSpans(overlaySpans(overlaySpans(decided, claimed), leased)),
    contributors: contributors
      .map((contributor) => ({ ...contributor, name: nameOf(contributor.identity) }))
      .toSorted((a, b) => b.items - a.items),
  };
}

const checkFields = ({
  nearly,
  ...checks
}: Findings): Pick<Overview, 'checks' | 'nearlyEqual'> => ({
  checks,
  ...(nearly > 0 && { nearlyEqual: nearly }),
});

function auditChecks(
  { committed, failed }: JobSummary,
  { sampled, found }: NonNullable<JobSummary['audit']>,
): NonNullable<Overview['checks']> {
  const { mismatches = 0, voided = 0, donors = [] } = found ?? {};
  const decided = committed + failed;
  return {
    price: sampled === 0 || decided === 0 ? 0 : (decided + sampled + voided) / decided,
    disputed: 0,
    intervals: 0,
    faults: [],
    problem: '',
    audit: {
      sampled,
      mismatches,
      voided,
      donors: donors.map((identity) => ({ identity, name: nameOf(identity) })),
    },
  };
}

/**
 * Returns `upper` plus the parts of `lower` that it does not cover. Both are in ascending order,
 * and so is the result.
 */
export function overlaySpans(upper: readonly Span[], lower: readonly Span[]): Span[] {
  let reached = 0;
  // Claims may overlap each other.
  const disjoint = lower.map(({ range: [first, end], ...span }): Span => {
    return { range: [Math.max(first, reached), (reached = Math.max(end, reached))], ...span };
  });
  const covered = upper.map(({ range }) => range);
  return [...upper, ...uncovered(disjoint, covered)].toSorted((a, b) => a.range[0] - b.range[0]);
}

/**
 * Merges adjacent spans with the same state and author. If too many remain, merges those with the
 * same state.
 */
export function mergeAdjacentSpans(spans: readonly Span[]): Span[] {
  const joined = mergeWhere(spans, (a, b) => a.by === b.by && a.state === b.state);
  return joined.length <= overviewSpansMax
    ? joined
    : mergeWhere(joined, (a, b) => a.state === b.state).slice(0, overviewSpansMax);
}

function mergeWhere(spans: readonly Span[], alike: (a: Span, b: Span) => boolean): Span[] {
  const joined: Span[] = [];
  for (const span of spans) {
    const last = joined.at(-1);
    if (last !== undefined && last.range[1] === span.range[0] && alike(last, span)) {
      joined[joined.length - 1] = {
        range: [last.range[0], span.range[1]],
        state: span.state,
        by: last.by === span.by ? span.by : '',
      };
    } else joined.push(span);
  }
  return joined;
}
