// Announces this store's objects to the tracker. Every holder announces for itself, so an object
// stays findable wherever its holders move.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { isResultType } from '../../../../protocol/formats/result-metadata.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { checkpointType } from '../../../../protocol/checkpoints/checkpoint.ts';
import { trackerContract } from '../../../../protocol/contracts/tracker.ts';
import { itemsType } from '../../../../protocol/objects/object-manifest.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { HoldingsSync } from '../holdings/holdings-sync.ts';
import { trackerKey } from './object-locator.ts';
import type { SliceStore } from '../store/slice-store.ts';

const batchMs = 2_000;
const uploadBatchMs = 100;
/**
 * Every call of a wrapped function stores a short input. Ledgers locate those, so only the latest
 * are announced, at the next refresh.
 */
const shortInputsMax = 32;

export class TrackerAnnouncer {
  /** Oldest first. */
  readonly #objects = new Set<ObjectId>();
  readonly #shortInputs = new Set<ObjectId>();
  readonly #timer: Timer;
  #isLoaded = false;

  constructor(
    clock: Clock,
    private readonly bus: Bus,
    private readonly store: SliceStore,
    private readonly holdings: Pick<HoldingsSync, 'of' | 'ownSlots'>,
  ) {
    this.#timer = new Timer(clock, () => this.refresh());
    store.onSlots((added) => {
      for (const { object } of added) if (this.#track(object)) this.#refreshIn(batchMs);
    });
  }

  start(): void {
    this.#isLoaded = true;
    for (const id of this.store.objects()) this.#track(id);
    this.refresh();
  }

  /** Announced quickly, because the object's link may be opened elsewhere right away. */
  onUploaded(id: ObjectId): void {
    if (this.#track(id)) this.#refreshIn(uploadBatchMs);
  }

  onPinned(id: ObjectId): void {
    if (!this.#objects.has(id) && this.#track(id)) this.#refreshIn(batchMs);
  }

  refresh(): void {
    if (!this.#isLoaded) return;
    const { peer, identity } = this.bus.self;
    const entries = [];
    for (const id of [...this.#shortInputs, ...this.#objects].toReversed()) {
      const facts = this.store.facts(id);
      const hasSlot = this.holdings.ownSlots(id).length > 0;
      if (facts === undefined || (!hasSlot && this.store.storedBytesOf(id) === 0)) {
        this.#objects.delete(id);
        continue;
      }
      // The tracker limits each tab's keys. Holders rank themselves per object, so that together
      // they cover as many as possible.
      const holders = this.holdings.of(id).map((holding) => holding.peer);
      const rank = rendezvousRank(id, peer, holders);
      const isCached = !hasSlot && facts.by !== identity;
      entries.push({
        key: trackerKey(isCached ? 'cached' : 'object', id),
        isCached,
        rank,
        isBundle: facts.type === shardBundleType,
      });
    }
    const keys = entries
      .toSorted(
        (a, b) =>
          Number(a.isCached) - Number(b.isCached) ||
          a.rank - b.rank ||
          Number(a.isBundle) - Number(b.isBundle),
      )
      .map(({ key }) => key);
    void this.bus.ask(trackerContract.announceKeys, { owner: 'blocks', keys, shared: false });
  }

  /** @returns whether it should be announced soon */
  #track(id: ObjectId): boolean {
    const facts = this.store.facts(id);
    if (facts === undefined || isResultType(facts.type) || facts.type.startsWith(checkpointType))
      return false;
    const isShortInput = facts.type === itemsType && facts.segments <= 1;
    if (isShortInput) evictOldest(this.#shortInputs.add(id), shortInputsMax);
    else this.#objects.add(id);
    return !isShortInput;
  }

  #refreshIn(ms: number): void {
    if (this.#isLoaded) this.#timer.startWithin(ms);
  }
}
