// Stores one job's events, with their signatures, as fixed-size rows of bytes. As objects they
// would take many times the memory.
//
// A computed event fits in its row, and its signed bytes are re-encoded on demand. Other events,
// and those with a non-canonical encoding, are stored verbatim. Rows are never removed or changed.
import { assert } from '../../../../lib/assert.ts';
import { concatBytes, equalBytes, hexInto, hexOf } from '../../../../lib/bytes/bytes.ts';
import type { EventId, JobId, ObjectId, PeerId, RecordId } from '../../../../lib/ids.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { LedgerEvent, SignedEvent } from '../../../../protocol/jobs/ledger-event.ts';
import {
  authorBytes,
  computedEvent,
  rareFieldsOf,
  type EventAuthor,
  type ComputedBody,
  type PackedEvents,
  type RareFields,
} from './packed-events.ts';
import { RowIndex } from './row-index.ts';
import { encodeEvent, decodeEvent } from '../../../../protocol/formats/signed-event.ts';

// The layout of a row: the event's id, three hashes and the signature; then numbers.
const recordAt = 32;
const resultAt = 64;
const resultHashAt = 96;
const signatureAt = 128;
const timestampAt = 192;
const roundAt = 200;
const tookAt = 208;
const numberAt = 216;
const firstAt = 224;
const endAt = 228;
const rareAt = 232;
const actorAt = 236;
const flagsAt = 238;
const rowBytes = 240;

const hasRecord = 1;
const settingFlag = 2;
const computedFlag = 4;

const rowsMin = 4;
/** The table grows by a quarter when it is full, so at most a fifth of it is empty. */
const growth = 1.25;
const itemMax = 0xffff_ffff;

/**
 * The maximum size of a packed event with its author and rare fields; and the framing of a verbatim
 * event.
 */
const packedBytesMax = 300;
const wrapBytes = 100;
const phaseBytesMax = 110;

/** Events for one message, packed where possible. */
export interface EventChunk {
  readonly events: SignedEvent[];
  readonly packed?: Uint8Array | undefined;
}

interface VerbatimEvent {
  readonly signed: SignedEvent | undefined;
  /** Only if there is no signed event. */
  readonly event: LedgerEvent | undefined;
}

export class EventTable {
  #bytes = new Uint8Array(rowsMin * rowBytes);
  #view = new DataView(this.#bytes.buffer);
  #size = 0;
  #job: JobId | undefined;
  readonly #authors: EventAuthor[] = [];
  readonly #authorAt = new Map<PeerId, number>();
  readonly #rare: RareFields[] = [];
  readonly #rareAt = new Map<string, number>();
  readonly #verbatim = new Map<number, VerbatimEvent>();
  /** The fold reads a delivery once for each of its ranges. */
  #decoded: { readonly row: number; readonly event: LedgerEvent } | undefined;
  readonly #byId = new RowIndex((row) => idHash(this.#view, row * rowBytes));
  readonly #byDot = new RowIndex((row) => dotHash(this.#authorNumber(row), this.nAt(row)));
  /**
   * For events that share author and number (a fork): the first one's row, and the rows of the
   * others.
   */
  readonly #forks = new Map<number, number[]>();
  /** Scratch buffer for `rowOf`. */
  readonly #searchId = new Uint8Array(32);
  readonly #searchView = new DataView(this.#searchId.buffer);

  /** Rows are numbered from 0 up to this. */
  get size(): number {
    return this.#size;
  }

