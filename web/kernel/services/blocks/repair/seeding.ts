// Uploads one staged object to its holders. The author sends each segment once, to one holder, which
// acts as its distributor: it codes the segment and forwards the slices to the others. Distributors
// are not trusted, so in the end the author asks each holder what it has, and sends it the rest.
import { joinBuffers } from '../../../../lib/bytes/buffer-list.ts';
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError, ignoreFault, unwrap } from '../../../../lib/outcome.ts';
import { slowTransferMsMax } from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import type { EncodedManifest } from '../coding/manifest-codec.ts';
import { hashAt, signRecoding, slicesOf } from '../coding/recoding.ts';
import { indexesOf, type Coding } from '../coding/layout.ts';
import { transferMs, type MemberView } from '../member-view.ts';
import { offersRoom, type RepairTask, type SlotPlacement } from './repair-plan.ts';
import type { SliceRebuilder } from './slice-rebuilder.ts';
import { mayDownload } from '../../../../protocol/donors/offer.ts';
import { shareOfOne } from '../store/admission.ts';
import { urgencyOf } from '../store/headroom.ts';
import type { SliceStore } from '../store/slice-store.ts';
import { hasStore, type StoreMember } from '../placement-order.ts';
import type { SlicePlacer } from '../write/slice-placer.ts';
import { SegmentDispatcher } from './segment-dispatcher.ts';

const attemptsMax = 3;
/** Misses in a row after which a holder is dropped. One alone may be the distributor's fault. */
const missesMax = 3;
const forwardGraceMs = 10_000;

export interface SeedingDeps {
  readonly platform: Platform;
  readonly bus: ScopedBus;
  readonly store: SliceStore;
  readonly members: MemberView;
  readonly placer: SlicePlacer;
  readonly rebuilder: SliceRebuilder;
}

export class Seeding {
  /** The slots that their holders have acknowledged. Fewer than k if the upload failed. */
  readonly done: Promise<RepairTask>;
  /** Holders that have failed in this or an earlier attempt. */
  readonly #dropped = new Set<PeerId>();
  readonly #misses = new Map<PeerId, number>();
  readonly #started: Promise<void>;
  #onStarted = () => {};
  isStopped = false;
  #dispatcher: SegmentDispatcher | undefined;

  constructor(
    private readonly deps: SeedingDeps,
    private readonly id: ObjectId,
    private readonly object: EncodedManifest,
  ) {
    this.#started = new Promise((resolve) => (this.#onStarted = resolve));
    this.done = this.#run().finally(this.#onStarted);
  }

  get progress(): { sentBytes: number; isBehind: boolean } {
    const { sentBytes = 0, isBehind = false } = this.#dispatcher ?? {};
    return { sentBytes, isBehind };
  }

  get hasFailures(): boolean {
    return this.#dropped.size > 0;
  }

  /** Sends the segment ahead of its turn, and returns the distributor that has it. */
  async locate(segment: number): Promise<PeerId | undefined> {
    await this.#started;
    return this.#dispatcher?.locate(segment);
  }

  stop(): void {
    this.isStopped = true;
    this.#dispatcher?.stop();
  }

  readonly #isActive = () => !this.isStopped && !this.deps.bus.scope.isClosed;

  async #run(): Promise<RepairTask> {
    for (let attempt = 0; attempt < attemptsMax && this.#isActive(); attempt++) {
      const placed = await this.#attempt().catch(ignoreFault);
      if (placed !== undefined && this.#remote(placed).length >= placed.k) return placed;
    }
    return { k: 1, placements: [] };
  }

