// Reads objects: from memory, from the local store, from any k announced slices, and finally by querying all members and other groups. Every slice and every decoded segment is verified. A peer that sends wrong bytes is reported as a forger and tried last from then on.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId, ObjectId, PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { sliceBytes } from '../../lib/erasure/slices.ts';
import { headOf, joined, lengthOf, type Pieces } from '../../lib/pieces.ts';
import { isResultType } from '../../lib/result-type.ts';
import { once } from '../../lib/tasks.ts';
import { afterLifeMs } from '../../limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { ObjectManifest } from '../../protocol/object.ts';
import type { Platform } from '../../platform.ts';
import type { Bus } from '../../service.ts';
import type { Abroad } from './abroad.ts';
import { ByteCache } from './byte-cache.ts';
import { indexesOf, isSmall, layoutOf, type Layout } from './coding.ts';
import { leafHash } from './leaf-hash.ts';
import { idOfManifest, manifestBytesMax, parseManifest, verifyRecoding, type EncodedManifest } from './manifest.ts';
import { transferMs, type Neighbours } from './neighbours.ts';
import { readingOrder } from './placement.ts';
import { firstDistinct, firstOf } from './race.ts';
import { nMaxOf } from './redundancy.ts';
import type { Scattered } from './scattered.ts';
import type { SliceStore } from './slice-store.ts';
import type { WhoHolds } from './slots.ts';

/** If a holder has not responded for this long, a hedged request goes to another. */
export const readHedgeMs = 1_500;
const askAllHedgeMs = 60;
/** Delay before requesting again a re-coding that no member had. */
const recodingRetryMs = 5_000;
const unstoredBytesMax = 4 * 1024 * 1024;
const tamperedMax = 256;
const scatteredMax = 256;

interface Source {
  readonly member: Member;
  readonly index: number;
}

/** The holdings index, which reads also correct. */
export interface Whereabouts extends WhoHolds {
  /** A member did not have an object that it had announced. */
  reportMissing(peer: PeerId, object: ObjectId): void;
}