  /**
   * Adds a new event and returns its row. All events belong to one job. Without `signed` the event
   * cannot be forwarded.
   */
  add(id: EventId, event: LedgerEvent, signed?: SignedEvent): number {
    assert(this.rowOf(id) === undefined, 'an event has only one row');
    this.#job ??= event.job;
    const row = this.#size++;
    if (this.#size * rowBytes > this.#bytes.length) this.#grow();
    const at = row * rowBytes;
    hexInto(id, this.#bytes, at);
    this.#view.setFloat64(at + numberAt, event.n, true);
    this.#view.setUint16(at + actorAt, this.#numberOf(event), true);
    const { body } = event;
    const flags =
      (body.kind === 'setting' ? settingFlag : 0) | (body.kind === 'computed' ? computedFlag : 0);
    this.#view.setUint16(at + flagsAt, flags, true);
    if (body.kind !== 'computed' || !this.#fill(row, event, body, signed))
      this.#verbatim.set(row, { signed, event: signed === undefined ? event : undefined });
    this.#byId.add(row);
    const first = this.#firstAt(this.#authorNumber(row), event.n);
    if (first === undefined) this.#byDot.add(row);
    else {
      const others = this.#forks.get(first);
      if (others === undefined) this.#forks.set(first, [row]);
      else others.push(row);
    }
    return row;
  }

  rowOf(id: EventId): number | undefined {
    hexInto(id, this.#searchId, 0);
    return this.#byId.find(idHash(this.#searchView, 0), (row) => {
      const at = row * rowBytes;
      for (let i = 0; i < 32; i++) if (this.#bytes[at + i] !== this.#searchId[i]) return false;
      return true;
    });
  }

  /** The rows with that author and number; several if the author has forked. */
  rowsAt(actor: PeerId, n: number): number[] {
    const author = this.#authorAt.get(actor);
    const first = author === undefined ? undefined : this.#firstAt(author, n);
    return first === undefined ? [] : [first, ...(this.#forks.get(first) ?? [])];
  }

  idAt(row: number): EventId {
    return this.#hexAt(row * rowBytes) as EventId;
  }

  /** A view into a buffer that may be reallocated, so it must be read immediately. */
  idBytesAt(row: number): Uint8Array {
    return this.#bytes.subarray(row * rowBytes, row * rowBytes + 32);
  }

  nAt(row: number): number {
    return this.#view.getFloat64(row * rowBytes + numberAt, true);
  }

  authorAt(row: number): EventAuthor {
    return this.#authors[this.#authorNumber(row)]!;
  }

  isSetting(row: number): boolean {
    return (this.#flags(row) & settingFlag) !== 0;
  }

  isComputed(row: number): boolean {
    return (this.#flags(row) & computedFlag) !== 0;
  }

  /** The bytes stored outside the row. */
  verbatimBytesAt(row: number): number {
    return this.#verbatim.get(row)?.signed?.bytes.length ?? 0;
  }

  eventAt(row: number): LedgerEvent {
    assert(row < this.#size, 'only rows that were added are read');
    const verbatim = this.#verbatim.get(row);
    if (verbatim !== undefined) {
      if (this.#decoded?.row !== row)
        this.#decoded = { row, event: verbatim.event ?? decodeEvent(verbatim.signed!)! };
      return this.#decoded.event;
    }
    const at = row * rowBytes;
    const view = this.#view;
    return computedEvent(
      {
        job: this.#job!,
        ...this.authorAt(row),
        n: this.nAt(row),
        at: view.getFloat64(at + timestampAt, true),
      },
      this.#rare[view.getUint32(at + rareAt, true)]!,
      {
        range: [view.getUint32(at + firstAt, true), view.getUint32(at + endAt, true)],
        round: view.getFloat64(at + roundAt, true),
        record: this.#hasRecord(row) ? (this.#hexAt(at + recordAt) as RecordId) : null,
        result: this.#hexAt(at + resultAt) as ObjectId,
        resultHash: this.#hexAt(at + resultHashAt),
        tookMs: view.getFloat64(at + tookAt, true),
      },
    );
  }

  /** The event as its author signed it, if it was added as signed. */
  signedAt(row: number): SignedEvent {
    const verbatim = this.#verbatim.get(row)?.signed;
    if (verbatim !== undefined) return verbatim;
    const at = row * rowBytes + signatureAt;
    return { bytes: encodeEvent(this.eventAt(row)), signature: this.#bytes.slice(at, at + 64) };
  }

  /** An upper bound on the event's size in a message. */
  sentBytesAt(row: number): number {
    if (this.#verbatim.has(row)) return this.verbatimBytesAt(row) + wrapBytes;
    const rare = this.#rare[this.#view.getUint32(row * rowBytes + rareAt, true)]!;
    return packedBytesMax + 12 * rare.failed.length + phaseBytesMax * (rare.phases?.length ?? 0);
  }

  /** These events for one message. All must have been added as signed. */
  chunk(rows: readonly number[]): EventChunk {
    const packed = rows.filter((row) => !this.#verbatim.has(row));
    const events = rows.flatMap((row) => this.#verbatim.get(row)?.signed ?? []);
    return packed.length === 0 ? { events } : { events, packed: this.pack(packed) };
  }

  /** Packs these events (packed-events.ts). All must have been added as signed. */
  pack(rows: readonly number[]): Uint8Array<ArrayBuffer> {
    const authors = new Interner<number>();
    const rare = new Interner<number>();
    const numbers: number[] = [];
    const hashes: Uint8Array[] = [];
    const signatures: Uint8Array[] = [];
    const view = this.#view;
    const plain = rows.filter((row) => !this.#verbatim.has(row));
    const timestampOf = (row: number) => view.getFloat64(row * rowBytes + timestampAt, true);
    const earliest = plain.reduce(
      (min, row) => Math.min(min, timestampOf(row)),
      plain.length === 0 ? 0 : Number.POSITIVE_INFINITY,
    );
    // With fractions of a millisecond, adding the difference back may give another number.
    const since = plain.every(
      (row) => earliest + (timestampOf(row) - earliest) === timestampOf(row),
    )
      ? earliest
      : 0;
    for (const row of plain) {
      const at = row * rowBytes;
      const first = view.getUint32(at + firstAt, true);
      const withRecord = this.#hasRecord(row);
      numbers.push(
        authors.of(this.#authorNumber(row)),
        this.nAt(row),
        timestampOf(row) - since,
        first,
        view.getUint32(at + endAt, true) - first,
        view.getFloat64(at + roundAt, true),
        view.getFloat64(at + tookAt, true),
        2 * rare.of(view.getUint32(at + rareAt, true)) + Number(withRecord),
      );
      hashes.push(this.#bytes.subarray(at + (withRecord ? recordAt : resultAt), at + signatureAt));
      signatures.push(this.#bytes.subarray(at + signatureAt, at + signatureAt + 64));
    }
    const packed: PackedEvents = {
      v: 1,
      authors: this.#authorsOf(authors.all),
      since,
      rare: rare.all.map((each) => this.#rare[each]!),
      numbers,
      hashes: concatBytes(hashes),
      signatures: concatBytes(signatures),
      whole: rows.flatMap((row) => this.#verbatim.get(row)?.signed ?? []),
    };
    return encodeWire(packed);
  }

  #firstAt(author: number, n: number): number | undefined {
    return this.#byDot.find(
      dotHash(author, n),
      (row) => this.nAt(row) === n && this.#authorNumber(row) === author,
    );
  }

  /** Writes a computed event into its row. False if a row cannot hold all of it. */
  #fill(
    row: number,
    event: LedgerEvent,
    body: ComputedBody,
    signed: SignedEvent | undefined,
  ): boolean {
    const { range, round, record, result, resultHash, tookMs } = body;
    if (
      range[1] > itemMax ||
      body.shard !== undefined ||
      (signed !== undefined && signed.signature.length !== 64)
    )
      return false;
    const at = row * rowBytes;
    const view = this.#view;
    if (record !== null) hexInto(record, this.#bytes, at + recordAt);
    hexInto(result, this.#bytes, at + resultAt);
    hexInto(resultHash, this.#bytes, at + resultHashAt);
    if (signed !== undefined) this.#bytes.set(signed.signature, at + signatureAt);
    view.setFloat64(at + timestampAt, event.at, true);
    view.setFloat64(at + roundAt, round, true);
    view.setFloat64(at + tookAt, tookMs, true);
    view.setUint32(at + firstAt, range[0], true);
    view.setUint32(at + endAt, range[1], true);
    view.setUint32(at + rareAt, this.#numberOfRare(rareFieldsOf(body)), true);
    view.setUint16(at + flagsAt, this.#flags(row) | (record === null ? 0 : hasRecord), true);
    return signed === undefined || equalBytes(encodeEvent(this.eventAt(row)), signed.bytes);
  }

  #grow(): void {
    const before = this.#bytes;
    this.#bytes = new Uint8Array(rowBytes * Math.ceil((before.length / rowBytes) * growth));
    this.#bytes.set(before);
    this.#view = new DataView(this.#bytes.buffer);
  }

  #numberOf({ actor, identity }: EventAuthor): number {
    let number = this.#authorAt.get(actor);
    if (number === undefined)
      this.#authorAt.set(actor, (number = this.#authors.push({ actor, identity }) - 1));
    return number;
  }

  #numberOfRare(rare: RareFields): number {
    const key = JSON.stringify(rare);
    let number = this.#rareAt.get(key);
    if (number === undefined) this.#rareAt.set(key, (number = this.#rare.push(rare) - 1));
    return number;
  }

  #authorsOf(numbers: readonly number[]): Uint8Array {
    const bytes = new Uint8Array(authorBytes * numbers.length);
    for (const [i, number] of numbers.entries()) {
      const { identity, actor } = this.#authors[number]!;
      hexInto(identity, bytes, authorBytes * i);
      hexInto(actor.slice(33), bytes, authorBytes * i + 32);
    }
    return bytes;
  }

  #authorNumber(row: number): number {
    return this.#view.getUint16(row * rowBytes + actorAt, true);
  }

  #flags(row: number): number {
    return this.#view.getUint16(row * rowBytes + flagsAt, true);
  }

  #hasRecord(row: number): boolean {
    return (this.#flags(row) & hasRecord) !== 0;
  }

  #hexAt(at: number): string {
    return hexOf(this.#bytes, at, at + 32);
  }
}

/** Numbers values from 0, in the order in which it first sees them. */
class Interner<T> {
  readonly #numbers = new Map<T, number>();

  of(value: T): number {
    let number = this.#numbers.get(value);
    if (number === undefined) this.#numbers.set(value, (number = this.#numbers.size));
    return number;
  }

  get all(): readonly T[] {
    return [...this.#numbers.keys()];
  }
}

const idHash = (view: DataView, at: number) =>
  finalizeHash(view.getUint32(at, true) ^ view.getUint32(at + 28, true));

const dotHash = (author: number, n: number) => finalizeHash(Math.imul(author + 1, 0x9e37_79b1) ^ n);

/** The MurmurHash3 finaliser, which makes the low bits depend on all others. */
function finalizeHash(bits: number): number {
  const once = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2_ae35);
  return (twice ^ (twice >>> 16)) >>> 0;
}
