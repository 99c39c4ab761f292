// The slots of one store, in 256 buckets by the first byte of the object id, each with a digest.
// Two peers compare digests to find their differences without listing everything.
import { bytesOfHex, hexOf } from '../../../../lib/bytes/bytes.ts';
import { objectId, type ObjectId } from '../../../../lib/ids.ts';
import { slicesPerSegmentMax } from '../../../../protocol/limits.ts';
import { holdingBytes } from '../../../../protocol/contracts/blocks.ts';
import type { Slot } from './slot-types.ts';

export const bucketCount = 256;
/** The length of one digest. */
export const digestBytes = 8;

/** A slot's k and index as one number. */
export const codeOf = ({ k, index }: Pick<Slot, 'k' | 'index'>) => k * 256 + index;
export const slotOf = (object: ObjectId, code: number): Slot => ({
  object,
  k: code >>> 8,
  index: code & 255,
});

const bucketOf = (object: ObjectId) => Number.parseInt(object.slice(0, 2), 16);

/**
 * Ids are SHA-256 hashes, so two words of an id mixed with the code distinguish entries. This
 * detects lost messages, not a peer that lies about its own slots.
 */
function mixed(word: number, code: number): number {
  let mix = Math.imul(word ^ Math.imul(code + 1, 0x9e3779b1), 0x85ebca6b);
  mix = Math.imul(mix ^ (mix >>> 15), 0xc2b2ae35);
  return mix ^ (mix >>> 13);
}

/**
 * A set with fewer objects has no buckets. A tab has many such sets, and a small one is quick to
 * scan.
 */
const unbucketedMax = 256;

interface Buckets {
  readonly maps: Map<number, Map<ObjectId, readonly number[]>>;
  /** Two words for each bucket: the XOR of its entries' hashes. */
  readonly words: Int32Array;
}

export class SlotSet {
  readonly #unbucketed = new Map<ObjectId, readonly number[]>();
  /** Holds all entries once the set has outgrown `#unbucketed`. */
  #buckets: Buckets | undefined;
  /** The digest of everything, as two words. */
  readonly #all: [number, number] = [0, 0];
  #size = 0;

  constructor(private readonly unbucketedLimit = unbucketedMax) {}

  get size(): number {
    return this.#size;
  }

  has({ object, k, index }: Slot): boolean {
    return this.codes(object).includes(codeOf({ k, index }));
  }