export class Gather {
  readonly #segments = new Map<string, Promise<Pieces>>();
  readonly #manifests = new Map<ObjectId, Promise<EncodedManifest>>();
  /** Manifests that were fetched but not stored. */
  readonly #unstored = new ByteCache(unstoredBytesMax, () => this.platform.random.fraction());
  readonly #pinning = new Map<string, Promise<void>>();
  readonly #recodings = new Map<string, Promise<void>>();
  readonly #recodingAskedAt = new Map<string, number>();
  /** Objects for which a peer has sent wrong bytes, so that a failed read can say so. */
  readonly #tampered = new Set<ObjectId>();
  /** Objects last restored from several groups. Their next segments skip the search for one group that has enough. */
  readonly #knownScattered = new Set<ObjectId>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly neighbours: Neighbours,
    private readonly holdings: Whereabouts,
    private readonly abroad: Abroad,
    private readonly scattered: Scattered,
    private readonly pinned: (id: ObjectId) => void,
  ) {}

  /** @throws FaultError 'not-found' */
  async manifest(id: ObjectId): Promise<ObjectManifest> {
    return this.store.manifest(id) ?? (await this.encodedManifest(id)).manifest;
  }

  async encodedManifest(id: ObjectId): Promise<EncodedManifest> {
    return this.cachedManifest(id) ?? once(this.#manifests, id, () => this.#fetchManifest(id, true));
  }

  cachedManifest(id: ObjectId): EncodedManifest | undefined {
    const bytes = this.store.manifestBytes(id) ?? this.#unstored.get(id)?.[0];
    const manifest = bytes && (this.store.manifest(id) ?? parseManifest(bytes));
    return bytes && manifest && { manifest, bytes };
  }

  sweep(): void {
    this.#unstored.dropIdle();
  }

  /** Serves another group. Searches this group only, so that requests cannot loop. @throws FaultError 'not-found' */
  async manifestHere(id: ObjectId): Promise<EncodedManifest> {
    return this.cachedManifest(id) ?? this.#fetchManifest(id, false);
  }

  /** Like `manifestInGroup`, for a segment. */
  async segmentHere(id: ObjectId, index: number): Promise<Uint8Array> {
    const { manifest } = await this.manifestHere(id);
    const segment = manifest.segments[index];
    if (segment === undefined) throw new FaultError('not-found', `The object has no segment ${index}.`);
    return joined((await this.store.pieces(segment.hash)) ?? (await this.#gather(id, manifest, index, false)));
  }

  /** Like `chunks`, as one array. @throws FaultError 'not-found' */
  async segment(id: ObjectId, index: number): Promise<Uint8Array> {
    return joined(await this.pieces(id, index, false));
  }

  /** The verified bytes of a segment. `pin` caches an evictable copy in the store, if that is durable. @throws FaultError 'not-found' */
  async pieces(id: ObjectId, index: number, pin: boolean): Promise<Pieces> {
    const manifest = await this.manifest(id);
    const segment = manifest.segments[index];
    if (segment === undefined) throw new FaultError('not-found', `The object has no segment ${index}.`);
    const { hash } = segment;
    const pieces = (await this.store.pieces(hash)) ?? (await once(this.#segments, hash, () => this.#gather(id, manifest, index, true)));
    if (pin) await this.pin(id, index, pieces);
    return pieces;
  }

  /** Caches an evictable copy of a segment. `chunks` are its verified bytes, if the caller has them. */
  async pin(id: ObjectId, index: number, pieces?: Pieces): Promise<void> {
    // An in-memory store would use up the page's own memory.
    if (!this.platform.storage.durable) return;
    const { manifest, bytes } = await this.encodedManifest(id);
    const { hash } = manifest.segments[index]!;
    if (this.store.facts(id) === undefined) await this.store.keepManifest(id, bytes, manifest);
    if (this.store.has(hash)) return;
    await once(this.#pinning, hash, async () => {
      const segment = joined(pieces ?? (await this.pieces(id, index, false)));
      await this.store.keep(hash, segment, { expires: manifest.expires, pinned: true, object: id });
      this.pinned(id);
    });
  }

  /** The slices of one segment under k at the given indexes, in that order, for repair. They are computed from the local segment, else from any k slices of that coding, else from whichever coding restores the segment. @throws FaultError 'not-found' */
  async slices(id: ObjectId, k: number, index: number, wanted: readonly number[]): Promise<Uint8Array[]> {
    const manifest = await this.manifest(id);
    const { hash } = manifest.segments[index]!;
    if (k === 1) {
      const whole = await this.segment(id, index);
      return wanted.map(() => whole);
    }
    const whole = await this.store.pieces(hash);
    const layout = this.#layoutOf(id, manifest, k);
    if (whole === undefined && layout !== undefined) {
      const found = await this.#collect(id, manifest, index, layout, this.#sources(id, manifest, k));
      if (found.size === k) {
        const rows = await this.platform.coder.recover(inOne(found), k, layout.n, wanted);
        const hashes = await Promise.all(rows.map((row) => leafHash(this.platform.digest, row)));
        if (hashes.every((made, i) => made === layout.hash(index, wanted[i]!))) return rows;
        await this.#lied(id, layout);
      }
    }
    const segment = whole === undefined ? await this.segment(id, index) : joined(whole);
    const rows = await this.platform.coder.encode(segment, k, layout?.n ?? nMaxOf(k));
    return wanted.map((row) => rows[row]!);
  }

  /** Restores a segment from any readable coding, and caches it in memory. */
  async #gather(id: ObjectId, manifest: ObjectManifest, index: number, abroad: boolean): Promise<Pieces> {
    const tried = new Set<number>();
    const attempt = async (k: number, sources: readonly Source[]): Promise<Pieces | undefined> => {
      const layout = this.#layoutOf(id, manifest, k);
      if (layout === undefined) return undefined;
      const found = await this.#collect(id, manifest, index, layout, sources);
      return found.size === k ? this.#restore(id, manifest, index, layout, found) : undefined;
    };
    for (let k = this.#bestCoding(id, manifest, index, tried); k !== undefined; k = this.#bestCoding(id, manifest, index, tried)) {
      tried.add(k);
      if (k !== 1 && k !== manifest.k) await this.fetchRecoding(id, k);
      const segment = await attempt(k, this.#sources(id, manifest, k));
      if (segment !== undefined) return segment;
    }
    // Announcements may be late, or a member may have a cached copy, so all members are queried.
    const near = async () => {
      for (const [k, sources] of await this.#askAll(id, manifest, index)) {
        const segment = await attempt(k, sources);
        if (segment !== undefined) return segment;
      }
      return undefined;
    };
    const far = async () => {
      const bytes = await this.abroad.segment(id, index, manifest.segments[index]!);
      if (bytes !== undefined) await this.store.remember(manifest.segments[index]!.hash, [bytes]);
      return bytes && [bytes];
    };
    const everywhere = async () => {
      for await (const [layout, slices] of this.scattered.slices(id, manifest, index)) {
        const segment = await this.#restore(id, manifest, index, layout, slices);
        if (segment === undefined) continue;
        forgetOldest(this.#knownScattered.add(id), scatteredMax);
        return segment;
      }
      this.#knownScattered.delete(id);
      return undefined;
    };
    const byGroup = this.abroad.isHinted(id) ? [far, near] : [near, far];
    const searches = this.#knownScattered.has(id) ? [everywhere, ...byGroup] : [...byGroup, everywhere];
    for (const search of abroad ? searches : [near]) {
      const found = await search();
      if (found !== undefined) return found;
    }
    throw new FaultError(
      'not-found',
      this.#tampered.has(id)
        ? 'Part of the data did not match its hash: it was damaged or tampered with. No online peer has a good copy.'
        : 'Too few holders of this part of the data are online. Try again when more of them, or the uploader, are back.',
    );
  }

  /** The coding with the most slices to spare. Slices in this tab's own store count too. */
  #bestCoding(id: ObjectId, manifest: ObjectManifest, segment: number, tried: ReadonlySet<number>): number | undefined {
    const ks = new Set([...this.#codings(id, manifest), ...this.holdings.of(id).map(({ k }) => k)]);
    const ranked = [...ks].flatMap((k) => {
      if (tried.has(k)) return [];
      const indexes = new Set(this.#sources(id, manifest, k).map(({ index }) => index));
      const layout = this.#layoutOf(id, manifest, k);
      if (layout !== undefined) for (const index of indexesOf(layout)) if (this.store.has(layout.hash(segment, index))) indexes.add(index);
      return indexes.size < k ? [] : [{ k, spare: indexes.size - k + (k === manifest.k ? 0.5 : 0) }];
    });
    return ranked.toSorted((a, b) => b.spare - a.spare || a.k - b.k)[0]?.k;
  }

  /** Possible holders of slices under k: those that announce them, and those listed in the manifest. */
  #sources(id: ObjectId, manifest: ObjectManifest, k: number): Source[] {
    const members = new Map(this.neighbours.members().map((member) => [member.peer, member]));
    const sources: Source[] = [];
    for (const { peer, k: held, index } of this.holdings.of(id)) {
      const member = members.get(peer);
      if (held === k && member !== undefined) sources.push({ member, index });
    }
    if (k !== manifest.k) return sources;
    for (const member of members.values()) {
      const index = member.store === null ? -1 : manifest.holders.indexOf(member.store);
      if (index >= 0 && !sources.some((source) => source.member === member)) sources.push({ member, index: k === 1 ? 0 : index });
    }
    return sources;
  }

  /** Fetches and verifies any k slices of a segment. Local slices come first, then data before parity, then the least busy and nearest holders. */
  async #collect(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
    layout: Layout,
    sources: readonly Source[],
  ): Promise<Map<number, Pieces>> {
    const { k } = layout;
    const size = sliceBytes(manifest.segments[segment]!.size, k);
    const found = new Map<number, Pieces>();
    for (const index of indexesOf(layout)) {
      if (found.size === k) return found;
      const hash = layout.hash(segment, index);
      const pieces = this.store.has(hash) ? await this.store.pieces(hash) : undefined;
      if (pieces !== undefined) found.set(index, pieces);
    }
    if (found.size === k) return found;
    const order = this.#order([...new Set(sources.map(({ member }) => member))]);
    const rank = ({ member, index }: Source) =>
      (this.neighbours.forgers.has(member.identity) ? 4 : 0) + (member.status === 'alive' ? 0 : 2) + (index < k ? 0 : 1);
    const candidates = sources
      .filter(({ index }) => index < layout.n && !found.has(index))
      .toSorted((a, b) => rank(a) - rank(b) || order.indexOf(a.member) - order.indexOf(b.member));
    const missing = k - found.size;
    const fetch = () =>
      firstDistinct(
        this.platform.clock,
        missing,
        candidates,
        ({ index }) => index,
        readHedgeMs,
        ({ member, index }) => this.#read(id, member, layout.hash(segment, index), size),
        (running, waitedMs) =>
          this.neighbours.mayHedge(
            running.map(({ member }) => member.peer),
            waitedMs,
            readHedgeMs,
          ),
      );
    const fetched = await this.neighbours.coming(missing * size, fetch);
    for (const [index, pieces] of fetched) found.set(index, pieces);
    return found;
  }

  async #restore(
    id: ObjectId,
    manifest: ObjectManifest,
    segment: number,
    layout: Layout,
    found: ReadonlyMap<number, Pieces>,
  ): Promise<Pieces | undefined> {
    const { hash, size } = manifest.segments[segment]!;
    const { k, n } = layout;
    const data = Array.from({ length: k }, (_, index) => index);
    if (k > 1) {
      const missing = data.filter((index) => !found.has(index));
      const made = missing.length === 0 ? [] : await this.platform.coder.recover(inOne(found), k, n, missing);
      // The data slices are the segment itself, padded with zeros.
      const pieces = headOf(
        data.flatMap((index) => found.get(index) ?? [made[missing.indexOf(index)]!]),
        size,
      );
      if ((await leafHash(this.platform.digest, pieces)) !== hash) {
        await this.#lied(id, layout);
        return undefined;
      }
      await this.store.remember(hash, pieces);
      return pieces;
    }
    const pieces = found.get(0)!;
    await this.store.remember(hash, pieces);
    return pieces;
  }

  /** The slices match their listed hashes but the segment is wrong, so the author of the list is to blame. */
  async #lied(id: ObjectId, { k, by }: Layout): Promise<void> {
    this.#forged(by, `the coding ${k} of object ${id}`);
    await this.store.dropRecoding(id, k);
  }

  /** `manifest` is passed in because the store may have had no space for it. */
  #codings(id: ObjectId, manifest: ObjectManifest): readonly number[] {
    return [...new Set([manifest.k, 1, ...this.store.codings(id)])];
  }

  #layoutOf(id: ObjectId, manifest: ObjectManifest, k: number): Layout | undefined {
    if (k === manifest.k) return layoutOf(manifest, undefined);
    if (k === 1) return layoutOf({ ...manifest, k: 1, n: 1 }, undefined);
    const recoding = this.store.recoding(id, k);
    return recoding === undefined ? undefined : layoutOf(manifest, recoding);
  }

  async #fetchManifest(id: ObjectId, abroad: boolean): Promise<EncodedManifest> {
    const near = () => this.#manifestFromMembers(id);
    const far = async () => {
      const bytes = abroad ? await this.abroad.manifest(id) : undefined;
      const manifest = bytes && parseManifest(bytes);
      return bytes && manifest && { manifest, bytes };
    };
    const found =
      this.abroad.isHinted(id) && this.holdings.of(id).length === 0
        ? await firstOf(this.platform.clock, [far, near], readHedgeMs, (search) => search())
        : ((await near()) ?? (await far()));
    if (found === undefined) throw new FaultError('not-found', 'No online peer has this object.');
    return this.acceptManifest(id, found);
  }

  /** Stores or caches a manifest that was verified against `id`. @throws FaultError 'not-found' if it has expired */
  async acceptManifest(id: ObjectId, found: EncodedManifest): Promise<EncodedManifest> {
    const { manifest, bytes } = found;
    if (manifest.expires + afterLifeMs <= this.platform.clock.wall())
      throw new FaultError('not-found', 'The object has expired: its slices are no longer stored.');
    // Other groups' results are many and soon bundled: a reader's store must not grow with them.
    const transient = this.abroad.isHinted(id) && isResultType(manifest.type) && isSmall(manifest);
    if (transient || !(await this.store.keepManifest(id, bytes, manifest)).ok) this.#unstored.put(id, [bytes]);
    return found;
  }

  #manifestFromMembers(id: ObjectId): Promise<EncodedManifest | undefined> {
    const holders = new Set(this.holdings.of(id).map(({ peer }) => peer));
    const order = this.#order(this.neighbours.members()).toSorted((a, b) => Number(holders.has(b.peer)) - Number(holders.has(a.peer)));
    return firstOf(this.platform.clock, order, askAllHedgeMs, async ({ peer, identity }) => {
      const answer = await this.neighbours.while(peer, () =>
        this.bus.ask(blocksContract, 'manifests', 'get', { id }, { peer, timeoutMs: transferMs(manifestBytesMax) }),
      );
      const bytes = answer.ok ? answer.value.buffers[answer.value.body.manifest] : undefined;
      if (bytes === undefined) return undefined;
      const manifest = (await idOfManifest(this.platform.digest, bytes)) === id ? parseManifest(bytes) : undefined;
      if (manifest === undefined) this.#forged(identity, `manifest ${id}`);
      return manifest === undefined ? undefined : { manifest, bytes };
    });
  }

  /** Requests the re-coding for k from the holders of its slices. */
  fetchRecoding(id: ObjectId, k: number): Promise<void> {
    const key = `${id}/${k}`;
    const now = this.platform.clock.now();
    if (this.store.recoding(id, k) !== undefined || now - (this.#recodingAskedAt.get(key) ?? -Infinity) < recodingRetryMs)
      return Promise.resolve();
    return once(this.#recodings, key, async () => {
      const holding = new Set(this.holdings.of(id).flatMap((held) => (held.k === k ? [held.peer] : [])));
      const order = this.#order(this.neighbours.members().filter(({ peer }) => holding.has(peer)));
      const found = await firstOf(this.platform.clock, order, readHedgeMs, async ({ peer, identity }) => {
        const answer = await this.neighbours.while(peer, () =>
          this.bus.ask(blocksContract, 'recodings', 'get', { object: id, k }, { peer, timeoutMs: transferMs(manifestBytesMax) }),
        );
        const bytes = answer.ok ? answer.value.buffers[answer.value.body.recoding] : undefined;
        if (!answer.ok || bytes === undefined) return undefined;
        const signed = { bytes, signature: answer.value.body.signature };
        const recoding = await verifyRecoding(this.platform, signed);
        if (recoding?.object === id && recoding.k === k) return { signed, recoding };
        this.#forged(identity, `the coding ${k} of object ${id}`);
        return undefined;
      });
      if (found !== undefined) {
        await this.store.keepRecoding(found.signed, found.recoding);
        return;
      }
      this.#recodingAskedAt.set(key, now);
      for (const [other, at] of this.#recodingAskedAt) if (now - at >= recodingRetryMs) this.#recodingAskedAt.delete(other);
    });
  }

  async #read(id: ObjectId, { peer, identity }: Member, hash: string, size: number): Promise<Pieces | undefined> {
    const answer = await this.neighbours.while(peer, () =>
      this.bus.ask(blocksContract, 'slices', 'get', { hash }, { peer, timeoutMs: transferMs(size) }),
    );
    if (!answer.ok) {
      if (answer.fault.code === 'not-found') this.holdings.reportMissing(peer, id);
      return undefined;
    }
    const { buffers } = answer.value;
    if (lengthOf(buffers) === size && (await leafHash(this.platform.digest, buffers)) === hash) return buffers;
    this.#forged(identity, `slice ${hash}`);
    forgetOldest(this.#tampered.add(id), tamperedMax);
    return undefined;
  }

  /** Queries all members for their slices of the segment under any known coding. The result is keyed by k. */
  async #askAll(id: ObjectId, manifest: ObjectManifest, segment: number): Promise<Map<number, Source[]>> {
    const asked = this.#codings(id, manifest).flatMap((k) => {
      const layout = this.#layoutOf(id, manifest, k);
      return layout === undefined ? [] : indexesOf(layout).map((index) => ({ k, index, hash: layout.hash(segment, index) }));
    });
    const hashes = asked.map(({ hash }) => hash);
    const sources = new Map<number, Source[]>();
    await Promise.all(
      this.neighbours.members().map(async (member) => {
        const { peer } = member;
        const answer = await this.neighbours.while(peer, () =>
          this.bus.ask(blocksContract, 'slices', 'query', { hashes }, { peer, timeoutMs: 2_500 }),
        );
        for (const at of answer.ok ? answer.value.body.held : []) {
          const held = asked[at];
          if (held !== undefined) sources.set(held.k, [...(sources.get(held.k) ?? []), { member, index: held.index }]);
        }
      }),
    );
    return sources;
  }

  #order(members: readonly Member[]): Member[] {
    return readingOrder(members, (peer) => this.neighbours.loadOf(peer), this.neighbours.forgers);
  }

  #forged(identity: IdentityId, what: string): void {
    this.neighbours.forged(identity, what, this.platform.clock.wall());
    this.platform.report('warning', 'A member sent bytes that do not match the requested hash', { identity, what });
  }
}

const inOne = (slices: ReadonlyMap<number, Pieces>) => new Map([...slices].map(([index, pieces]) => [index, joined(pieces)]));
