// Uploads one object segment by segment: each is coded, and its slices go to the local store and
// the holders. A few segments are in flight at a time, which keeps the link busy and bounds memory.
import { failure, success, unwrap, type Outcome } from '../../../../lib/outcome.ts';
import { joinBuffers } from '../../../../lib/bytes/buffer-list.ts';
import {
  objectSegmentsMax,
  putSegmentsInFlightMax,
  segmentBytesMax,
  smallBytesMax,
} from '../../../../protocol/limits.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Coder } from '../../../../platform/ports.ts';
import {
  hashesOf,
  type AcknowledgedSlot,
  type PlacedObject,
  type SlicePlacer,
  type PlacementPlan,
  type PutSettings,
  type HashedSlice,
} from './slice-placer.ts';
import type { SliceRefCounts } from './slice-ref-counts.ts';
import { SlotSender } from './slot-sender.ts';
import { urgencyOf } from '../store/headroom.ts';
import type { SliceStore } from '../store/slice-store.ts';

type Segment = ObjectManifest['segments'][number];

export class ObjectUpload {
  readonly #segments: (Segment | undefined)[] = [];
  #plan: PlacementPlan | undefined;
  #senders: SlotSender[] = [];
  /**
   * The outcome of the local writes. They stop after the first failure, because an incomplete copy
   * is useless.
   */
  #localCopy: Outcome<void> = success(undefined);
  #ownSlot: Outcome<void> = success(undefined);
  /** What this put has written to the local store: segments, and slices of its own slot. */
  readonly #segmentsHere = new Set<string>();
  readonly #slicesHere = new Set<string>();
  #aborted = false;
  /** Segments in flight. These promises never reject. */
  readonly #running = new Set<Promise<unknown>>();
  #previousAdd: Promise<unknown> = Promise.resolve();
  touchedAt: number;

  constructor(
    private readonly placer: SlicePlacer,
    private readonly store: SliceStore,
    private readonly coder: Coder,
    private readonly refCounts: SliceRefCounts,
    readonly settings: PutSettings,
    now: number,
  ) {
    this.touchedAt = now;
  }

