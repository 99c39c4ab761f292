// Places slices, manifests and re-codings on other stores, and waits for their durable
// acknowledgements.
import { bytesOfHex, concatBytes } from '../../../../lib/bytes/bytes.ts';
import type { IdentityId, ObjectId, StoreId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { blocksContract, type Urgency } from '../../../../protocol/contracts/blocks.ts';
import { storesForOthers } from '../../../../protocol/contracts/membership.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Coder, Platform } from '../../../../platform/ports.ts';
import type { Bus } from '../../../../platform/service.ts';
import { codingFor, placedOf, type Coding } from '../coding/layout.ts';
import { copiesOf } from '../holdings/object-health.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { encodeManifest, idOfManifest } from '../coding/manifest-codec.ts';
import { transferMs, type MemberView } from '../member-view.ts';
import { hasStore, placementOrder, type StoreMember } from '../placement-order.ts';
import type { LocalStore } from '../store/admission.ts';
import { urgencyOf } from '../store/headroom.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { SignedRecoding, Slot } from '../holdings/slot-types.ts';
import type { TrafficPolicy } from '../traffic-policy.ts';
import { StragglerTimeout } from './straggler-timeout.ts';

/**
 * How many members besides its holders are sent a new object's manifest, on a best-effort basis.
 */
const broadcastMax = 48;

export interface PutSettings {
  readonly name: string;
  readonly type: string;
  readonly metadata?: ObjectManifest['metadata'];
  readonly transient?: ObjectManifest['transient'];
  readonly job?: ObjectManifest['job'];
  readonly expires: number;
  readonly softExpiry?: ObjectManifest['softExpiry'];
  readonly owner?: IdentityId | undefined;
  /** The object is only written to this store. The seeder uploads it afterwards. */
  readonly staged?: boolean | undefined;
}

/** What a store is told about a slice. */
export interface SliceTerms extends Pick<PutSettings, 'expires' | 'softExpiry' | 'owner' | 'job'> {
  readonly urgency: Urgency;
  readonly upload?: string | undefined;
}

export interface HashedSlice {
  /** Leaf hash. */
  readonly hash: string;
  readonly bytes: Uint8Array;
}

/** A member that has acknowledged a slot. */
export interface AcknowledgedSlot {
  readonly to: StoreMember;
  readonly index: number;
}

export interface PlacedObject {
  readonly id: ObjectId;
  readonly size: number;
  readonly k: number;
  readonly acknowledged: readonly AcknowledgedSlot[];
  /**
   * How many complete copies other identities hold. If this tab has no store, another tab of the
   * same identity counts too.
   */
  readonly copies: number;
  /** Whether the object has fewer holders than planned. */
  readonly short: boolean;
}

/**
 * Where to place an object: slot 0 in this tab, if it stores data, and the others on `order`, which
 * includes fallbacks.
 */
export interface PlacementPlan {
  readonly coding: Coding;
  /** How many slots to place, this tab's own included. */
  readonly slots: number;
  readonly storesLocally: boolean;
  readonly order: StoreMember[];
}

interface SmallPutOptions {
  /** Erasure-codes the segment, which is otherwise replicated. */
  readonly coder?: Coder;
  /** Makes the local copy non-evictable, and is called once it is stored. */
  readonly onRetained?: (id: ObjectId) => void;
}

export class SlicePlacer {
  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    readonly own: LocalStore,
    readonly traffic: TrafficPolicy,
  ) {}

  hash(bytes: Uint8Array): Promise<string> {
    return leafHash(this.platform.digest, bytes);
  }

  plan(key: string, small: boolean, settings: PutSettings): PlacementPlan {
    if (settings.staged === true)
      return { coding: { k: 1, n: 1 }, slots: 0, storesLocally: false, order: [] };
    const alive = this.memberView.alive();
    const self = this.bus.self.identity;
    // If this tab has no store, another tab of the same identity may have one, which is then tried
    // first.
    const storeless = this.own.store() === null;
    const owner = settings.owner ?? (storeless ? self : undefined);
    const order = placementOrder(key, alive, new Set(storeless ? [] : [self]), owner);
    const donors = alive.filter(
      (member) => hasStore(member) && (storesForOthers(member) || member.identity === owner),
    );
    const others = new Set(donors.map(({ identity }) => identity));
    if (!storeless) others.delete(self);
    // If no other member stores data, this store does, even without consent to store for others.
    const storesLocally = this.own.storesData() || others.size === 0;
    const identities = others.size + (storesLocally ? 1 : 0);
    const coding = codingFor(identities, small);
    return { coding, slots: placedOf(coding, identities), storesLocally, order };
  }

  sendSlice(
    to: StoreMember,
    slice: HashedSlice,
    { expires, softExpiry, owner, job, urgency, upload }: SliceTerms,
    manifest?: Uint8Array,
  ): Promise<Outcome<unknown>> {
    const body = {
      hash: slice.hash,
      expires,
      ...(softExpiry && { softExpiry }),
      size: slice.bytes.length,
      data: 0,
      ...(owner === undefined ? {} : { owner }),
      ...(urgency !== 'new' && { urgency }),
      ...(manifest === undefined
        ? { ...(job && { job }), ...(upload !== undefined && { upload }) }
        : { manifest }),
    };
    const timeoutMs = transferMs(slice.bytes.length);
    return this.memberView.whileAlive(to.peer, () =>
      this.bus.ask(blocksContract.storeSlice, body, {
        peer: to.peer,
        buffers: [slice.bytes],
        timeoutMs,
        isForOthers: this.traffic.isForOthers({ job, by: owner ?? this.bus.self.identity }),
      }),
    );
  }

  sendManifest(
    to: Pick<StoreMember, 'peer'>,
    manifest: Uint8Array,
    slot?: Omit<Slot, 'object'>,
  ): Promise<Outcome<unknown>> {
    const options = { peer: to.peer, buffers: [manifest], timeoutMs: transferMs(manifest.length) };
    return this.memberView.whileAlive(to.peer, () =>
      this.bus.ask(blocksContract.storeManifest, { manifest: 0, ...(slot && { slot }) }, options),
    );
  }

  sendRecoding(
    to: Pick<StoreMember, 'peer'>,
    { bytes, signature }: SignedRecoding,
    slot: Omit<Slot, 'object'>,
  ): Promise<Outcome<unknown>> {
    const options = { peer: to.peer, buffers: [bytes], timeoutMs: transferMs(bytes.length) };
    return this.memberView.whileAlive(to.peer, () =>
      this.bus.ask(blocksContract.storeRecoding, { recoding: 0, signature, slot }, options),
    );
  }

  /**
   * Stores an object of one segment. Each holder gets its slice and the manifest in one message, so
   * a copy of a result costs one round trip. A failed holder is replaced by the next in order. Faults: 'storage' if no store
   * took it, not even the local one.
   */
  async placeSmall(
    segment: Uint8Array,
    settings: PutSettings,
    { coder, onRetained }: SmallPutOptions = {},
  ): Promise<Outcome<PlacedObject>> {
    const { expires, transient } = settings;
    const urgency = urgencyOf(settings);
    const hash = await this.hash(segment);
    const { coding, slots, storesLocally, order } = this.plan(hash, coder === undefined, settings);
    const { k, n } = coding;
    const slices =
      coder === undefined || k === 1 ? [] : await this.slicesOf(await coder.encode(segment, k, n));
    const own = storesLocally ? this.own.store() : null;
    const named = order.splice(0, slots - (storesLocally ? 1 : 0));
    const holders = [...(own === null ? [] : [own]), ...named.map(({ store }) => store)];
    const manifest = this.manifestOf(
      settings,
      coding,
      [{ size: segment.length, hash, slices: hashesOf(slices) }],
      holders,
    );
    const bytes = encodeManifest(manifest);
    const id = await idOfManifest(this.platform.digest, bytes);
    // For a coded object the full segment is only cached here, and this tab's slot is stored like
    // any other.
    const written = this.store.storeSlice(
      hash,
      segment,
      {
        expires,
        transient,
        urgency,
        pinned: onRetained === undefined && (k > 1 || !storesLocally),
      },
      [id, bytes],
    );
    const ownSlot = written.then((whole) => {
      // Even if the segment does not fit, its manifest may.
      if (!whole.ok) return this.store.storeManifest(id, bytes, manifest);
      onRetained?.(id);
      return storesLocally && k > 1 ? this.#storeOwnSlot(slices[0]!, settings, id) : whole;
    });
    const stragglers = this.stragglers(named.length, segment.length);
    const placeOn = async (
      to: StoreMember | undefined,
      index: number,
      first = false,
    ): Promise<AcknowledgedSlot[]> => {
      if (to === undefined) return [];
      const sending = this.sendSlice(
        to,
        slices[index] ?? { hash, bytes: segment },
        { ...settings, urgency },
        bytes,
      );
      const reply = await (first ? stragglers.race(sending) : sending);
      return reply.ok ? [{ to, index }] : placeOn(order.shift(), index);
    };
    const acknowledged = (
      await Promise.all(
        named.map((to, at) => placeOn(to, k === 1 ? 0 : at + (storesLocally ? 1 : 0), true)),
      )
    ).flat();
    await ownSlot;
    if (coder !== undefined) this.#broadcastManifest(bytes, acknowledged);
    return this.placed(
      { id, size: segment.length, k, acknowledged, short: acknowledged.length < named.length },
      await written,
    );
  }

  /** Sends the manifest to members that hold no slot, which saves them a request when they read. */
  #broadcastManifest(manifest: Uint8Array, acknowledged: readonly AcknowledgedSlot[]): void {
    const holding = new Set(acknowledged.map(({ to }) => to.peer));
    for (const other of this.memberView.alive().slice(0, broadcastMax))
      if (!holding.has(other.peer)) void this.sendManifest(other, manifest);
  }

  /** For `count` deliveries of one segment. */
  stragglers(count: number, sliceBytes: number): StragglerTimeout {
    return new StragglerTimeout(this.platform.clock, count, transferMs(sliceBytes));
  }

  slicesOf(rows: readonly Uint8Array[]): Promise<HashedSlice[]> {
    return Promise.all(rows.map(async (bytes) => ({ hash: await this.hash(bytes), bytes })));
  }

  #storeOwnSlot(
    { hash, bytes }: HashedSlice,
    { expires, transient }: PutSettings,
    object: ObjectId,
  ): Promise<Outcome<void>> {
    return this.store.storeSlice(hash, bytes, { expires, transient, object, orphan: true });
  }

  /**
   * Creates and stores the manifest, waits until the holders have it, and broadcasts it to the
   * other members. `holders` are in slot order.
   */
  async placeManifest(
    settings: PutSettings,
    { coding, slots, storesLocally }: PlacementPlan,
    segments: ObjectManifest['segments'],
    holders: readonly StoreId[],
    acknowledged: readonly AcknowledgedSlot[],
    localWrite: Outcome<void>,
  ): Promise<Outcome<PlacedObject>> {
    const manifest = this.manifestOf(settings, coding, segments, holders);
    const bytes = encodeManifest(manifest);
    const id = await idOfManifest(this.platform.digest, bytes);
    const [written, ...replies] = await Promise.all([
      this.store.storeManifest(id, bytes, manifest),
      ...acknowledged.map(({ to, index }) => this.sendManifest(to, bytes, { k: coding.k, index })),
    ]);
    // Segments that were cached for an earlier object may have been evicted for later ones.
    if (settings.staged === true)
      return written.ok && this.store.hasAllSegments(id)
        ? success({ id, size: manifest.size, k: 1, acknowledged, copies: 0, short: false })
        : failure('storage', 'This store has no room for the whole object.');
    this.#broadcastManifest(bytes, acknowledged);
    const confirmed = acknowledged.filter((_, i) => replies[i]!.ok);
    const plannedSlots = slots - (storesLocally ? 1 : 0);
    const short = confirmed.length < plannedSlots;
    return this.placed(
      { id, size: manifest.size, k: coding.k, acknowledged: confirmed, short },
      localWrite.ok ? written : localWrite,
    );
  }

  /** If the object cannot be read without this tab's copy, that copy is made non-evictable. */
  private async placed(
    placed: Omit<PlacedObject, 'copies'>,
    written: Outcome<void>,
  ): Promise<Outcome<PlacedObject>> {
    const copies = copiesOf(placed.acknowledged.length, placed.k);
    if (copies === 0 && !written.ok) return written;
    if (copies === 0 && !(await this.store.retain(placed.id)))
      return failure(
        'storage',
        'No other peer could store the object, and the local copy could not be retained.',
      );
    return success({ ...placed, copies });
  }

  private manifestOf(
    { name, type, metadata, transient, job, expires, softExpiry }: PutSettings,
    { k, n }: Coding,
    segments: ObjectManifest['segments'],
    holders: readonly StoreId[],
  ): ObjectManifest {
    const size = segments.reduce((sum, segment) => sum + segment.size, 0);
    return {
      v: 2,
      size,
      name,
      type,
      ...(metadata && { metadata }),
      ...(transient && { transient }),
      ...(job && { job }),
      expires,
      ...(softExpiry && { softExpiry }),
      by: this.bus.self.identity,
      k,
      n,
      segments,
      holders: holders.slice(0, n),
    };
  }
}

/** The hashes as a manifest lists them; empty for a replicated segment. */
export const hashesOf = (slices: readonly HashedSlice[]) =>
  concatBytes(slices.map(({ hash }) => bytesOfHex(hash)));
