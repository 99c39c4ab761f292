// Rebuilds an object's missing slices and sends them to their new holders, segment by segment.
// Slices that a member already has are skipped, so an interrupted repair resumes where it stopped.
import type { IdentityId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { equalBytes } from '../../../../lib/bytes/bytes.ts';
import { FaultError, success, type Outcome } from '../../../../lib/outcome.ts';
import { buffersPerMessageMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import {
  blocksContract,
  manifestInlineBytesMax,
  sliceQueryHashesMax,
  type Urgency,
} from '../../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import { isStaged } from '../coding/layout.ts';
import { parseManifest } from '../coding/manifest-codec.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { transferMs, type MemberView } from '../member-view.ts';
import type { StoreMember } from '../placement-order.ts';
import type { SlicePlacer } from '../write/slice-placer.ts';
import { falseRecodingMessage, hashAt, signRecoding, slicesOf } from '../coding/recoding.ts';
import type { SlotPlacement, RepairTask } from './repair-plan.ts';
import { urgencyOf } from '../store/headroom.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { SignedRecoding } from '../holdings/slot-types.ts';
import type { ByteThrottle } from '../../../../platform/runtime/byte-throttle.ts';

const segmentsInFlightMax = 2;
/** All receivers are asked at once, perhaps over a slow uplink. */
const queryMs = (hashes: number) => 2_500 + 20 * hashes;
/** How many bytes of small slices and their manifests fit in one message. */
const batchBytesMax = 1024 * 1024;

export interface RebuildResult {
  /** Placements whose holder has acknowledged every slice. */
  readonly stored: readonly SlotPlacement[];
  readonly refused: readonly SlotPlacement[];
  /** Whether this tab computed and signed the re-coding that lists these slices. */
  readonly madeRecoding: boolean;
}

export interface SmallObjectRepair {
  readonly id: ObjectId;
  readonly placements: readonly SlotPlacement[];
  readonly urgency: Urgency;
}

interface SmallSlice {
  readonly id: ObjectId;
  readonly placement: SlotPlacement;
  readonly hash: string;
  readonly bytes: Uint8Array;
  readonly expires: number;
  readonly owner: IdentityId;
  readonly urgency: Urgency;
  readonly manifest: Uint8Array;
}

interface Receiver extends SlotPlacement {
  /** Segments whose slice the receiver already has. */
  readonly has: Set<number>;
  failed: boolean;
}

interface RebuildTask {
  readonly id: ObjectId;
  readonly k: number;
  readonly manifest: ObjectManifest;
  readonly manifestBytes: Uint8Array;
  readonly receivers: readonly Receiver[];
  /**
   * For each segment, the hashes of its slices: empty for k = 1, undefined until this task has
   * computed them.
   */
  readonly hashes: (Uint8Array | undefined)[];
  readonly signedRecoding: SignedRecoding | undefined;
  readonly urgency: Urgency;
  readonly isActive: () => boolean;
  readonly onSent: (bytes: number) => void;
}

export class SliceRebuilder {
  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    private readonly objectReader: ObjectReader,
    private readonly placer: SlicePlacer,
    private readonly throttle: ByteThrottle,
    /** Called when a re-coding proves false, to drop it and report its author. */
    private readonly onFalseRecoding: (id: ObjectId, k: number) => Promise<void>,
  ) {}

  /**
   * @param isActive returns false to abandon the work
   * @param onSent is called with the number of bytes sent
   * @param urgency by default, that of the object's first copies
   * @throws FaultError if a segment cannot be read now
   */
  async rebuild(
    id: ObjectId,
    job: RepairTask,
    isActive: () => boolean,
    onSent: (bytes: number) => void,
    urgency?: Urgency,
  ): Promise<RebuildResult> {
    const manifest = this.store.manifest(id);
    const manifestBytes = this.store.manifestBytes(id);
    if (manifest === undefined || manifestBytes === undefined)
      return { stored: [], refused: [], madeRecoding: false };
    const receivers = job.placements.map((placement): Receiver => ({
      ...placement,
      has: new Set(),
      failed: false,
    }));
    if (job.k !== manifest.k && job.k > 1) await this.objectReader.fetchRecoding(id, job.k);
    const recoding =
      job.k === manifest.k || job.k === 1 ? undefined : this.store.recoding(id, job.k);
    const hasHashes = job.k === 1 || job.k === manifest.k || recoding !== undefined;
    const hashes = manifest.segments.map(({ slices }, i) =>
      job.k === 1 ? new Uint8Array() : hasHashes ? (recoding?.slices[i] ?? slices) : undefined,
    );
    const signedRecoding = this.store.signedRecoding(id, job.k);
    const task: RebuildTask = {
      id,
      k: job.k,
      manifest,
      manifestBytes,
      receivers,
      hashes,
      signedRecoding,
      urgency: urgency ?? urgencyOf(manifest),
      isActive,
      onSent,
    };
    if (hasHashes && (manifest.segments.length > 1 || isStaged(manifest)))
      await Promise.all(receivers.map((receiver) => this.#queryHeld(task, receiver)));
    let next = 0;
    const work = async (): Promise<void> => {
      while (
        next < manifest.segments.length &&
        isActive() &&
        receivers.some(({ failed }) => !failed)
      )
        await this.#rebuildSegment(task, next++);
    };
    await Promise.all(Array.from({ length: segmentsInFlightMax }, work));
    if (!isActive()) return { stored: [], refused: [], madeRecoding: false };
    const madeRecoding = await this.#finish(task);
    const placement = ({ to, index }: Receiver): SlotPlacement => ({ to, index });
    return {
      stored: receivers.filter(({ failed }) => !failed).map(placement),
      refused: receivers.filter(({ failed }) => failed).map(placement),
      madeRecoding,
    };
  }

  /**
   * Sends small objects, batched by receiver.
   * @returns the result for each; objects that cannot be read now are omitted
   */
  async replicateSmall(
    jobs: readonly SmallObjectRepair[],
    isActive: () => boolean,
    onSent: (bytes: number) => void,
  ): Promise<Map<ObjectId, RebuildResult>> {
    const stored = new Map<
      ObjectId,
      { stored: SlotPlacement[]; refused: SlotPlacement[]; madeRecoding: false }
    >();
    const parcels = new Map<PeerId, { to: StoreMember; slices: SmallSlice[] }>();
    for (const { id, placements, urgency } of jobs) {
      const manifest = this.store.manifest(id);
      const manifestBytes = this.store.manifestBytes(id);
      const segment = manifest?.segments[0];
      const bytes =
        segment === undefined
          ? undefined
          : await this.objectReader.segment(id, 0).catch(() => undefined);
      if (
        manifest === undefined ||
        manifestBytes === undefined ||
        segment === undefined ||
        bytes === undefined
      )
        continue;
      stored.set(id, { stored: [], refused: [], madeRecoding: false });
      for (const placement of placements) {
        const parcel = parcels.get(placement.to.peer) ?? { to: placement.to, slices: [] };
        parcels.set(placement.to.peer, parcel);
        parcel.slices.push({
          id,
          placement,
          hash: segment.hash,
          bytes,
          expires: manifest.expires,
          owner: manifest.by,
          urgency,
          manifest: manifestBytes,
        });
      }
    }
    const send = async (to: StoreMember, batch: readonly SmallSlice[]): Promise<void> => {
      const size = batch.reduce((sum, { bytes }) => sum + bytes.length, 0);
      await this.throttle.pass(size);
      if (!isActive()) return;
      const kept = await this.#sendBatch(to, batch);
      batch.forEach(({ id, placement, bytes }, i) => {
        if (kept.has(i)) onSent(bytes.length);
        stored.get(id)![kept.has(i) ? 'stored' : 'refused'].push(placement);
      });
    };
    await Promise.all(
      [...parcels.values()].flatMap(({ to, slices }) =>
        batchesOf(slices).map((batch) => send(to, batch)),
      ),
    );
    return stored;
  }

  /** @returns the indexes of the slices that were stored durably */
  async #sendBatch(to: StoreMember, batch: readonly SmallSlice[]): Promise<ReadonlySet<number>> {
    if (to.peer === this.bus.self.peer) {
      const stored = batch.map(({ id, hash, bytes, expires, urgency, manifest }) =>
        this.store.storeSlice(hash, bytes, { expires, urgency }, [id, manifest]),
      );
      return new Set((await Promise.all(stored)).flatMap(({ ok }, i) => (ok ? [i] : [])));
    }
    const slices = batch.map(({ hash, bytes, expires, owner, urgency, manifest }, data) => ({
      hash,
      expires,
      size: bytes.length,
      data,
      owner,
      urgency,
      manifest,
    }));
    const buffers = batch.map(({ bytes }) => bytes);
    const timeoutMs = transferMs(buffers.reduce((sum, { length }) => sum + length, 0));
    const isForOthers = batch.some(({ manifest }) =>
      this.placer.traffic.isForOthers(parseManifest(manifest) ?? {}),
    );
    const options = { peer: to.peer, buffers, timeoutMs, isForOthers };
    const reply = await this.memberView.whileAlive(to.peer, () =>
      this.bus.ask(blocksContract.storeSlices, { slices }, options),
    );
    return new Set(reply.ok ? reply.value.body.kept : []);
  }

  /** Finds out which slices the receiver already has. */
  async #queryHeld({ manifest, k, hashes }: RebuildTask, receiver: Receiver): Promise<void> {
    const wanted = manifest.segments.map(({ hash }, i) =>
      k === 1 ? hash : hashAt(hashes[i]!, receiver.index),
    );
    const { peer } = receiver.to;
    if (peer === this.bus.self.peer) {
      wanted.forEach((hash, i) => this.store.isRetained(hash) && receiver.has.add(i));
      return;
    }
    for (let at = 0; at < wanted.length; at += sliceQueryHashesMax) {
      const batch = wanted.slice(at, at + sliceQueryHashesMax);
      const reply = await this.memberView.whileAlive(peer, () =>
        this.bus.ask(
          blocksContract.listHeldSlices,
          { hashes: batch, kept: true },
          { peer, timeoutMs: queryMs(batch.length) },
        ),
      );
      if (reply.ok) for (const i of reply.value.body.held) receiver.has.add(at + i);
    }
  }

  async #rebuildSegment(task: RebuildTask, segment: number): Promise<void> {
    const { id, k, manifest, receivers, hashes, isActive } = task;
    const lacking = receivers.filter(({ failed, has }) => !failed && !has.has(segment));
    const made = hashes[segment];
    if (lacking.length === 0 && made !== undefined) return;
    const { size, hash } = manifest.segments[segment]!;
    // Fetched bytes count against the rate limit like sent ones.
    const fetched = this.store.hasAllSegments(id) ? 0 : size;
    await this.throttle.pass(fetched + lacking.length * Math.ceil(size / k));
    if (!isActive()) return;
    const indexes = [...new Set(lacking.map(({ index }) => index))];
    let sliceOf: (index: number) => { hash: string; bytes: Uint8Array };
    if (made === undefined) {
      const whole = await slicesOf(this.platform, await this.objectReader.segment(id, segment), k);
      hashes[segment] = whole.hashes;
      sliceOf = (index) => ({ hash: hashAt(whole.hashes, index), bytes: whole.slices[index]! });
    } else {
      const rows = await this.objectReader.slices(id, k, segment, indexes);
      const slices = new Map(
        indexes.map((index, i) => [
          index,
          { hash: k === 1 ? hash : hashAt(made, index), bytes: rows[i]! },
        ]),
      );
      for (const slice of slices.values()) await this.#check(task, slice);
      sliceOf = (index) => slices.get(index)!;
    }
    await Promise.all(
      lacking.map(async (receiver) => {
        const slice = sliceOf(receiver.index);
        const taken = await this.#send(task, receiver.to, slice);
        if (taken.ok) task.onSent(slice.bytes.length);
        else receiver.failed = true;
      }),
    );
  }

  /**
   * If a slice computed from a verified segment does not have the listed hash, the re-coding is
   * false.
   */
  async #check(
    { id, k, manifest }: RebuildTask,
    { hash, bytes }: { hash: string; bytes: Uint8Array },
  ): Promise<void> {
    if (k === 1 || (await leafHash(this.platform.digest, bytes)) === hash) return;
    if (k !== manifest.k) await this.onFalseRecoding(id, k);
    throw new FaultError('conflict', falseRecodingMessage);
  }

  #send(
    task: RebuildTask,
    to: StoreMember,
    slice: { hash: string; bytes: Uint8Array },
  ): Promise<Outcome<unknown>> {
    const { expires, softExpiry, by, job } = task.manifest;
    const terms = { expires, softExpiry, job, urgency: task.urgency };
    if (to.peer === this.bus.self.peer)
      return this.store.storeSlice(slice.hash, slice.bytes, { ...terms, by, orphan: true });
    return this.placer.sendSlice(
      to,
      slice,
      { ...terms, owner: by, upload: task.id },
      isInline(task) ? task.manifestBytes : undefined,
    );
  }

  /**
   * Sends the manifest and the re-coding last. Until then the slices are orphans, which expire
   * unless the repair is resumed.
   */
  async #finish(task: RebuildTask): Promise<boolean> {
    const { id, k, manifest, manifestBytes, receivers } = task;
    const left = receivers.filter(({ failed }) => !failed);
    if (left.length === 0) return false;
    let signedRecoding = task.signedRecoding;
    let madeRecoding = false;
    // Full copies need no re-coding: their hashes are in the manifest.
    if (k !== manifest.k && k > 1 && signedRecoding === undefined) {
      const hashes = task.hashes.map((batch) => batch ?? new Uint8Array());
      const made = await signRecoding(this.platform, id, k, hashes, this.bus.self.identity);
      signedRecoding = made.signed;
      await this.store.storeRecoding(made.signed, made.recoding);
      // Another tab's re-coding may have arrived in the meantime.
      const stored = this.store.signedRecoding(id, k);
      madeRecoding = stored !== undefined && equalBytes(stored.bytes, signedRecoding.bytes);
    }
    await Promise.all(
      left.map(async (receiver) => {
        const { to, index } = receiver;
        const slot = { k, index };
        let taken: Outcome<unknown> = success(undefined);
        if (to.peer === this.bus.self.peer)
          taken = await this.store.storeManifest(id, manifestBytes, manifest);
        else {
          if (!isInline(task) || receiver.has.size > 0)
            taken = await this.placer.sendManifest(
              to,
              manifestBytes,
              signedRecoding === undefined ? slot : undefined,
            );
          if (taken.ok && signedRecoding !== undefined)
            taken = await this.placer.sendRecoding(to, signedRecoding, slot);
        }
        if (!taken.ok) receiver.failed = true;
      }),
    );
    return madeRecoding;
  }
}

/** Splits the slices into batches within the count and size limits of one message. */
function batchesOf(parcels: readonly SmallSlice[]): SmallSlice[][] {
  const runs: SmallSlice[][] = [];
  let size = 0;
  for (const parcel of parcels) {
    const last = runs.at(-1);
    size += parcel.bytes.length + parcel.manifest.length;
    if (last !== undefined && last.length < buffersPerMessageMax && size <= batchBytesMax)
      last.push(parcel);
    else {
      runs.push([parcel]);
      size = parcel.bytes.length + parcel.manifest.length;
    }
  }
  return runs;
}

/** Whether the manifest travels with the slice, as that of a small object does. */
const isInline = ({ k, manifest, manifestBytes }: RebuildTask) =>
  k === manifest.k &&
  manifest.segments.length === 1 &&
  manifestBytes.length <= manifestInlineBytesMax;