  /**
   * Adds the next segment, in call order, and copies it when its turn comes. Resolves once each
   * slot's holder has its slice. Faults: 'too-large'; 'storage' if too few stores took it, including
   * the local one.
   */
  add(bytes: Uint8Array): Promise<Outcome<void>> {
    const previous = this.#previousAdd;
    let admitNext = () => {};
    this.#previousAdd = new Promise<void>((resolve) => (admitNext = resolve));
    return (async () => {
      await previous;
      while (this.#running.size >= putSegmentsInFlightMax) await Promise.race(this.#running);
      if (this.#aborted) {
        admitNext();
        return failure('not-found', 'The upload has already ended.');
      }
      if (bytes.length > segmentBytesMax || this.#segments.length >= objectSegmentsMax) {
        admitNext();
        return bytes.length > segmentBytesMax
          ? failure('too-large', `A segment may have at most ${segmentBytesMax} bytes.`)
          : failure('too-large', `An object may have at most ${objectSegmentsMax} segments.`);
      }
      const at = this.#segments.push(undefined) - 1;
      const copy = new Uint8Array(bytes);
      const hashing = this.placer.hash(copy);
      // The first segment's hash decides who the holders are.
      if (this.#plan === undefined) this.#begin(await hashing);
      const work = hashing.then((hash) => this.#add(at, hash, copy));
      const settled = work.catch(() => undefined);
      this.#running.add(settled);
      admitNext();
      try {
        return await work;
      } finally {
        this.#running.delete(settled);
      }
    })();
  }

  async finish(): Promise<Outcome<PlacedObject>> {
    await this.#previousAdd;
    while (this.#running.size > 0) await Promise.race(this.#running);
    // An object without segments has only a manifest.
    const plan = this.#plan ?? this.#begin('');
    const slotOf = (index: number) => (plan.coding.k === 1 ? 0 : index);
    const acknowledged = this.#senders.flatMap(({ holder, index }): AcknowledgedSlot[] =>
      holder === undefined ? [] : [{ to: holder, index: slotOf(index) }],
    );
    const own = plan.storesLocally && this.#ownSlot.ok ? this.placer.own.store() : null;
    const holders = [...(own === null ? [] : [own])];
    // A manifest lists its holders in slot order, so the list ends at a gap. The others are found
    // through their announcements.
    for (const { holder } of this.#senders) {
      if (holder === undefined || (plan.storesLocally && own === null)) break;
      holders.push(holder.store);
    }
    const segments = this.#segments.filter((segment) => segment !== undefined);
    if (segments.length < this.#segments.length) {
      await this.abort();
      return failure('storage', 'A part of the object could not be stored.');
    }
    // An incomplete copy would only take the space that the manifest needs.
    if (!this.#localCopy.ok) await this.#release(this.#segmentsHere);
    if (!this.#ownSlot.ok) await this.#release(this.#slicesHere);
    const placed = await this.placer.placeManifest(
      this.settings,
      plan,
      segments,
      holders,
      acknowledged,
      this.#localCopy,
    );
    await Promise.all(
      [this.#segmentsHere, this.#slicesHere].map((hashes) => this.#release(hashes)),
    );
    return placed;
  }

  /**
   * Adds segments as they are produced, and finishes. A small object is copied, not coded.
   * @throws FaultError
   */
  async storeAll(segments: AsyncIterable<Uint8Array>): Promise<PlacedObject> {
    const adding: Promise<Outcome<void>>[] = [];
    // One segment is held back until it is known whether it is the only one.
    let last: Uint8Array | undefined;
    try {
      for await (const segment of segments) {
        if (last !== undefined) adding.push(this.add(last));
        last = segment;
        if (adding.length >= putSegmentsInFlightMax) unwrap(await adding.shift()!);
      }
      if (last !== undefined && adding.length === 0 && last.length <= smallBytesMax)
        return unwrap(await this.placer.placeSmall(last, this.settings));
      if (last !== undefined) adding.push(this.add(last));
      for (const added of await Promise.all(adding)) unwrap(added);
      return unwrap(await this.finish());
    } catch (error) {
      await this.abort();
      throw error;
    }
  }

  /** Aborts the upload and frees its space in the local store. */
  async abort(): Promise<void> {
    this.#aborted = true;
    await this.#previousAdd;
    while (this.#running.size > 0) await Promise.race(this.#running);
    await Promise.all(
      [this.#segmentsHere, this.#slicesHere].map((hashes) => this.#release(hashes)),
    );
  }

  async #release(hashes: Set<string>): Promise<void> {
    const left = [...hashes];
    hashes.clear();
    await this.refCounts.release(left);
  }

  /**
   * Writes a slice to the local store, unless an earlier write failed. `written` collects the
   * hashes.
   */
  async #writeLocally(
    before: Outcome<void>,
    written: Set<string>,
    { hash, bytes }: HashedSlice,
    pinned: boolean,
  ): Promise<Outcome<void>> {
    if (!before.ok) return before;
    if (!written.has(hash)) {
      written.add(hash);
      this.refCounts.retain(hash);
    }
    return this.store.storeSlice(hash, bytes, {
      expires: this.settings.expires,
      softExpiry: this.settings.softExpiry,
      job: this.settings.job,
      urgency: this.settings.staged === true ? undefined : urgencyOf(this.settings),
      orphan: true,
      pinned,
    });
  }

  #begin(key: string): PlacementPlan {
    const plan = this.placer.plan(key, key === '', this.settings);
    this.#plan = plan;
    const host = {
      send: (to: AcknowledgedSlot['to'], slice: HashedSlice) =>
        this.placer.sendSlice(to, slice, {
          ...this.settings,
          urgency: urgencyOf(this.settings),
          upload: key,
        }),
      next: () => plan.order.shift(),
      recomputeSlice: (segment: number, index: number) => this.#recomputeSlice(segment, index),
    };
    for (let index = plan.storesLocally ? 1 : 0; index < plan.slots; index++)
      this.#senders.push(new SlotSender(host, index));
    return plan;
  }

  async #add(at: number, hash: string, bytes: Uint8Array): Promise<Outcome<void>> {
    const { coding, storesLocally } = this.#plan!;
    const { k } = coding;
    // For k = 1 the copy in this store is the slot, if this tab has one.
    const writing = this.#writeLocally(
      this.#localCopy,
      this.#segmentsHere,
      { hash, bytes },
      k > 1 || !storesLocally,
    );
    // A reader that is waiting for the segment will request it next.
    if (!isLocalState(this.settings)) void this.store.cache(hash, [bytes], true);
    const slices = await this.#slicesOf(hash, bytes);
    const writingSlot =
      k > 1 && storesLocally
        ? this.#writeLocally(this.#ownSlot, this.#slicesHere, slices[0]!, false)
        : undefined;
    const sent = (index: number) => slices[k === 1 ? 0 : index]!;
    const stragglers = this.placer.stragglers(this.#senders.length, sent(0).bytes.length);
    await Promise.all(
      this.#senders.map((sender) => sender.deliver(at, sent(sender.index), stragglers)),
    );
    const [localCopy, slot] = await Promise.all([writing, writingSlot]);
    if (!localCopy.ok) this.#localCopy = localCopy;
    if (slot?.ok === false) this.#ownSlot = slot;
    else if (k === 1 && !localCopy.ok) this.#ownSlot = localCopy;
    this.#segments[at] = {
      size: bytes.length,
      hash,
      slices: k === 1 ? new Uint8Array(0) : hashesOf(slices),
    };
    const held =
      this.#senders.filter(({ holder }) => holder !== undefined).length +
      (storesLocally && this.#ownSlot.ok ? 1 : 0);
    return this.#localCopy.ok || held >= k ? success(undefined) : this.#localCopy;
  }

  async #slicesOf(hash: string, bytes: Uint8Array): Promise<HashedSlice[]> {
    const { k, n } = this.#plan!.coding;
    if (k === 1) return [{ hash, bytes }];
    return this.placer.slicesOf(await this.coder.encode(bytes, k, n));
  }

  /** Recomputes a slice from the local copy. */
  async #recomputeSlice(segment: number, index: number): Promise<HashedSlice | undefined> {
    const written = this.#segments[segment];
    const chunks = written === undefined ? undefined : await this.store.chunks(written.hash);
    if (written === undefined || chunks === undefined) return undefined;
    return (await this.#slicesOf(written.hash, joinBuffers(chunks)))[
      this.#plan!.coding.k === 1 ? 0 : index
    ];
  }
}