  /** @throws FaultError */
  async #attempt(): Promise<RepairTask | undefined> {
    const { placer, members, rebuilder } = this.deps;
    const { manifest } = this.object;
    const { coding, slots, storesLocally, order } = placer.plan(this.id, false, manifest);
    const { k } = coding;
    const own = members.own();
    const candidates = [
      ...(storesLocally && own !== undefined && hasStore(own) ? [own] : []),
      ...order
        .filter((member) => offersRoom(member, urgencyOf(manifest), manifest.size / k))
        .filter(
          ({ identity, offer }) =>
            identity === manifest.by || mayDownload(offer, manifest.size / k),
        )
        .filter(
          ({ peer, offer }) =>
            !this.#dropped.has(peer) &&
            manifest.size / k <= shareOfOne * (offer?.storage.allowedMiB ?? Infinity) * 2 ** 20,
        ),
    ];
    const fresh = {
      k,
      placements: candidates.slice(0, slots).map((to, at) => ({ to, index: k === 1 ? 0 : at })),
    };
    if (this.#remote(fresh).length < k) return undefined;
    const held = { k, placements: await this.#findEarlierUpload(coding, candidates) };
    // With slots to spare, so that one member's false claim cannot prevent the upload.
    const enough = Math.min(k + 2, this.#remote(fresh).length);
    const task = this.#remote(held).length >= enough ? held : fresh;
    try {
      await Promise.all([this.#recode(k), task === fresh && this.#distribute(task)]);
    } finally {
      this.#dispatcher?.stop();
    }
    if (this.#remote(task).length < k) return undefined;
    const placements = task.placements.filter(({ to }) => !this.#dropped.has(to.peer));
    const rest = await rebuilder.rebuild(this.id, { k, placements }, this.#isActive, () => {});
    for (const { to } of rest.refused) this.#dropped.add(to.peer);
    return { k, placements: rest.stored };
  }

  /** The task's holders other than this tab, without those that have failed. */
  #remote({ placements }: RepairTask): SlotPlacement[] {
    return placements.filter(
      ({ to }) => to.peer !== this.deps.bus.self.peer && !this.#dropped.has(to.peer),
    );
  }

  /**
   * The slots that members seem to hold already, judged by three segments. Slices are named by their
   * content, so those of an earlier job with the same input serve this one too.
   */
  async #findEarlierUpload(coding: Coding, candidates: StoreMember[]): Promise<SlotPlacement[]> {
    const { platform, bus } = this.deps;
    const { segments } = this.object.manifest;
    const indexes = indexesOf(coding);
    const sample = [...new Set([0, segments.length >> 1, segments.length - 1])];
    const hashes: string[] = [];
    for (const segment of sample) {
      const coded = await slicesOf(platform, await this.#read(segment), coding.k);
      for (const index of indexes)
        hashes.push(coding.k === 1 ? segments[segment]!.hash : hashAt(coded.hashes, index));
    }
    const taken = new Set<number>();
    const query = async (to: StoreMember): Promise<SlotPlacement[]> => {
      const options = { peer: to.peer, timeoutMs: transferMs(0) };
      const request = { hashes, kept: true };
      const reply = await bus.ask(blocksContract.listHeldSlices, request, options);
      const held = new Set(reply.ok ? reply.value.body.held : []);
      const index = indexes.find(
        (each) => !taken.has(each) && sample.every((_, n) => held.has(n * indexes.length + each)),
      );
      if (index === undefined) return [];
      if (coding.k > 1) taken.add(index);
      return [{ to, index }];
    };
    return (await Promise.all(candidates.map(query))).flat();
  }

  /** Slice hashes would make the manifest six times as long, and every donor fetches that. */
  async #recode(k: number): Promise<void> {
    const { platform, bus, store } = this.deps;
    if (store.recoding(this.id, k) !== undefined) return;
    const hashes: Uint8Array[] = [];
    for (const segment of this.object.manifest.segments.keys())
      hashes.push((await slicesOf(platform, await this.#read(segment), k)).hashes);
    const made = await signRecoding(platform, this.id, k, hashes, bus.self.identity);
    unwrap(await store.storeRecoding(made.signed, made.recoding));
  }

  #distribute(task: RepairTask): Promise<void> {
    const { manifest, bytes } = this.object;
    const introductions = new Map(
      this.#remote(task).map(({ to }) => [to.peer, this.deps.placer.sendManifest(to, bytes)]),
    );
    const sizes = manifest.segments.map(({ size }) => size);
    this.#dispatcher = new SegmentDispatcher(sizes, [...introductions.keys()], {
      send: async (peer, segment) =>
        (await introductions.get(peer)!).ok && this.#send(peer, segment),
      forward: (peer, segment, backlogBytes) => this.#forward(task, peer, segment, backlogBytes),
    });
    this.#onStarted();
    return this.#dispatcher.done;
  }

  async #send(peer: PeerId, segment: number): Promise<boolean> {
    const { bus, members } = this.deps;
    const bytes = await this.#read(segment).catch(ignoreFault);
    if (bytes === undefined) return false;
    const request = { object: this.id, segment, data: 0 };
    const options = { peer, buffers: [bytes], timeoutMs: transferMs(bytes.length) };
    const send = () => bus.ask(blocksContract.cacheSegment, request, options);
    return (await members.whileAlive(peer, send)).ok;
  }

  async #forward(
    task: RepairTask,
    peer: PeerId,
    segment: number,
    backlogBytes: number,
  ): Promise<boolean> {
    const { bus, members } = this.deps;
    const { k } = task;
    const slots = this.#remote(task).map(({ to, index }) => ({ peer: to.peer, index }));
    const request = { object: this.id, segment, k, slots };
    const sendingMs = transferMs((backlogBytes * slots.length) / k);
    const timeoutMs = Math.min(forwardGraceMs + 2 * sendingMs, slowTransferMsMax);
    const reply = await members.whileAlive(peer, () =>
      bus.ask(blocksContract.distributeSegment, request, { peer, timeoutMs }),
    );
    if (!reply.ok || reply.value.body.stored.length < k) return false;
    for (const [at, slot] of slots.entries()) {
      const isStored = reply.value.body.stored.includes(at);
      const misses = isStored ? 0 : (this.#misses.get(slot.peer) ?? 0) + 1;
      this.#misses.set(slot.peer, misses);
      if (misses < missesMax) continue;
      this.#dropped.add(slot.peer);
      this.#dispatcher?.remove(slot.peer);
    }
    return true;
  }

  /** @throws FaultError */
  async #read(segment: number): Promise<Uint8Array> {
    const { hash } = this.object.manifest.segments[segment]!;
    const chunks = this.#isActive() ? await this.deps.store.chunks(hash) : undefined;
    if (chunks === undefined) throw new FaultError('not-found', 'The staged object is gone.');
    return joinBuffers(chunks);
  }
}
