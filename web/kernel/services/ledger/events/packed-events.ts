// The packed encoding of several events of one job, for snapshots and messages. Shared fields are
// written once, hashes are bytes, and each event keeps its author's signature. The packer need not
// be trusted: a reader re-encodes each event's signed bytes and verifies them as usual.
import * as v from 'valibot';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { IdentityId, JobId, ObjectId, PeerId, RecordId } from '../../../../lib/ids.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { eventsPerSnapshotMax } from '../../../../protocol/limits.ts';
import {
  failedRangesMax,
  signedEventSchema,
  type EventBody,
  type LedgerEvent,
  type SignedEvent,
} from '../../../../protocol/jobs/ledger-event.ts';
import { phasesSchema } from '../../../../protocol/jobs/phases.ts';
import {
  amount,
  bytes,
  eventIdSchema,
  listOf,
  rangeSchema,
  text,
} from '../../../../protocol/schemas.ts';
import { encodeEvent } from '../../../../protocol/formats/signed-event.ts';

export type ComputedBody = Extract<EventBody, { kind: 'computed' }>;
export type ComputedEvent = LedgerEvent & { readonly body: ComputedBody };

/** Fields that most computed events do not have, or share with many others. */
const rareSchema = v.strictObject({
  /** The event's `batch`, under its stored name. */
  part: v.optional(eventIdSchema),
  failed: listOf(rangeSchema, failedRangesMax),
  /** String fields without a column of their own. */
  more: v.record(text(40), text(200)),
  phases: v.optional(phasesSchema),
});
export type RareFields = v.InferOutput<typeof rareSchema>;

const inColumns: ReadonlySet<string> = new Set<keyof ComputedBody>([
  'kind',
  'batch',
  'range',
  'failed',
  'round',
  'record',
  'result',
  'resultHash',
  'tookMs',
]);

/**
 * For each computed event, in this order: author, n, time less `since`, first item, number of
 * items, round, time taken, and 2 * rare + (has a record).
 */
const numbersPerEvent = 8;
export const authorBytes = 40;

const packedSchema = v.strictObject({
  v: v.literal(1),
  /** The identity and the last 8 bytes of the actor, one after the other. */
  authors: bytes(authorBytes * eventsPerSnapshotMax),
  since: amount,
  rare: listOf(rareSchema, eventsPerSnapshotMax),
  numbers: listOf(amount, numbersPerEvent * eventsPerSnapshotMax),
  /** For each event: the record if it has one, the result, and the result's hash, 32 bytes each. */
  hashes: bytes(96 * eventsPerSnapshotMax),
  /** 64 bytes each. */
  signatures: bytes(64 * eventsPerSnapshotMax),
  /** Verbatim events: other kinds, and those with a non-canonical encoding. */
  whole: listOf(signedEventSchema, eventsPerSnapshotMax),
});
export type PackedEvents = v.InferOutput<typeof packedSchema>;

export interface EventAuthor {
  readonly actor: PeerId;
  readonly identity: IdentityId;
}

/** Everything else has a column of its own in a row. */
export function rareFieldsOf(body: ComputedBody): RareFields {
  const { batch, failed, phases } = body;
  const more: RareFields['more'] = {};
  for (const [field, value] of Object.entries(body))
    if (!inColumns.has(field) && typeof value === 'string') more[field] = value;
  return { ...(batch !== undefined && { part: batch }), failed, more, ...(phases && { phases }) };
}

/** A computed event with its fields in the order in which they are signed. */
export function computedEvent(
  {
    job,
    actor,
    identity,
    n,
    at,
  }: EventAuthor & { readonly job: JobId; readonly n: number; readonly at: number },
  { part: batch, failed, more, phases }: RareFields,
  {
    range,
    round,
    record,
    result,
    resultHash,
    tookMs,
  }: Omit<ComputedBody, 'kind' | 'batch' | 'failed'>,
): ComputedEvent {
  return {
    v: 1,
    job,
    actor,
    n,
    identity,
    at,
    body: {
      kind: 'computed',
      ...(batch !== undefined && { batch }),
      range,
      failed,
      round,
      record,
      result,
      resultHash,
      tookMs,
      ...more,
      ...(phases && { phases }),
    },
  };
}

export interface UnpackedEvent {
  readonly signed: SignedEvent;
  /** The decoded event, if its bytes were re-encoded here. Not validated. */
  readonly event?: LedgerEvent;
}

/**
 * Returns the events as their authors signed them, not yet validated. Undefined if the bytes are
 * malformed.
 */
export function unpackEvents(job: JobId, packedBytes: Uint8Array): UnpackedEvent[] | undefined {
  const parsed = parse(packedSchema, decodeWire(packedBytes));
  if (!parsed.success) return undefined;
  const { authors, since, rare, numbers, hashes, signatures, whole } = parsed.output;
  const count = numbers.length / numbersPerEvent;
  if (signatures.length !== 64 * count || count + whole.length > eventsPerSnapshotMax)
    return undefined;
  const events: UnpackedEvent[] = whole.map((signed) => ({ signed }));
  let hashAt = 0;
  const nextHash = () => hexOf(hashes, hashAt, (hashAt += 32));
  for (let i = 0; i < count; i++) {
    const [author, n, offsetMs, first, items, round, tookMs, kind] = numbers.slice(
      numbersPerEvent * i,
      numbersPerEvent * (i + 1),
    ) as [number, number, number, number, number, number, number, number];
    const rareFields = rare[Math.floor(kind / 2)];
    const withRecord = kind % 2 === 1;
    if (
      rareFields === undefined ||
      !(authorBytes * (author + 1) <= authors.length) ||
      hashAt + (withRecord ? 96 : 64) > hashes.length
    )
      return undefined;
    const event = computedEvent(
      { job, ...authorOf(authors, author), n, at: since + offsetMs },
      rareFields,
      {
        range: [first, first + items],
        round,
        record: withRecord ? (nextHash() as RecordId) : null,
        result: nextHash() as ObjectId,
        resultHash: nextHash(),
        tookMs,
      },
    );
    events.push({
      event,
      signed: { bytes: encodeEvent(event), signature: signatures.slice(64 * i, 64 * i + 64) },
    });
  }
  return hashAt === hashes.length ? events : undefined;
}

function authorOf(authors: Uint8Array, author: number): EventAuthor {
  const at = authorBytes * author;
  const identity = hexOf(authors, at, at + 32) as IdentityId;
  return {
    identity,
    actor: `${identity.slice(0, 32)}-${hexOf(authors, at + 32, at + authorBytes)}` as PeerId,
  };
}
