// Resolves the deliveries of a root ledger to the parts behind them, by fetching and verifying
// their bundles.
//
// Running shards are never read; they deliver early instead. There is thus one read path, and a
// second group is asked for a copy before any reader sees a result.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { countItems, intersect, subtract } from '../../../../lib/collections/range-list.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { ReplyOf } from '../../../../protocol/contract.ts';
import type { DecidedSpan, ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { shardRangesMax, type Delivery } from '../../../../protocol/jobs/shard.ts';
import type { Bus } from '../../../../platform/service.ts';
import { decidedSpansIn, verifyBundleHeader, resultObjectsOf } from './bundle-header.ts';
import type { JobLog } from '../storage/job-log.ts';
import { spanRanges } from './job-router.ts';
import type { ComputedBody } from '../events/packed-events.ts';
import { votesByItem } from '../../../../protocol/formats/job-rules.ts';

const cachedBundlesMax = 32;
const readAhead = 6;
const fetchTimeoutMs = 60_000;
/** Backoff before an unreachable bundle is requested again. */
const retryAfterMs = 5_000;

export function deliveryOf({
  batch,
  round,
  range,
  result,
  shard,
}: ComputedBody): Delivery | undefined {
  return (
    shard && {
      lease: shard.lease,
      ...(batch && { batch }),
      round,
      ranges: subtract([range], shard.gaps),
      bundle: result,
      groups: shard.groups,
    }
  );
}

interface VerifiedShardBundle {
  readonly log: JobLog;
  /** Voters' results that were unreachable when it was packed. */
  readonly missing: ObjectId[];
}

export class ShardBundleReader {
  readonly #cache = new Map<
    string,
    { readonly bundle: Promise<Outcome<VerifiedShardBundle>>; expiresAt: number }
  >();
  readonly #convicted = new WeakMap<JobLog, IdentityId[]>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
  ) {}

  /** Faults: 'malformed' if the bundle is invalid; any other if it cannot be fetched now. */
  async open(root: JobLog, delivery: Delivery): Promise<Outcome<VerifiedShardBundle>> {
    const { clock } = this.platform;
    const key = JSON.stringify([root.id, delivery]);
    const cached = this.#cache.get(key);
    const entry =
      cached !== undefined && clock.now() < cached.expiresAt
        ? cached
        : { bundle: this.#load(root, delivery), expiresAt: Infinity };
    this.#cache.delete(key);
    this.#cache.set(key, entry);
    evictOldest(this.#cache, cachedBundlesMax);
    const bundle = await entry.bundle;
    // The blocks service may have evicted the bundle's index meanwhile.
    if (bundle.ok && entry === cached)
      await this.bus.ask(blocksContract.openBundle, {
        id: delivery.bundle,
        groups: delivery.groups,
      });
    if (!bundle.ok) entry.expiresAt = Math.min(entry.expiresAt, clock.now() + retryAfterMs);
    else
      this.#convicted.set(root, [
        ...new Set([...this.convictedIn(root), ...(bundle.value.log.fold.votes?.convicted ?? [])]),
      ]);
    return bundle;
  }

  /** Who was outvoted in the bundles that this tab has read. */
  convictedIn(root: JobLog): IdentityId[] {
    return this.#convicted.get(root) ?? [];
  }

  /** What the root ledger records of a valid delivery. */
  async verify(
    root: JobLog,
    delivery: Delivery,
  ): Promise<Outcome<ReplyOf<typeof ledgerContract.verifyBundle>>> {
    const bundle = await this.#load(root, delivery);
    if (!bundle.ok) return bundle;
    let tookMs = 0;
    for (const { event } of bundle.value.log.computed()) {
      const { range, tookMs: partMs } = event.body;
      tookMs +=
        Math.min(partMs / countItems([range]), root.manifest.itemMs) *
        countItems(intersect([range], delivery.ranges));
    }
    const failed = decidedSpansIn(bundle.value.log, delivery.ranges).filter(
      ({ outcome }) => outcome === 'failed',
    );
    const nondeterministic = spanRanges(
      failed.filter(({ checked }) => checked?.nondeterministic),
    ).slice(0, shardRangesMax);
    return success({
      failed: spanRanges(failed),
      ...(nondeterministic.length > 0 &&
        votesByItem(root.manifest) && { unsteady: nondeterministic }),
      tookMs,
    });
  }

  /** Like the fold's `decidedSpans`, with each delivery replaced by its parts. */
  async decidedSpans(root: JobLog, [from, end]: Range, max: number): Promise<DecidedSpan[]> {
    const coarse = root.fold.decidedSpans(
      from,
      root.fold.decidedSpans(from, max, end).length + readAhead,
    );
    const deliveries = new Map<string, Delivery>();
    for (const { event, shard } of coarse)
      if (shard !== undefined && !deliveries.has(event))
        deliveries.set(event, deliveryOf(root.computedBody(event))!);
    const upcoming = [...deliveries.values()];
    const opened = new Map<Delivery, Outcome<VerifiedShardBundle>>();
    const spans: DecidedSpan[] = [];
    for (const span of coarse) {
      if (spans.length >= max || span.range[0] >= end) break;
      const delivery = deliveries.get(span.event);
      if (delivery !== undefined && !opened.has(delivery)) {
        for (const next of upcoming.slice(opened.size + 1, opened.size + readAhead))
          void this.open(root, next);
        opened.set(delivery, await this.open(root, delivery));
      }
      for (const part of delivery === undefined
        ? [span]
        : partsOf(span, opened.get(delivery)!, end))
        spans.push(part);
    }
    return spans.slice(0, max);
  }

  async #load(root: JobLog, delivery: Delivery): Promise<Outcome<VerifiedShardBundle>> {
    const { bundle: id, groups, ranges } = delivery;
    const reply = await this.bus.ask(
      blocksContract.openBundle,
      { id, groups },
      { timeoutMs: fetchTimeoutMs },
    );
    if (!reply.ok) return reply;
    const { body, buffers } = reply.value;
    const log = await verifyBundleHeader(this.platform, root, delivery, buffers[body.header]!);
    if (log === undefined)
      return failure('malformed', 'The events in the bundle do not decide the delivered items.');
    const objects = new Set(body.objects);
    const results = decidedSpansIn(log, ranges).map(resultObjectsOf);
    const missing = [...new Set(results.flat())].filter((result) => !objects.has(result));
    return results.every((votes) => votes.some((result) => objects.has(result)))
      ? success({ log, missing })
      : failure('malformed', 'The bundle lacks results of the delivered items.');
  }
}

function partsOf(
  span: DecidedSpan,
  bundle: Outcome<VerifiedShardBundle>,
  end: number,
): DecidedSpan[] {
  const { range, outcome, accepted, raised } = span;
  const shard = span.shard!;
  if (!bundle.ok)
    return [
      {
        ...span,
        shard: { ...shard, problem: bundle.fault.code === 'malformed' ? 'invalid' : 'unreachable' },
      },
    ];
  const parts = decidedSpansIn(bundle.value.log, [[range[0], Math.min(range[1], end)]]);
  if (span.checked?.nondeterministic)
    return parts.map((part) => ({ ...part, outcome, accepted, shard, checked: span.checked }));
  // For the shard, a call that raised has succeeded.
  if (!raised && parts.some((part) => part.outcome !== outcome))
    return [{ ...span, shard: { ...shard, problem: 'invalid' } }];
  // A shard's votes are final, but audits happen in the root ledger.
  const provisional = span.checked?.provisional ?? false;
  return parts.map((part) => ({
    ...part,
    outcome,
    accepted,
    ...(raised && { raised }),
    shard,
    ...(part.checked && { checked: { ...part.checked, provisional } }),
  }));
}
