// Uploads one object segment by segment: each is coded, and its slices go to the local store and the holders. A few segments are in flight at a time, which keeps the link busy and bounds memory.
import { failure, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import { joined } from '../../lib/pieces.ts';
import { objectSegmentsMax, putSegmentsInFlightMax, segmentBytesMax, smallBytesMax } from '../../limits.ts';
import type { ObjectManifest } from '../../protocol/object.ts';
import type { Coder } from '../../platform.ts';
import { hashesOf, type Given, type Placed, type Placer, type Plan, type PutSettings, type Slice } from './placer.ts';
import type { PutClaims } from './put-claims.ts';
import { SlotSender } from './slot-sender.ts';
import type { SliceStore } from './slice-store.ts';

type Segment = ObjectManifest['segments'][number];

export class Put {
  readonly #segments: (Segment | undefined)[] = [];
  #plan: Plan | undefined;
  #senders: SlotSender[] = [];
  /** The outcome of the local writes. They stop after the first failure, because an incomplete copy is useless. */
  #whole: Outcome<void> = success(undefined);
  #ownSlot: Outcome<void> = success(undefined);
  /** What this put has written to the local store: segments, and slices of its own slot. */
  readonly #segmentsHere = new Set<string>();
  readonly #slicesHere = new Set<string>();
  #over = false;
  /** Segments in flight. These promises never reject. */
  readonly #running = new Set<Promise<unknown>>();
  #turn: Promise<unknown> = Promise.resolve();
  touchedAt: number;

  constructor(
    private readonly placer: Placer,
    private readonly store: SliceStore,
    private readonly coder: Coder,
    private readonly claims: PutClaims,
    readonly settings: PutSettings,
    now: number,
  ) {
    this.touchedAt = now;
  }

  /** Adds the next segment, in call order, and takes ownership of `bytes`. Resolves once each slot's holder has its slice. Faults: 'too-large'; 'storage' if too few stores took it, including the local one. */
  add(bytes: Uint8Array): Promise<Outcome<void>> {
    const turn = this.#turn;
    let pass = () => {};
    this.#turn = new Promise<void>((resolve) => (pass = resolve));
    return (async () => {
      await turn;
      while (this.#running.size >= putSegmentsInFlightMax) await Promise.race(this.#running);
      if (this.#over) {
        pass();
        return failure('not-found', 'The upload has already ended.');
      }
      if (bytes.length > segmentBytesMax || this.#segments.length >= objectSegmentsMax) {
        pass();
        return bytes.length > segmentBytesMax
          ? failure('too-large', `A segment may have at most ${segmentBytesMax} bytes.`)
          : failure('too-large', `An object may have at most ${objectSegmentsMax} segments.`);
      }
      const at = this.#segments.push(undefined) - 1;
      const hashing = this.placer.hash(bytes);
      // The first segment's hash decides who the holders are.
      if (this.#plan === undefined) this.#begin(await hashing);
      const work = hashing.then((hash) => this.#add(at, hash, bytes));
      const settled = work.catch(() => undefined);
      this.#running.add(settled);
      pass();
      try {
        return await work;
      } finally {
        this.#running.delete(settled);
      }
    })();
  }

  async finish(): Promise<Outcome<Placed>> {
    await this.#turn;
    while (this.#running.size > 0) await Promise.race(this.#running);
    // An object without segments has only a manifest.
    const plan = this.#plan ?? this.#begin('');
    const slotOf = (index: number) => (plan.coding.k === 1 ? 0 : index);
    const acknowledged = this.#senders.flatMap(({ holder, index }): Given[] =>
      holder === undefined ? [] : [{ to: holder, index: slotOf(index) }],
    );
    const own = plan.storesLocally && this.#ownSlot.ok ? this.placer.own.store() : null;
    const holders = [...(own === null ? [] : [own])];
    // A manifest lists its holders in slot order, so the list ends at a gap. The others are found through their announcements.
    for (const { holder } of this.#senders) {
      if (holder === undefined || (plan.storesLocally && own === null)) break;
      holders.push(holder.store);
    }
    const segments = this.#segments.filter((segment) => segment !== undefined);
    if (segments.length < this.#segments.length) {
      await this.giveUp();
      return failure('storage', 'A part of the object could not be stored.');
    }
    // An incomplete copy would only take the space that the manifest needs.
    if (!this.#whole.ok) await this.#leave(this.#segmentsHere);
    if (!this.#ownSlot.ok) await this.#leave(this.#slicesHere);
    const placed = await this.placer.placeManifest(this.settings, plan, segments, holders, acknowledged, this.#whole);
    await Promise.all([this.#segmentsHere, this.#slicesHere].map((hashes) => this.#leave(hashes)));
    return placed;
  }

  /** Adds segments as they are produced, and finishes. A small object is copied, not coded. @throws FaultError */
  async storeAll(segments: AsyncIterable<Uint8Array>): Promise<Placed> {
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
      await this.giveUp();
      throw error;
    }
  }

  /** Aborts the upload and frees its space in the local store. */
  async giveUp(): Promise<void> {
    this.#over = true;
    await this.#turn;
    while (this.#running.size > 0) await Promise.race(this.#running);
    await Promise.all([this.#segmentsHere, this.#slicesHere].map((hashes) => this.#leave(hashes)));
  }

  async #leave(hashes: Set<string>): Promise<void> {
    const left = [...hashes];
    hashes.clear();
    await this.claims.release(left);
  }

  /** Writes a slice to the local store, unless an earlier write failed. `written` collects the hashes. */
  async #keep(before: Outcome<void>, known: Set<string>, { hash, bytes }: Slice, pinned: boolean): Promise<Outcome<void>> {
    if (!before.ok) return before;
    if (!known.has(hash)) {
      known.add(hash);
      this.claims.claim(hash);
    }
    return this.store.keep(hash, bytes, { expires: this.settings.expires, orphan: true, pinned });
  }

  #begin(key: string): Plan {
    const plan = this.placer.plan(key, key === '', this.settings);
    this.#plan = plan;
    const host = {
      send: (to: Given['to'], slice: Slice) => this.placer.sendSlice(to, slice, this.settings),
      next: () => plan.order.shift(),
      recomputeSlice: (segment: number, index: number) => this.#again(segment, index),
    };
    for (let index = plan.storesLocally ? 1 : 0; index < plan.slots; index++) this.#senders.push(new SlotSender(host, index));
    return plan;
  }

  async #add(at: number, hash: string, bytes: Uint8Array): Promise<Outcome<void>> {
    const { coding, storesLocally } = this.#plan!;
    const { k } = coding;
    // For k = 1 the copy in this store is the slot, if this tab has one.
    const keeping = this.#keep(this.#whole, this.#segmentsHere, { hash, bytes }, k > 1 || !storesLocally);
    // A reader that is waiting for the segment will request it next.
    void this.store.remember(hash, [bytes], true);
    const slices = await this.#slicesOf(hash, bytes);
    const keepingSlot = k > 1 && storesLocally ? this.#keep(this.#ownSlot, this.#slicesHere, slices[0]!, false) : undefined;
    const sent = (index: number) => slices[k === 1 ? 0 : index]!;
    const stragglers = this.placer.stragglers(this.#senders.length, sent(0).bytes.length);
    await Promise.all(this.#senders.map((sender) => sender.deliver(at, sent(sender.index), stragglers)));
    const [whole, slot] = await Promise.all([keeping, keepingSlot]);
    if (!whole.ok) this.#whole = whole;
    if (slot?.ok === false) this.#ownSlot = slot;
    else if (k === 1 && !whole.ok) this.#ownSlot = whole;
    this.#segments[at] = { size: bytes.length, hash, slices: k === 1 ? new Uint8Array(0) : hashesOf(slices) };
    const held = this.#senders.filter(({ holder }) => holder !== undefined).length + (storesLocally && this.#ownSlot.ok ? 1 : 0);
    return this.#whole.ok || held >= k ? success(undefined) : this.#whole;
  }

  async #slicesOf(hash: string, bytes: Uint8Array): Promise<Slice[]> {
    const { k, n } = this.#plan!.coding;
    if (k === 1) return [{ hash, bytes }];
    return this.placer.slicesOf(await this.coder.encode(bytes, k, n));
  }

  /** Recomputes a slice from the local copy. */
  async #again(segment: number, index: number): Promise<Slice | undefined> {
    const known = this.#segments[segment];
    const pieces = known === undefined ? undefined : await this.store.pieces(known.hash);
    if (known === undefined || pieces === undefined) return undefined;
    return (await this.#slicesOf(known.hash, joined(pieces)))[this.#plan!.coding.k === 1 ? 0 : index];
  }
}
