// Packs and verifies a bundle's header: the signed events that decide its items. Every reader
// verifies and folds them, and trusts no summary.
import * as v from 'valibot';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { intersect, subtract, union } from '../../../../lib/collections/range-list.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import {
  eventsPerExchangeMax,
  eventsPerJobMax,
  exchangeBytesMax,
} from '../../../../protocol/limits.ts';
import { exportedSpansMax } from '../../../../protocol/contracts/ledger-shards.ts';
import type { DecidedSpan } from '../../../../protocol/contracts/ledger.ts';
import { signedEventSchema } from '../../../../protocol/jobs/ledger-event.ts';
import { isVoted } from '../../../../protocol/jobs/job-manifest.ts';
import { bytes, listOf, type Range } from '../../../../protocol/schemas.ts';
import { shardRangesMax, type ShardScope } from '../../../../protocol/jobs/shard.ts';
import { validateEvent } from '../events/validation.ts';
import { chunksOf } from '../sync/clock-exchange.ts';
import type { JobLog } from '../storage/job-log.ts';
import { spanRanges } from './job-router.ts';
import { unpackEvents } from '../events/packed-events.ts';
import { createShardLog } from './shard-log.ts';
import {
  verifyEventSignature,
  idOfEvent,
  type LedgerCrypto,
  type VerifiedJob,
} from '../events/signatures.ts';
import { decodeEvent } from '../../../../protocol/formats/signed-event.ts';

const headerSchema = v.strictObject({
  v: v.literal(1),
  pieces: v.array(
    v.strictObject({
      events: listOf(signedEventSchema, eventsPerExchangeMax),
      packed: v.optional(bytes(exchangeBytesMax)),
    }),
  ),
});

/** The objects that may hold a span's values. In a checked job any one of them is enough. */
export const resultObjectsOf = ({ result, checked }: DecidedSpan) => [
  result,
  ...(checked?.others.map((other) => other.result) ?? []),
];

export const decidedSpansIn = ({ fold }: JobLog, ranges: readonly Range[]): DecidedSpan[] =>
  ranges.flatMap(([first, end]) => fold.decidedSpans(first, Infinity, end));

/** Packs the decided items among `open`, as many as one event of the root ledger can describe. */
export function packBundleHeader(
  log: JobLog,
  open: readonly Range[],
): { header: Uint8Array; spans: DecidedSpan[] } {
  const all = decidedSpansIn(log, open).slice(0, exportedSpansMax);
  const failed = spanRanges(all.filter(({ outcome }) => outcome === 'failed'));
  const end = Math.min(
    ...[spanRanges(all), failed].map((ranges) => ranges[shardRangesMax]?.[0] ?? Infinity),
  );
  const spans = all.filter(({ range }) => range[1] <= end);
  const ranges = spanRanges(spans);
  // A vote depends on who was convicted in other parts, so a checked shard sends all of its events.
  const rows = isVoted(log.manifest)
    ? Array.from({ length: log.size }, (_, row) => row)
    : [...log.computed()]
        .filter(({ event }) => intersect([event.body.range], ranges).length > 0)
        .map(({ row }) => row);
  return { header: encodeWire({ v: 1, pieces: [...chunksOf(log, rows)] }), spans };
}

/** Undefined unless every event is authentic, and together they decide all of `scope.ranges`. */
export async function verifyBundleHeader(
  crypto: LedgerCrypto,
  root: VerifiedJob,
  scope: ShardScope,
  header: Uint8Array,
): Promise<JobLog | undefined> {
  const parsed = parse(headerSchema, decodeWire(header));
  if (!parsed.success) return undefined;
  const log = createShardLog(root, scope);
  for (const { events, packed } of parsed.output.pieces) {
    const unpacked = packed === undefined ? [] : unpackEvents(log.id, packed);
    if (unpacked === undefined || log.size > eventsPerJobMax) return undefined;
    const opening = [...events, ...unpacked.map(({ signed }) => signed)].map(async (signed) => {
      const event = decodeEvent(signed);
      if (
        event === undefined ||
        (validateEvent(event, log.id, log.manifest) ?? log.outOfScope(event.body)) !== undefined
      )
        return undefined;
      return (await verifyEventSignature(crypto, event, signed))
        ? { id: await idOfEvent(crypto, signed), event, signed }
        : undefined;
    });
    for (const opened of await Promise.all(opening)) {
      if (opened === undefined) return undefined;
      log.add(opened, false);
    }
  }
  return subtract(union(scope.ranges), spanRanges(decidedSpansIn(log, scope.ranges))).length === 0
    ? log
    : undefined;
}
