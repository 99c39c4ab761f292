// Reads objects: from memory, from the local store, from any k announced slices, and finally by
// querying all members and other groups. Every slice and every decoded segment is verified. A peer
// that sends wrong bytes is reported as a forger and tried last from then on.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { trafficRefusals } from '../../../../lib/traffic-allowance.ts';
import { sliceBytes } from '../../../../lib/erasure/split-join-slices.ts';
import {
  prefixOf,
  joinBuffers,
  totalLength,
  type BufferList,
} from '../../../../lib/bytes/buffer-list.ts';
import { isResultType } from '../../../../protocol/formats/result-metadata.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { singleFlight } from '../../../../lib/async/single-flight.ts';
import { slowTransferMsMax } from '../../../../protocol/limits.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { RemoteGroupReader } from './remote-group-reader.ts';
import { objectHealthOf } from '../holdings/object-health.ts';
import { ByteCache } from '../store/byte-cache.ts';
import {
  indexesOf,
  isSmall,
  isStaged,
  layoutOf,
  tinySegmentOf,
  type SliceLayout,
} from '../coding/layout.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import {
  idOfManifest,
  manifestBytesMax,
  parseManifest,
  verifyRecoding,
  type EncodedManifest,
} from '../coding/manifest-codec.ts';
import { transferMs, type MemberView } from '../member-view.ts';
import { readOrder } from '../placement-order.ts';
import { hedgedDistinct, hedgedFirst } from './hedged-requests.ts';
import { nMaxOf } from '../coding/redundancy-policy.ts';
import type { ScatteredSliceReader } from './scattered-slice-reader.ts';
import type { TrafficPolicy } from '../traffic-policy.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { HoldingsView } from '../holdings/slot-types.ts';

/** If a holder has not responded for this long, a hedged request goes to another. */
export const readHedgeMs = 1_500;
const manifestHedgeMs = 60;
/** Delay before requesting again a re-coding that no member had. */
const recodingRetryMs = 5_000;
const unstoredBytesMax = 4 * 1024 * 1024;
const tamperedMax = 256;
const scatteredMax = 256;

interface SliceSource {
  readonly member: Member;
  readonly index: number;
}

/** The holdings index, which reads also correct. */
export interface CorrectableHoldings extends HoldingsView {
  /** A member did not have an object that it had announced. */
  reportMissing(peer: PeerId, object: ObjectId): void;
  /** Resolves once the index is complete. */
  follow(): Promise<void>;
}

