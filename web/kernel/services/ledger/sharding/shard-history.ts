// Read-only views of a root ledger's leases and deliveries, for the coordinator, and for
// statements, overviews and timelines.
import type { EventId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { intersect, subtract, union } from '../../../../lib/collections/range-list.ts';
import type { ReplyOf } from '../../../../protocol/contract.ts';
import type { LeaseChange } from '../../../../protocol/contracts/ledger-shards.ts';
import type { CountedDelivery, ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { decidedSpansIn } from './bundle-header.ts';
import { deliveryOf, type ShardBundleReader } from './bundle-reader.ts';
import type { JobLog } from '../storage/job-log.ts';

const eventsPerPage = 1_024;

export function leaseChanges(root: JobLog, from: number): { changes: LeaseChange[]; next: number } {
  const page = root.fold.leases.version === 0 ? [] : [...root.events(from, eventsPerPage)];
  const changes = page.flatMap(({ id: event, event: { actor: by, at, body } }): LeaseChange[] => {
    if (body.kind === 'leased')
      return [{ kind: 'leased', event, by, at, lease: event, ranges: body.ranges, group: body.to }];
    if (body.kind === 'revoked')
      return [{ kind: 'revoked', event, by, at, lease: body.lease, ranges: body.ranges }];
    if (body.kind !== 'computed' || body.shard === undefined) return [];
    const { range, round, shard, tookMs, failed } = body;
    const ranges = subtract([range], shard.gaps);
    return [
      {
        kind: 'delivered',
        event,
        by,
        at,
        lease: shard.lease,
        ranges,
        group: shard.groups[0]!,
        round,
        tookMs,
        failed: intersect(ranges, failed),
      },
    ];
  });
  return { changes, next: from + page.length };
}

export function countedDeliveries({ fold }: JobLog): CountedDelivery[] {
  if (fold.leases.version === 0) return [];
  const deliveries = new Map<EventId, CountedDelivery>();
  for (const { event, range, shard } of fold.decidedSpans(0, Infinity)) {
    if (shard === undefined) continue;
    if (!deliveries.has(event))
      deliveries.set(event, { event, group: shard.groups[0]!, ranges: [] });
    deliveries.get(event)!.ranges.push(range);
  }
  return [...deliveries.values()].map((delivery) => ({
    ...delivery,
    ranges: union(delivery.ranges),
  }));
}

/** @throws FaultError */
export async function readDelivery(
  bundles: ShardBundleReader,
  root: JobLog,
  event: EventId,
  within?: readonly Range[],
): Promise<ReplyOf<typeof ledgerContract.readDelivery>> {
  const delivery = root.fold.has(event) ? deliveryOf(root.computedBody(event)) : undefined;
  if (delivery === undefined) throw new FaultError('not-found', 'The job has no such delivery.');
  const { log, missing } = unwrap(await bundles.open(root, delivery));
  const ranges = intersect(delivery.ranges, within ?? delivery.ranges);
  const { votes } = log.fold;
  return {
    spans: decidedSpansIn(log, ranges),
    // The bundles of a checked shard repeat its earlier events.
    parts: log
      .parts(0, Infinity)
      .parts.filter(({ range }) => intersect([range], ranges).length > 0),
    missing,
    convicted: [...(votes?.convicted ?? [])],
    evidence: votes?.evidence(ranges) ?? [],
    checks: votes?.findings(ranges) ?? null,
  };
}