  /** @returns false if it was there already */
  add(slot: Slot): boolean {
    const codes = this.codes(slot.object);
    const code = codeOf(slot);
    if (codes.includes(code)) return false;
    this.#mapFor(slot.object).set(slot.object, interned([...codes, code]));
    this.#size++;
    this.#toggle(slot.object, code);
    if (this.#unbucketed.size > this.unbucketedLimit) this.#divide();
    return true;
  }

  /** @returns false if it was not there */
  delete(slot: Slot): boolean {
    const codes = this.codes(slot.object);
    const code = codeOf(slot);
    if (!codes.includes(code)) return false;
    const map = this.#mapFor(slot.object);
    const left = codes.filter((other) => other !== code);
    if (left.length > 0) map.set(slot.object, interned(left));
    else map.delete(slot.object);
    this.#size--;
    this.#toggle(slot.object, code);
    return true;
  }

  /** The codes of an object's slots. */
  codes(object: ObjectId): readonly number[] {
    const map =
      this.#buckets === undefined ? this.#unbucketed : this.#buckets.maps.get(bucketOf(object));
    return map?.get(object) ?? none;
  }

  *objects(): Generator<ObjectId> {
    yield* this.#unbucketed.keys();
    for (const map of this.#buckets?.maps.values() ?? []) yield* map.keys();
  }

  slotsIn(bucket: number): Slot[] {
    const entries =
      this.#buckets === undefined
        ? [...this.#unbucketed].filter(([object]) => bucketOf(object) === bucket)
        : [...(this.#buckets.maps.get(bucket) ?? [])];
    return entries.flatMap(([object, codes]) => codes.map((code) => slotOf(object, code)));
  }

  /** The digest of everything, `digestBytes` long. */
  digest(): Uint8Array {
    return bytesOfWords(this.#all);
  }

  /** One digest for each bucket, in order. */
  digests(): Uint8Array {
    if (this.#buckets !== undefined) return bytesOfWords(this.#buckets.words);
    const words = new Int32Array(2 * bucketCount);
    for (const [object, codes] of this.#unbucketed)
      for (const code of codes) mixInto(words, 2 * bucketOf(object), object, code);
    return bytesOfWords(words);
  }

  #mapFor(object: ObjectId): Map<ObjectId, readonly number[]> {
    if (this.#buckets === undefined) return this.#unbucketed;
    const at = bucketOf(object);
    let map = this.#buckets.maps.get(at);
    if (map === undefined) this.#buckets.maps.set(at, (map = new Map()));
    return map;
  }

  #divide(): void {
    this.#buckets = { maps: new Map(), words: new Int32Array(2 * bucketCount) };
    for (const [object, codes] of this.#unbucketed) {
      this.#mapFor(object).set(object, codes);
      for (const code of codes) mixInto(this.#buckets.words, 2 * bucketOf(object), object, code);
    }
    this.#unbucketed.clear();
  }

  #toggle(object: ObjectId, code: number): void {
    mixInto(this.#all, 0, object, code);
    if (this.#buckets !== undefined)
      mixInto(this.#buckets.words, 2 * bucketOf(object), object, code);
  }
}

function mixInto(
  words: Int32Array | [number, number],
  at: number,
  object: ObjectId,
  code: number,
): void {
  for (const lane of [0, 1])
    words[at + lane]! ^= mixed(
      Number.parseInt(object.slice(8 + 8 * lane, 16 + 8 * lane), 16),
      code,
    );
}

const none: readonly number[] = [];
/**
 * Nearly every object has one slot in a store, and there are hundreds of thousands, so lists of one
 * code are shared.
 */
const singles = new Map<number, readonly number[]>();
function interned(codes: readonly number[]): readonly number[] {
  const [code] = codes;
  if (codes.length !== 1 || code === undefined) return codes;
  const existing = singles.get(code);
  if (existing === undefined) singles.set(code, codes);
  return existing ?? codes;
}

function bytesOfWords(words: ArrayLike<number>): Uint8Array {
  const bytes = new Uint8Array(4 * words.length);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < words.length; i++) view.setInt32(4 * i, words[i]!);
  return bytes;
}

/** Slots as they are sent: the object's id, k, and the index. */
export function encodeSlots(slots: readonly Slot[]): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(holdingBytes * slots.length);
  slots.forEach(({ object, k, index }, i) => {
    bytes.set(bytesOfHex(object), holdingBytes * i);
    bytes[holdingBytes * i + 32] = k;
    bytes[holdingBytes * i + 33] = index;
  });
  return bytes;
}

/** Skips invalid entries. */
export function decodeSlots(bytes: Uint8Array): Slot[] {
  const slots: Slot[] = [];
  for (let at = 0; at + holdingBytes <= bytes.length; at += holdingBytes) {
    const k = bytes[at + 32]!;
    const index = bytes[at + 33]!;
    if (k < 1 || k > slicesPerSegmentMax || index >= slicesPerSegmentMax || (k === 1 && index > 0))
      continue;
    slots.push({ object: objectId(hexOf(bytes.subarray(at, at + 32))), k, index });
  }
  return slots;
}

export interface SlotsPage {
  readonly same: boolean;
  /**
   * The buckets that are listed in full, one byte each. The requester drops whatever else it has in
   * them.
   */
  readonly buckets: Uint8Array<ArrayBuffer>;
  readonly slots: readonly Slot[];
  /** The bucket to continue with; null at the end. */
  readonly next: number | null;
}

/**
 * The response to a peer that has `digests` of this set: none, the overall one, or one for each
 * bucket. If the overall digest differs, the response asks for the bucket digests (`next` is 0, and
 * no bucket is listed). A page has complete buckets and about `slotsMax` slots; up to four times as
 * many if an attacker has filled one bucket with fake objects.
 */
export function pageFor(
  set: SlotSet,
  digests: Uint8Array,
  from: number,
  slotsMax: number,
): SlotsPage {
  const same: SlotsPage = { same: true, buckets: new Uint8Array(), slots: [], next: null };
  if (digests.length === digestBytes)
    return equalAt(digests, set.digest(), 0) ? same : { ...same, same: false, next: 0 };
  if (digests.length === 0 && set.size === 0) return same;
  const existing =
    digests.length === bucketCount * digestBytes
      ? digests
      : new Uint8Array(bucketCount * digestBytes);
  const own = set.digests();
  const buckets: number[] = [];
  const slots: Slot[] = [];
  for (let at = from; at < bucketCount; at++) {
    if (equalAt(existing, own, at * digestBytes)) continue;
    const bucket = set.slotsIn(at).slice(0, 4 * slotsMax);
    if (buckets.length > 0 && slots.length + bucket.length > slotsMax)
      return { same: false, buckets: Uint8Array.from(buckets), slots, next: at };
    buckets.push(at);
    for (const slot of bucket) slots.push(slot);
  }
  return { same: buckets.length === 0, buckets: Uint8Array.from(buckets), slots, next: null };
}

function equalAt(a: Uint8Array, b: Uint8Array, at: number): boolean {
  for (let i = at; i < at + digestBytes; i++) if (a[i] !== b[i]) return false;
  return true;
}