export class ObjectReader {
  readonly #segments = new Map<string, Promise<BufferList>>();
  readonly #manifests = new Map<ObjectId, Promise<EncodedManifest>>();
  /** Manifests that were fetched but not stored. */
  readonly #unstored = new ByteCache(unstoredBytesMax, () => this.platform.random.fraction());
  readonly #pinning = new Map<string, Promise<void>>();
  readonly #recodings = new Map<string, Promise<void>>();
  readonly #recodingRequestedAt = new Map<string, number>();
  /** Objects for which a peer has sent wrong bytes, so that a failed read can say so. */
  readonly #tampered = new Set<ObjectId>();
  /**
   * Objects last restored from several groups. Their next segments skip the search for one group
   * that has enough.
   */
  readonly #knownScattered = new Set<ObjectId>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    private readonly holdings: CorrectableHoldings,
    private readonly remoteReader: RemoteGroupReader,
    private readonly scattered: ScatteredSliceReader,
    private readonly traffic: TrafficPolicy,
    private readonly pinned: (id: ObjectId) => void,
  ) {}

  /** @throws FaultError 'not-found' */
  async manifest(id: ObjectId): Promise<ObjectManifest> {
    return this.store.manifest(id) ?? (await this.encodedManifest(id)).manifest;
  }

  async encodedManifest(id: ObjectId): Promise<EncodedManifest> {
    return (
      this.cachedManifest(id) ??
      singleFlight(this.#manifests, id, () => this.#fetchManifest(id, true))
    );
  }

  cachedManifest(id: ObjectId): EncodedManifest | undefined {
    const bytes = this.store.manifestBytes(id) ?? this.#unstored.get(id)?.[0];
    const manifest = bytes && (this.store.manifest(id) ?? parseManifest(bytes));
    return bytes && manifest && { manifest, bytes };
  }

  sweep(): void {
    this.#unstored.dropIdle();
  }

  /**
   * Serves another group. Searches this group only, so that requests cannot loop.
   * @throws FaultError 'not-found'
   */
  async manifestInGroup(id: ObjectId): Promise<EncodedManifest> {
    return this.cachedManifest(id) ?? this.#fetchManifest(id, false);
  }

  /** Like `manifestInGroup`, for a segment. */
  async segmentInGroup(id: ObjectId, index: number): Promise<Uint8Array> {
    const { manifest } = await this.manifestInGroup(id);
    const segment = manifest.segments[index];
    if (segment === undefined)
      throw new FaultError('not-found', `The object has no segment ${index}.`);
    return joinBuffers(
      (await this.store.chunks(segment.hash)) ??
        (await this.#readSegment(id, manifest, index, false)),
    );
  }

  /** Like `chunks`, as one array. @throws FaultError 'not-found' */
  async segment(id: ObjectId, index: number): Promise<Uint8Array> {
    return joinBuffers(await this.chunks(id, index, false));
  }

  /**
   * The verified bytes of a segment. `pin` caches an evictable copy in the store, if that is
   * durable.
   * @throws FaultError 'not-found'
   */
  async chunks(id: ObjectId, index: number, pin: boolean): Promise<BufferList> {
    const manifest = await this.manifest(id);
    const segment = manifest.segments[index];
    if (segment === undefined)
      throw new FaultError('not-found', `The object has no segment ${index}.`);
    const { hash } = segment;
    const chunks =
      (await this.store.chunks(hash)) ??
      (await singleFlight(this.#segments, hash, () =>
        this.#readSegment(id, manifest, index, true),
      ));
    if (pin) await this.pin(id, index, chunks);
    return chunks;
  }

  /**
   * Caches an evictable copy of a segment. `chunks` are its verified bytes, if the caller has them.
   */
  async pin(id: ObjectId, index: number, chunks?: BufferList): Promise<void> {
    // An in-memory store would use up the page's own memory.
    if (!this.platform.storage.durable) return;
    const { manifest, bytes } = await this.encodedManifest(id);
    const { hash } = manifest.segments[index]!;
    if (this.store.facts(id) === undefined) await this.store.storeManifest(id, bytes, manifest);
    if (this.store.has(hash)) return;
    await singleFlight(this.#pinning, hash, async () => {
      const segment = joinBuffers(chunks ?? (await this.chunks(id, index, false)));
      await this.store.storeSlice(hash, segment, {
        expires: manifest.expires,
        transient: manifest.transient,
        job: manifest.job,
        pinned: true,
        object: id,
      });
      this.pinned(id);
    });
  }

  /**
   * The slices of one segment under k at the given indexes, in that order, for repair. They are
   * computed from the local segment, else from any k slices of that coding, else from whichever
   * coding restores the segment.
   * @throws FaultError 'not-found'
   */
  async slices(
    id: ObjectId,
    k: number,
    index: number,
    rowIndexes: readonly number[],
  ): Promise<Uint8Array[]> {
    const manifest = await this.manifest(id);
    const { hash } = manifest.segments[index]!;
    if (k === 1) {
      const whole = await this.segment(id, index);
      return rowIndexes.map(() => whole);
    }
    const whole = await this.store.chunks(hash);
    const layout = this.#layoutOf(id, manifest, k);
    if (whole === undefined && layout !== undefined) {
      const found = await this.#collect(
        id,
        manifest,
        index,
        layout,
        this.#sources(id, manifest, k),
      );
      if (found.size === k) {
        const rows = await this.platform.coder.recover(
          concatenated(found),
          k,
          layout.n,
          rowIndexes,
        );
        const hashes = await Promise.all(rows.map((row) => leafHash(this.platform.digest, row)));
        if (hashes.every((made, i) => made === layout.hash(index, rowIndexes[i]!))) return rows;
        await this.#onFalseCoding(id, layout);
      }
    }
    const segment = whole === undefined ? await this.segment(id, index) : joinBuffers(whole);
    const rows = await this.platform.coder.encode(segment, k, layout?.n ?? nMaxOf(k));
    return rowIndexes.map((row) => rows[row]!);
  }

  /** Restores a segment from any readable coding, and caches it in memory. */
  async #readSegment(
    id: ObjectId,
    manifest: ObjectManifest,
    index: number,
    remote: boolean,
  ): Promise<BufferList> {
    if (this.store.emptied.has(id))
      throw new FaultError('not-found', 'The data has been released by its owner.');
    await this.holdings.follow();
    const tried = new Set<number>();
    const attempt = async (
      k: number,
      sources: readonly SliceSource[],
    ): Promise<BufferList | undefined> => {
      const layout = this.#layoutOf(id, manifest, k);
      if (layout === undefined) return undefined;
      const found = await this.#collect(id, manifest, index, layout, sources);
      return found.size === k ? this.#restore(id, manifest, index, layout, found) : undefined;
    };
    for (const author of this.#uploadersOf(id, manifest)) {
      const sources = await this.#awaitDistributor(author, id, index);
      const segment =
        (await this.store.chunks(manifest.segments[index]!.hash)) ?? (await attempt(1, sources));
      if (segment !== undefined) return segment;
    }
    for (
      let k = this.#bestCoding(id, manifest, index, tried);
      k !== undefined;
      k = this.#bestCoding(id, manifest, index, tried)
    ) {
      tried.add(k);
      if (k !== 1 && k !== manifest.k) await this.fetchRecoding(id, k);
      const segment = await attempt(k, this.#sources(id, manifest, k));
      if (segment !== undefined) return segment;
    }
    // Announcements may be late, or a member may have a cached copy, so all members are queried.
    const inGroup = async () => {
      const held = [...(await this.#queryAllMembers(id, manifest, index))];
      // An uploader's line is often the slowest, so codings that involve the author come last.
      const rank = ([, sources]: (typeof held)[number]) =>
        Number(sources.some(({ member }) => member.identity === manifest.by));
      for (const [k, sources] of held.toSorted((a, b) => rank(a) - rank(b))) {
        const segment = await attempt(k, sources);
        if (segment !== undefined) return segment;
      }
      return undefined;
    };
    const inOtherGroups = async () => {
      const bytes = await this.remoteReader.segment(id, manifest, index);
      if (bytes !== undefined) await this.store.cache(manifest.segments[index]!.hash, [bytes]);
      return bytes && [bytes];
    };
    const everywhere = async () => {
      for await (const [layout, slices] of this.scattered.slices(id, manifest, index)) {
        const segment = await this.#restore(id, manifest, index, layout, slices);
        if (segment === undefined) continue;
        evictOldest(this.#knownScattered.add(id), scatteredMax);
        return segment;
      }
      this.#knownScattered.delete(id);
      return undefined;
    };
    const byGroup = this.remoteReader.isHinted(id)
      ? [inOtherGroups, inGroup]
      : [inGroup, inOtherGroups];
    const searches = this.#knownScattered.has(id)
      ? [everywhere, ...byGroup]
      : [...byGroup, everywhere];
    for (const search of remote ? searches : [inGroup]) {
      const found = await search();
      if (found !== undefined) return found;
    }
    if (this.traffic.wasWithheld(id))
      throw new FaultError('not-found', trafficRefusals.holders, 'traffic-limit');
    throw new FaultError(
      'not-found',
      this.#tampered.has(id)
        ? 'Part of the data did not match its hash: it was damaged or tampered with. No online peer has a good copy.'
        : 'Too few holders of this part of the data are online. Try again when more of them, or the uploader, are back.',
    );
  }

  /** The author's tabs, if the object is staged and cannot be read without them yet. */
  #uploadersOf(id: ObjectId, manifest: ObjectManifest): Member[] {
    if (!isStaged(manifest) || isLocalState(manifest)) return [];
    const others = this.holdings.of(id).filter(({ identity }) => identity !== manifest.by);
    const { online, k } = objectHealthOf(others, 1);
    if (online >= k) return [];
    return this.memberView.members().filter(({ identity }) => identity === manifest.by);
  }

  /** Reading from the author itself would make it send the segment twice. */
  async #awaitDistributor(
    { peer }: Member,
    object: ObjectId,
    segment: number,
  ): Promise<SliceSource[]> {
    const options = { peer, timeoutMs: slowTransferMsMax };
    const reply = await this.memberView.whileAlive(peer, () =>
      this.bus.ask(blocksContract.requestSeededSegment, { object, segment }, options),
    );
    return this.memberView
      .members()
      .filter((member) => reply.ok && member.peer === reply.value.body.distributor)
      .map((member) => ({ member, index: 0 }));
  }

  /** The coding with the most slices to spare. Slices in this tab's own store count too. */
  #bestCoding(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
    tried: ReadonlySet<number>,
  ): number | undefined {
    const ks = new Set([...this.#codings(id, manifest), ...this.holdings.of(id).map(({ k }) => k)]);
    const ranked = [...ks].flatMap((k) => {
      if (tried.has(k)) return [];
      const indexes = new Set(this.#sources(id, manifest, k).map(({ index }) => index));
      const layout = this.#layoutOf(id, manifest, k);
      if (layout !== undefined)
        for (const index of indexesOf(layout))
          if (this.store.has(layout.hash(segment, index))) indexes.add(index);
      return indexes.size < k
        ? []
        : [{ k, spare: indexes.size - k + (k === manifest.k ? 0.5 : 0) }];
    });
    return ranked.toSorted((a, b) => b.spare - a.spare || a.k - b.k)[0]?.k;
  }

  /**
   * Possible holders of slices under k: those that announce them, and those listed in the manifest.
   */
  #sources(id: ObjectId, manifest: ObjectManifest, k: number): SliceSource[] {
    const members = new Map(this.memberView.members().map((member) => [member.peer, member]));
    const sources: SliceSource[] = [];
    for (const { peer, k: held, index } of this.holdings.of(id)) {
      const member = members.get(peer);
      if (held === k && member !== undefined) sources.push({ member, index });
    }
    if (k !== manifest.k) return sources;
    for (const member of members.values()) {
      const index = member.store === null ? -1 : manifest.holders.indexOf(member.store);
      if (index >= 0 && !sources.some((source) => source.member === member))
        sources.push({ member, index: k === 1 ? 0 : index });
    }
    return sources;
  }

  /**
   * Fetches and verifies any k slices of a segment. Local slices come first, then the least busy
   * holders. Readers cannot see each other's requests, so ties are broken differently for each
   * segment and reader.
   */
  async #collect(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
    layout: SliceLayout,
    sources: readonly SliceSource[],
  ): Promise<Map<number, BufferList>> {
    const { k } = layout;
    const size = sliceBytes(manifest.segments[segment]!.size, k);
    const found = new Map<number, BufferList>();
    for (const index of indexesOf(layout)) {
      if (found.size === k) return found;
      const hash = layout.hash(segment, index);
      const chunks = this.store.has(hash) ? await this.store.chunks(hash) : undefined;
      if (chunks !== undefined) found.set(index, chunks);
    }
    if (found.size === k) return found;
    const shuffled = rankByRendezvous(
      `${this.bus.self.peer} ${manifest.segments[segment]!.hash}`,
      sources.map(({ member }) => member.peer),
    );
    const order = readOrder(
      [...new Set(sources.map(({ member }) => member))],
      (peer) => this.memberView.loadOf(peer),
      this.memberView.forgers,
      isSmall(manifest) ? undefined : (peer) => shuffled.indexOf(peer),
    );
    const candidates = sources
      .filter(({ index }) => index < layout.n && !found.has(index))
      .toSorted((a, b) => order.indexOf(a.member) - order.indexOf(b.member));
    const missing = k - found.size;
    const fetch = () =>
      hedgedDistinct(
        this.platform.clock,
        missing,
        candidates,
        ({ index }) => index,
        readHedgeMs,
        ({ member, index }) => this.#read(id, manifest, member, layout.hash(segment, index), size),
        (running, waitedMs) =>
          this.memberView.mayHedge(
            running.map(({ member }) => member.peer),
            waitedMs,
            readHedgeMs,
          ),
      );
    const fetched = await this.memberView.trackInbound(missing * size, fetch);
    for (const [index, chunks] of fetched) found.set(index, chunks);
    return found;
  }

  async #restore(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
    layout: SliceLayout,
    found: ReadonlyMap<number, BufferList>,
  ): Promise<BufferList | undefined> {
    const { hash, size } = manifest.segments[segment]!;
    const { k, n } = layout;
    const data = Array.from({ length: k }, (_, index) => index);
    if (k > 1) {
      const missing = data.filter((index) => !found.has(index));
      const made =
        missing.length === 0
          ? []
          : await this.platform.coder.recover(concatenated(found), k, n, missing);
      // The data slices are the segment itself, padded with zeros.
      const chunks = prefixOf(
        data.flatMap((index) => found.get(index) ?? [made[missing.indexOf(index)]!]),
        size,
      );
      if ((await leafHash(this.platform.digest, chunks)) !== hash) {
        await this.#onFalseCoding(id, layout);
        return undefined;
      }
      await this.store.cache(hash, chunks);
      return chunks;
    }
    const chunks = found.get(0)!;
    await this.store.cache(hash, chunks);
    return chunks;
  }

  /**
   * The slices match their listed hashes but the segment is wrong, so the author of the list is to
   * blame.
   */
  async #onFalseCoding(id: ObjectId, { k, by }: SliceLayout): Promise<void> {
    this.#reportForger(by, `the coding ${k} of object ${id}`);
    await this.store.dropRecoding(id, k);
  }

  /** `manifest` is passed in because the store may have had no space for it. */
  #codings(id: ObjectId, manifest: ObjectManifest): readonly number[] {
    return [...new Set([manifest.k, 1, ...this.store.codings(id)])];
  }

  #layoutOf(id: ObjectId, manifest: ObjectManifest, k: number): SliceLayout | undefined {
    if (k === manifest.k) return layoutOf(manifest, undefined);
    if (k === 1) return layoutOf({ ...manifest, k: 1, n: 1 }, undefined);
    const recoding = this.store.recoding(id, k);
    return recoding === undefined ? undefined : layoutOf(manifest, recoding);
  }

  async #fetchManifest(id: ObjectId, remote: boolean): Promise<EncodedManifest> {
    await this.holdings.follow();
    const inGroup = () => this.#manifestFromMembers(id);
    const inOtherGroups = async () => {
      const bytes = remote ? await this.remoteReader.manifest(id) : undefined;
      const manifest = bytes && parseManifest(bytes);
      return bytes && manifest && { manifest, bytes };
    };
    const found =
      this.remoteReader.isHinted(id) && this.holdings.of(id).length === 0
        ? await hedgedFirst(this.platform.clock, [inOtherGroups, inGroup], readHedgeMs, (search) =>
            search(),
          )
        : ((await inGroup()) ?? (await inOtherGroups()));
    if (found === undefined) throw new FaultError('not-found', 'No online peer has this object.');
    return this.acceptManifest(id, found);
  }

  /**
   * Stores or caches a manifest that was verified against `id`.
   * @throws FaultError 'not-found' if it has expired or is deleted
   */
  async acceptManifest(id: ObjectId, found: EncodedManifest): Promise<EncodedManifest> {
    const { manifest, bytes } = found;
    const { reason } = await this.store.releases.lookUpRetention(manifest, id);
    if (reason === 'expired')
      throw new FaultError('not-found', 'The object has expired: its slices are no longer stored.');
    if (reason === 'deleted')
      throw new FaultError('not-found', 'The object has been deleted by its owner.');
    // Other groups' results are many and soon bundled: a reader's store must not grow with them.
    // Nothing would delete another donor's local state here.
    const isOnlyCached =
      isLocalState(manifest) ||
      (this.remoteReader.isHinted(id) && isResultType(manifest.type) && isSmall(manifest));
    if (isOnlyCached || !(await this.store.storeManifest(id, bytes, manifest)).ok)
      this.#unstored.put(id, [bytes]);
    return found;
  }

  #manifestFromMembers(id: ObjectId): Promise<EncodedManifest | undefined> {
    const holders = new Set(this.holdings.of(id).map(({ peer }) => peer));
    const order = this.#order(this.memberView.members()).toSorted(
      (a, b) => Number(holders.has(b.peer)) - Number(holders.has(a.peer)),
    );
    return hedgedFirst(this.platform.clock, order, manifestHedgeMs, async ({ peer, identity }) => {
      const reply = await this.memberView.whileAlive(peer, () =>
        this.bus.ask(
          blocksContract.fetchManifest,
          { id },
          { peer, timeoutMs: transferMs(manifestBytesMax) },
        ),
      );
      const bytes = reply.ok ? reply.value.buffers[reply.value.body.manifest] : undefined;
      if (!reply.ok || bytes === undefined) return undefined;
      const manifest =
        (await idOfManifest(this.platform.digest, bytes)) === id ? parseManifest(bytes) : undefined;
      if (manifest === undefined) this.#reportForger(identity, `manifest ${id}`);
      const segment = tinySegmentOf(manifest);
      const data = reply.value.buffers[reply.value.body.data ?? -1];
      if (segment && data && (await this.#verify(id, identity, segment, [data])))
        await this.store.cache(segment.hash, [data]);
      return manifest === undefined ? undefined : { manifest, bytes };
    });
  }

  /** Requests the re-coding for k from the holders of its slices. */
  fetchRecoding(id: ObjectId, k: number): Promise<void> {
    const key = `${id}/${k}`;
    const now = this.platform.clock.now();
    if (
      this.store.recoding(id, k) !== undefined ||
      now - (this.#recodingRequestedAt.get(key) ?? -Infinity) < recodingRetryMs
    )
      return Promise.resolve();
    return singleFlight(this.#recodings, key, async () => {
      const holding = new Set(
        this.holdings.of(id).flatMap((held) => (held.k === k ? [held.peer] : [])),
      );
      const order = this.#order(this.memberView.members().filter(({ peer }) => holding.has(peer)));
      const found = await hedgedFirst(
        this.platform.clock,
        order,
        readHedgeMs,
        async ({ peer, identity }) => {
          const reply = await this.memberView.whileAlive(peer, () =>
            this.bus.ask(
              blocksContract.fetchRecoding,
              { object: id, k },
              { peer, timeoutMs: transferMs(manifestBytesMax) },
            ),
          );
          const bytes = reply.ok ? reply.value.buffers[reply.value.body.recoding] : undefined;
          if (!reply.ok || bytes === undefined) return undefined;
          const signed = { bytes, signature: reply.value.body.signature };
          const recoding = await verifyRecoding(this.platform, signed);
          if (recoding?.object === id && recoding.k === k) return { signed, recoding };
          this.#reportForger(identity, `the coding ${k} of object ${id}`);
          return undefined;
        },
      );
      if (found !== undefined) {
        await this.store.storeRecoding(found.signed, found.recoding);
        return;
      }
      this.#recodingRequestedAt.set(key, now);
      for (const [other, at] of this.#recodingRequestedAt)
        if (now - at >= recodingRetryMs) this.#recodingRequestedAt.delete(other);
    });
  }

  async #read(
    id: ObjectId,
    manifest: ObjectManifest,
    { peer, identity }: Member,
    hash: string,
    size: number,
  ): Promise<BufferList | undefined> {
    const timeoutMs = transferMs(size);
    const reply = await this.traffic.fetch(id, manifest, (isForOthers) =>
      this.memberView.whileAlive(peer, () =>
        this.bus.ask(blocksContract.fetchSlice, { hash }, { peer, timeoutMs, isForOthers }),
      ),
    );
    if (!reply.ok) {
      if (reply.fault.code === 'not-found') this.holdings.reportMissing(peer, id);
      return undefined;
    }
    const { buffers } = reply.value;
    return (await this.#verify(id, identity, { hash, size }, buffers)) ? buffers : undefined;
  }

  /** Whether a slice is the expected one. If not, its sender is reported. */
  async #verify(
    id: ObjectId,
    sender: IdentityId,
    { hash, size }: { readonly hash: string; readonly size: number },
    buffers: BufferList,
  ): Promise<boolean> {
    if (totalLength(buffers) === size && (await leafHash(this.platform.digest, buffers)) === hash)
      return true;
    this.#reportForger(sender, `slice ${hash}`);
    evictOldest(this.#tampered.add(id), tamperedMax);
    return false;
  }

  /**
   * Queries all members for their slices of the segment under any known coding. The result is keyed
   * by k.
   */
  async #queryAllMembers(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
  ): Promise<Map<number, SliceSource[]>> {
    const queried = this.#codings(id, manifest).flatMap((k) => {
      const layout = this.#layoutOf(id, manifest, k);
      return layout === undefined
        ? []
        : indexesOf(layout).map((index) => ({ k, index, hash: layout.hash(segment, index) }));
    });
    const hashes = queried.map(({ hash }) => hash);
    const sources = new Map<number, SliceSource[]>();
    await Promise.all(
      this.memberView.members().map(async (member) => {
        const { peer } = member;
        const reply = await this.memberView.whileAlive(peer, () =>
          this.bus.ask(blocksContract.listHeldSlices, { hashes }, { peer, timeoutMs: 2_500 }),
        );
        for (const at of reply.ok ? reply.value.body.held : []) {
          const held = queried[at];
          if (held !== undefined)
            sources.set(held.k, [...(sources.get(held.k) ?? []), { member, index: held.index }]);
        }
      }),
    );
    return sources;
  }

  #order(members: readonly Member[]): Member[] {
    return readOrder(members, (peer) => this.memberView.loadOf(peer), this.memberView.forgers);
  }

  #reportForger(identity: IdentityId, what: string): void {
    this.memberView.recordForger(identity, what, this.platform.clock.wall());
    this.platform.report('warning', 'A member sent bytes that do not match the requested hash', {
      identity,
      what,
    });
  }
}

const concatenated = (slices: ReadonlyMap<number, BufferList>) =>
  new Map([...slices].map(([index, chunks]) => [index, joinBuffers(chunks)]));
