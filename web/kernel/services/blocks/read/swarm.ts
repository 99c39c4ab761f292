// Spreads what every donor of a job reads: code and shared files. In each group one member, the
// importer, fetches a segment for all. A tab sends a segment to two members and to two other
// groups, and refers later requests to those, so each segment travels down a binary tree.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { GroupId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { ignoreFault, FaultError, type Outcome } from '../../../../lib/outcome.ts';
import { totalLength, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { singleFlight } from '../../../../lib/async/single-flight.ts';
import { smallBytesMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { RequestOf } from '../../../../protocol/contract.ts';
import { blocksContract, type Referral } from '../../../../protocol/contracts/blocks.ts';
import { storesForOthers } from '../../../../protocol/contracts/membership.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { RemoteGroupReader } from './remote-group-reader.ts';
import type { ObjectReader } from './object-reader.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import type { ObjectLocator } from '../tracker/object-locator.ts';
import { idOfManifest, parseManifest } from '../coding/manifest-codec.ts';
import type { MemberView } from '../member-view.ts';
import type { TrafficPolicy } from '../traffic-policy.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { HoldingsView } from '../holdings/slot-types.ts';

const fanOut = 2;
/**
 * Importers per object and group. More would use more uplinks, but each needs its own links to
 * other groups.
 */
const stripes = 6;
const importersTried = 2;
const referralsMax = 16;
/** With no more other members than this, holders serve them all directly. */
const directReadersMax = 5;
/** A reply begins only when the segment has come down the tree. */
const smallTimeoutMs = 10_000;
const largeTimeoutMs = 90_000;
/** An importer that stalls, forges or predates this protocol is passed over for this long. */
const avoidMs = 300_000;
const avoidedMax = 256;
const treesMax = 16_384;
const importsMax = 64;

interface Segment {
  readonly object: ObjectId;
  readonly manifest: ObjectManifest;
  readonly index: number;
  readonly hash: string;
  readonly size: number;
}

const timeoutOf = ({ size }: Segment) => (size <= smallBytesMax ? smallTimeoutMs : largeTimeoutMs);

export class Swarm {
  // Reads wait for importers, and imports only for other groups. Sharing one map would deadlock
  // members that take each other for the importer.
  readonly #reading = new Map<string, Promise<BufferList>>();
  readonly #importing = new Map<string, Promise<BufferList>>();
  /** The peers that got each segment from this tab, separately for members and other groups. */
  readonly #children = new Map<string, Set<PeerId>>();
  readonly #avoidedUntil = new Map<PeerId, number>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    private readonly holdings: HoldingsView,
    private readonly locations: ObjectLocator,
    private readonly remoteReader: RemoteGroupReader,
    private readonly objectReader: ObjectReader,
    private readonly traffic: TrafficPolicy,
  ) {}

  /** @throws FaultError 'not-found' */
  async manifest(id: ObjectId): Promise<ObjectManifest> {
    const isNear =
      this.objectReader.cachedManifest(id) !== undefined || this.holdings.of(id).length > 0;
    const [peer] = isNear || this.locations.neighbours().length === 0 ? [] : this.#importers(id, 0);
    if (peer === undefined || peer === this.bus.self.peer) return this.objectReader.manifest(id);
    const request = { id, groups: this.locations.hintsOf(id) };
    const reply = await this.#call(peer, () =>
      this.bus.ask(blocksContract.fetchSwarmManifest, request, { peer, timeoutMs: smallTimeoutMs }),
    );
    const bytes = reply?.buffers[reply.body.manifest];
    const manifest =
      bytes && (await idOfManifest(this.platform.digest, bytes)) === id
        ? parseManifest(bytes)
        : undefined;
    if (bytes && manifest) await this.objectReader.acceptManifest(id, { manifest, bytes });
    return this.objectReader.manifest(id);
  }

  /** @throws FaultError 'not-found' */
  async chunks(id: ObjectId, index: number, pin: boolean): Promise<BufferList> {
    const segment = segmentOf(id, await this.manifest(id), index);
    if (this.#isReadDirectly(segment)) return this.objectReader.chunks(id, index, pin);
    const chunks =
      (await this.store.chunks(segment.hash)) ??
      (await singleFlight(this.#reading, segment.hash, () => this.#read(segment)));
    if (pin) await this.objectReader.pin(id, index, chunks);
    return chunks;
  }

  async serveManifest(id: ObjectId, groups: readonly GroupId[], from: PeerId): Promise<Uint8Array> {
    if (!this.#isMember(from))
      throw new FaultError('refused', 'An importer fetches only for members of its own group.');
    this.locations.hint([id], groups);
    return (await this.objectReader.encodedManifest(id)).bytes;
  }

  async serve(
    request: RequestOf<typeof blocksContract.fetchSwarmSegment>,
    from: PeerId,
  ): Promise<BufferList | Referral> {
    const { object, segment: index, groups, role, failed } = request;
    const isMember = this.#isMember(from);
    if (isMember && !this.remoteReader.isHinted(object)) this.locations.hint([object], groups);
    const manifest = isMember
      ? await this.manifest(object)
      : (await this.remoteReader.serve(() => this.objectReader.manifestInGroup(object))).manifest;
    const segment = segmentOf(object, manifest, index);
    const isLarge = segment.size > smallBytesMax;
    const [importer] =
      role === 'contact' && isLarge && failed === undefined
        ? this.#importers(object, index, manifest)
        : [];
    if (importer !== undefined && importer !== this.bus.self.peer)
      return { peer: importer, role: 'gateway' };

    const children = this.#childrenOf(`${segment.hash} ${isMember}`);
    if (failed !== undefined) children.delete(failed);
    if (children.size < fanOut) children.add(from);
    if (isLarge && !children.has(from)) {
      // Round robin keeps the tree balanced.
      const [peer] = children;
      children.delete(peer!);
      children.add(peer!);
      return { peer: peer!, role: 'relay' };
    }
    try {
      return await this.#provide(segment, role, isMember);
    } catch (error) {
      children.delete(from);
      throw error;
    }
  }

  async #provide(
    segment: Segment,
    role: Referral['role'],
    forMember: boolean,
  ): Promise<BufferList> {
    const { object, index, hash } = segment;
    const awaited =
      role === 'relay' ? (forMember ? this.#reading : this.#importing).get(hash) : undefined;
    const chunks = await (awaited ?? this.store.chunks(hash));
    if (chunks !== undefined) return chunks;
    if (role === 'relay') throw new FaultError('not-found', 'This tab no longer has the segment.');
    if (!forMember)
      return [await this.remoteReader.serve(() => this.objectReader.segmentInGroup(object, index))];
    if (!this.#storesForOthers())
      throw new FaultError('refused', 'This tab does not fetch data for others.');
    if (this.#importing.size >= importsMax && !this.#importing.has(hash))
      throw new FaultError('overloaded', 'This tab is fetching too many segments for others.');
    return this.#import(segment);
  }

  async #read(segment: Segment): Promise<BufferList> {
    for (const peer of this.#importers(segment.object, segment.index, segment.manifest).slice(
      0,
      importersTried,
    )) {
      if (peer === this.bus.self.peer) break;
      const chunks = await this.#descend(segment, { peer, role: 'gateway' });
      if (chunks !== undefined) return chunks;
    }
    return this.#import(segment);
  }

  /**
   * Gets a segment without an importer: from what this group holds, else from another group's tree,
   * else by any means.
   */
  #import(segment: Segment): Promise<BufferList> {
    const { object, index, hash } = segment;
    return singleFlight(this.#importing, hash, async () => {
      const here = await this.objectReader.segmentInGroup(object, index).catch(ignoreFault);
      const attempt = (peer: PeerId) => this.#descend(segment, { peer, role: 'contact' });
      // Silence is normal while the segment is further up the tree, so only small ones are
      // requested twice.
      const mayHedge = () => Promise.resolve(segment.size <= smallBytesMax);
      const chunks = here
        ? [here]
        : ((await this.remoteReader.search(object, attempt, mayHedge)) ??
          (await this.objectReader.chunks(object, index, false)));
      if (this.#storesForOthers())
        void this.objectReader.pin(object, index, chunks).catch(ignoreFault);
      return chunks;
    });
  }

  /**
   * Follows referrals to a tab that sends the segment. If one fails, this tab asks the referrer to
   * take its position in the tree.
   */
  async #descend(segment: Segment, start: Referral): Promise<BufferList | undefined> {
    const { object, index, hash, size } = segment;
    const groups = this.locations.hintsOf(object);
    const path = [start];
    let failed: PeerId | undefined;
    for (let hops = 0; hops < referralsMax && path.length > 0; hops++) {
      const { peer, role } = path.at(-1)!;
      const request = { object, segment: index, groups, role, ...(failed && { failed }) };
      const send = () =>
        this.traffic.fetch(object, segment.manifest, (isForOthers) =>
          this.bus.ask(blocksContract.fetchSwarmSegment, request, {
            peer,
            timeoutMs: timeoutOf(segment),
            isForOthers,
          }),
        );
      const reply = peer === this.bus.self.peer ? undefined : await this.#call(peer, send);
      if (reply?.body.referral) {
        path.push(reply.body.referral);
        failed = undefined;
      } else if (
        reply &&
        totalLength(reply.buffers) === size &&
        (await leafHash(this.platform.digest, reply.buffers)) === hash
      ) {
        await this.store.cache(hash, reply.buffers);
        return reply.buffers;
      } else {
        if (reply) this.#forged(peer, hash);
        failed = path.pop()!.peer;
      }
    }
    return undefined;
  }

  async #call<T>(peer: PeerId, send: () => Promise<Outcome<T>>): Promise<T | undefined> {
    const reply = await (this.#isMember(peer) ? this.memberView.whileAlive(peer, send) : send());
    if (reply.ok) return reply.value;
    if (reply.fault.code === 'too-late') this.#avoid(peer);
    return undefined;
  }

  #forged(peer: PeerId, hash: string): void {
    this.#avoid(peer);
    const member = this.memberView.members().find((each) => each.peer === peer);
    if (member !== undefined)
      this.memberView.recordForger(member.identity, `segment ${hash}`, this.platform.clock.wall());
  }

  #avoid(peer: PeerId): void {
    evictOldest(this.#avoidedUntil.set(peer, this.platform.clock.now() + avoidMs), avoidedMax);
  }

  /**
   * In an order on which all members agree. The author is spared: it has already uploaded every
   * slice.
   */
  #importers(id: ObjectId, segment: number, manifest?: ObjectManifest): PeerId[] {
    const now = this.platform.clock.now();
    const peers = [this.memberView.own(), ...this.memberView.alive()]
      .flatMap((member) =>
        member !== undefined && storesForOthers(member) && member.identity !== manifest?.by
          ? [member.peer]
          : [],
      )
      .filter((peer) => (this.#avoidedUntil.get(peer) ?? 0) <= now);
    const ranked = rankByRendezvous(id, peers);
    const first = (segment % stripes) % ranked.length;
    return [...ranked.slice(first), ...ranked.slice(0, first)];
  }

  #isReadDirectly({ object, manifest, size }: Segment): boolean {
    const members = this.memberView.members();
    if (size > smallBytesMax && members.length > directReadersMax) return false;
    return (
      this.holdings.of(object).length > 0 ||
      members.some(({ store }) => store !== null && manifest.holders.includes(store))
    );
  }

  #childrenOf(key: string): Set<PeerId> {
    const children = this.#children.get(key) ?? new Set();
    evictOldest(this.#children.set(key, children), treesMax);
    return children;
  }

  #isMember(peer: PeerId): boolean {
    return this.memberView.members().some((member) => member.peer === peer);
  }

  #storesForOthers(): boolean {
    const own = this.memberView.own();
    return own !== undefined && storesForOthers(own);
  }
}

function segmentOf(object: ObjectId, manifest: ObjectManifest, index: number): Segment {
  const segment = manifest.segments[index];
  if (segment === undefined)
    throw new FaultError('not-found', `The object has no segment ${index}.`);
  return { object, manifest, index, hash: segment.hash, size: segment.size };
}
