// Synchronises which slots each member's store has: a full exchange when a member is first seen,
// then incremental updates. Every update carries a digest, so a lost one is detected and fetched.
// Readers therefore know the holders without a lookup, and a returning store is credited with the
// slices that it still has. A tab that holds and reads nothing skips the full exchange.
import { backoffMs } from '../../../../lib/async/backoff.ts';
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import type { ObjectId, PeerId, StoreId } from '../../../../lib/ids.ts';
import {
  holdingsAllMax,
  holdingsCheckEveryMs,
  holdingsPerIdentityMax,
  holdingsPerIdentityShare,
} from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract, holdingsPerMessageMax } from '../../../../protocol/contracts/blocks.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { ReplyOf, RequestOf } from '../../../../protocol/contract.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import { HoldingsIndex, type HoldingsChange, type StoreLeader } from './holdings-index.ts';
import { hasStore } from '../placement-order.ts';
import {
  bucketCount,
  codeOf,
  decodeSlots,
  encodeSlots,
  pageFor,
  SlotSet,
  slotOf,
} from './slot-set.ts';
import type { Holding, Slot, HoldingsView } from './slot-types.ts';

type Query = RequestOf<typeof blocksContract.pullHoldings>;
type Page = ReplyOf<typeof blocksContract.pullHoldings>;
type Update = RequestOf<typeof blocksContract.announceHoldings>;

/**
 * Changes are batched: briefly while they are rare, and for up to two seconds while they continue.
 */
export const announceAfterMs = 250;
export const announceEveryMsMax = 2_000;
/** A slot that a member has acknowledged counts as held for this long without an announcement. */
export const assumedMs = 10_000;
const assumedMax = 16_384;
/** How long a member's announcement is ignored after it did not have the object. */
export const missingMs = 600_000;
const denialsMax = 4_096;
const slotsPerPage = holdingsPerMessageMax / 4;
const requestTimeoutMs = 5_000;
const firstExchangeMsMax = 2_000;

/** The slots of this tab's store, and their changes. */
export interface OwnSlots {
  slots(): Iterable<Slot>;
  onSlots(listener: (added: readonly Slot[], removed: readonly Slot[]) => void): void;
}

/** The state of synchronisation with one member. */
interface SyncState {
  /** Whether there is a direct link, which loses no update unless it closes. */
  linked: boolean;
  /** When to query the member's holdings. */
  queryAt: number;
  /** When to send our digest, because the member has missed an update. */
  announceAt: number;
  queryFailures: number;
  announceFailures: number;
  querying: boolean;
}

export class HoldingsSync implements HoldingsView {
  readonly #index = new HoldingsIndex({
    identityMax: holdingsPerIdentityMax,
    identityShare: holdingsPerIdentityShare,
    allMax: holdingsAllMax,
    denialsMax,
  });
  readonly #own = new SlotSet();
  readonly #exchanges = new Map<PeerId, SyncState>();
  readonly #status = new Map<PeerId, Member['status']>();
  readonly #listeners = new Set<(change: HoldingsChange) => void>();
  /** Slots that members have acknowledged and not announced yet, by object. */
  readonly #assumed = new Map<
    ObjectId,
    { readonly peer: PeerId; readonly code: number; readonly until: number }[]
  >();
  /** Local slots added (`here`) or removed since the last announcement. */
  #unannounced = new Map<string, { readonly slot: Slot; readonly here: boolean }>();
  #announceMs = announceAfterMs;
  #announcedAt = -Infinity;
  readonly #announceTimer: Timer;
  readonly #tickTimer: Timer;
  #isLoaded = false;
  /** Undefined until this tab needs the members' holdings. */
  #firstExchange: Promise<void> | undefined;

  constructor(
    private readonly platform: Platform,
    private readonly bus: ScopedBus,
    private readonly store: OwnSlots,
    private readonly members: () => readonly Member[],
    private readonly ownStore: () => StoreId | null,
    /** Called with the objects of newly stored slots, as opposed to those that a query finds. */
    private readonly onStored: (objects: readonly ObjectId[]) => void = () => {},
  ) {
    this.#announceTimer = new Timer(bus.scope, () => this.#announce());
    this.#tickTimer = new Timer(bus.scope, () => this.#tick());
    store.onSlots((added, removed) => this.#ownChanged(added, removed));
  }

  /** To be called once the store is loaded. */
  start(): void {
    this.#isLoaded = true;
    for (const slot of this.store.slots()) this.#own.add(slot);
    this.onView();
  }

  /** Keeps the index complete from now on. Resolves when the present members have responded. */
  follow(): Promise<void> {
    if (this.#firstExchange !== undefined) return this.#firstExchange;
    const queries = [...this.#exchanges]
      .filter(([peer]) => this.#status.get(peer) === 'alive')
      .map(([peer, exchange]) => this.#query(peer, exchange));
    const responded = Promise.all(queries).then(() => undefined);
    return (this.#firstExchange = waitAtMost(this.bus.scope, firstExchangeMsMax, responded));
  }

  /**
   * To be called after each membership view. Suspected members keep their slots until they are
   * gone.
   */
  onView(): void {
    if (!this.#isLoaded) return;
    const now = this.platform.clock.now();
    const leaders: StoreLeader[] = this.members().filter(hasStore);
    const { fresh, change } = this.#index.setMembers(leaders);
    // A tab that stores nothing still needs the holdings of others. Links are recorded below for
    // new members too, because a quiet group may get no further view.
    for (const { peer } of fresh)
      this.#exchanges.set(peer, {
        linked: false,
        queryAt: now,
        announceAt: Infinity,
        queryFailures: 0,
        announceFailures: 0,
        querying: false,
      });
    this.#status.clear();
    for (const { peer, status, rttMs } of this.members()) {
      this.#status.set(peer, status);
      const exchange = this.#exchanges.get(peer);
      if (exchange === undefined) continue;
      // The last update over the closed link may have been lost.
      if (exchange.linked && rttMs === null)
        exchange.queryAt = Math.min(exchange.queryAt, now + announceEveryMsMax);
      exchange.linked = rttMs !== null;
    }
    for (const peer of this.#exchanges.keys())
      if (!this.#status.has(peer)) this.#exchanges.delete(peer);
    if (fresh.length > 0) this.#tick();
    else this.#schedule();
    this.#notifyListeners(change);
  }

  /** Calls `listener` with the objects that gained or lost slots, in this tab's store too. */
  onChange(listener: (change: HoldingsChange) => void): void {
    this.#listeners.add(listener);
  }

  /**
   * The stores that hold slots of this object: those of alive or suspected members, and this tab's
   * own.
   */
  of(object: ObjectId): readonly Holding[] {
    const now = this.platform.clock.now();
    const holdings: Holding[] = this.#index
      .of(object, now)
      .map(({ peer, identity, store, k, index }) => ({
        peer,
        identity,
        store,
        status: this.#status.get(peer) ?? 'suspect',
        k,
        index,
      }));
    for (const { peer, code, until } of this.#assumed.get(object) ?? []) {
      const { k, index } = slotOf(object, code);
      if (
        until <= now ||
        holdings.some((held) => held.peer === peer && held.k === k && held.index === index)
      )
        continue;
      const member = this.members().find((other) => other.peer === peer);
      if (member?.store === null || member === undefined) continue;
      holdings.push({
        peer,
        identity: member.identity,
        store: member.store,
        status: member.status,
        k,
        index,
      });
    }
    const own = this.ownStore();
    if (own !== null) {
      const { peer, identity } = this.bus.self;
      for (const code of this.#own.codes(object)) {
        const { k, index } = slotOf(object, code);
        holdings.push({ peer, identity, store: own, status: 'alive', k, index });
      }
    }
    return holdings;
  }

  /** The objects of which this member has announced slots. */
  objectsOf(peer: PeerId): Iterable<ObjectId> {
    return this.#index.slotsOf(peer)?.objects() ?? [];
  }

  /** Codes of this store's slots of an object, announced or not. */
  ownSlots(object: ObjectId): readonly number[] {
    return this.#own.codes(object);
  }

  /** Counts a slot that the member has acknowledged but not yet announced. */
  assume(peer: PeerId, slot: Slot): void {
    const until = this.platform.clock.now() + assumedMs;
    const code = codeOf(slot);
    const others = (this.#assumed.get(slot.object) ?? []).filter(
      (other) => other.peer !== peer || other.code !== code,
    );
    this.#assumed.delete(slot.object);
    this.#assumed.set(slot.object, [...others, { peer, code, until }]);
    this.#expireAssumed();
  }

  /** A member did not have an object that it had announced. */
  reportMissing(peer: PeerId, object: ObjectId): void {
    const now = this.platform.clock.now();
    const marked = this.#index.markMissing(peer, object, now + missingMs);
    const assumed = this.#assumed.get(object)?.filter((other) => other.peer !== peer) ?? [];
    if (assumed.length > 0) this.#assumed.set(object, assumed);
    else this.#assumed.delete(object);
    if (marked) this.#notifyListeners({ gained: new Set(), lost: new Set([object]) });
  }

  /** Responds to a member's query of this store's holdings. */
  respond({ digests, from }: Query): Page {
    const store = this.ownStore();
    const own = store === null ? new SlotSet() : this.#own;
    const { same, buckets, slots, next } = pageFor(own, digests, from, slotsPerPage);
    return { store, same, buckets, entries: encodeSlots(slots), next };
  }

  /** Applies a member's update. A member that is not yet in the view is queried once it is. */
  onUpdate(peer: PeerId, { store, added, removed, digest }: Update): void {
    if (!this.#isLoaded || this.#index.storeOf(peer) !== store) return;
    const change = this.#index.update(peer, decodeSlots(added), decodeSlots(removed));
    const exchange = this.#exchanges.get(peer);
    if (exchange !== undefined && !exchange.querying) {
      const now = this.platform.clock.now();
      const agree = sameBytes(this.#index.slotsOf(peer)!.digest(), digest);
      // Back off if queries do not help, which happens when the member announces more than the
      // index accepts.
      if (agree) this.#onQueried(exchange, true);
      else
        exchange.queryAt = Math.min(
          exchange.queryAt,
          now + (exchange.queryFailures === 0 ? announceAfterMs : retryMs(exchange.queryFailures)),
        );
      this.#schedule();
    }
    this.onStored([...change.gained]);
    this.#notifyListeners(change);
  }

  #ownChanged(added: readonly Slot[], removed: readonly Slot[]): void {
    const change: HoldingsChange = { gained: new Set(), lost: new Set() };
    const note = (slot: Slot, here: boolean) => {
      const key = `${slot.object}${codeOf(slot)}`;
      // An addition and a removal since the last announcement cancel out.
      if (this.#unannounced.get(key)?.here === !here) this.#unannounced.delete(key);
      else this.#unannounced.set(key, { slot, here });
    };
    for (const slot of removed) {
      if (!this.#own.delete(slot)) continue;
      change.lost.add(slot.object);
      note(slot, false);
    }
    for (const slot of added) {
      if (!this.#own.add(slot)) continue;
      change.gained.add(slot.object);
      note(slot, true);
    }
    if (!this.#isLoaded) return;
    if (this.#unannounced.size > 0) this.#announceSoon();
    this.onStored([...change.gained]);
    this.#notifyListeners(change);
  }

  #announceSoon(): void {
    const dueInMs = this.#announcedAt + this.#announceMs - this.platform.clock.now();
    this.#announceTimer.start(Math.max(announceAfterMs, dueInMs));
  }

  #announce(): void {
    const now = this.platform.clock.now();
    // The delay doubles while changes continue, and is reset after a quiet period.
    const steady = now - this.#announcedAt < 2 * this.#announceMs;
    this.#announceMs = steady
      ? Math.min(announceEveryMsMax, 2 * this.#announceMs)
      : announceAfterMs;
    this.#announcedAt = now;
    const changes = [...this.#unannounced.values()];
    this.#unannounced = new Map();
    if (this.ownStore() === null || changes.length === 0) return;
    for (let at = 0; at < changes.length; at += holdingsPerMessageMax) {
      const run = changes.slice(at, at + holdingsPerMessageMax);
      const added = encodeSlots(run.filter(({ here }) => here).map(({ slot }) => slot));
      const removed = encodeSlots(run.filter(({ here }) => !here).map(({ slot }) => slot));
      // With several pages, the digest already covers all of them. A member that does not get the
      // rest in time queries it, and receives it twice.
      for (const { peer, status } of this.members()) {
        const exchange = this.#exchanges.get(peer);
        // A suspected member without a link gets our digest when it is back, and then queries.
        if (status === 'suspect' && exchange?.linked === false) exchange.announceAt = 0;
        else void this.#announceTo(peer, added, removed);
      }
    }
  }

  async #announceTo(peer: PeerId, added: Uint8Array, removed: Uint8Array): Promise<void> {
    const store = this.ownStore();
    if (store === null) return;
    const request = { store, added, removed, digest: this.#own.digest() };
    // A link loses nothing unless it closes, and then the member queries.
    if (this.#exchanges.get(peer)?.linked === true)
      return this.bus.tell(blocksContract.announceHoldings, request, peer);
    const reply = await this.bus.ask(blocksContract.announceHoldings, request, {
      peer,
      timeoutMs: requestTimeoutMs,
    });
    const exchange = this.#exchanges.get(peer);
    if (exchange === undefined) return;
    exchange.announceFailures = reply.ok ? 0 : exchange.announceFailures + 1;
    exchange.announceAt = reply.ok
      ? Infinity
      : this.platform.clock.now() + retryMs(exchange.announceFailures);
    this.#schedule();
  }

  #onQueried(exchange: SyncState, succeeded: boolean): void {
    const { clock, random } = this.platform;
    exchange.queryFailures = succeeded ? 0 : exchange.queryFailures + 1;
    exchange.queryAt =
      clock.now() +
      (succeeded
        ? holdingsCheckEveryMs * (0.75 + 0.5 * random.fraction())
        : retryMs(exchange.queryFailures));
  }

  async #query(peer: PeerId, exchange: SyncState): Promise<void> {
    exchange.querying = true;
    const succeeded = await this.#fetch(peer);
    exchange.querying = false;
    this.#onQueried(exchange, succeeded);
    this.#schedule();
  }

  /** Fetches whatever differs from the index. Returns false on failure. */
  async #fetch(peer: PeerId): Promise<boolean> {
    const store = this.#index.storeOf(peer);
    const slots = this.#index.slotsOf(peer);
    if (slots === undefined) return false;
    const change: HoldingsChange = { gained: new Set(), lost: new Set() };
    let digests: Uint8Array = slots.size === 0 ? new Uint8Array() : slots.digest();
    let from = 0;
    let succeeded = false;
    // The first response may only report a difference. After that, each page advances by at least
    // one bucket.
    for (let page = 0; page <= bucketCount + 1; page++) {
      const reply = await this.bus.ask(
        blocksContract.pullHoldings,
        { digests, from },
        { peer, timeoutMs: requestTimeoutMs },
      );
      if (
        this.bus.scope.isClosed ||
        !reply.ok ||
        reply.value.body.store !== store ||
        this.#index.slotsOf(peer) !== slots
      )
        break;
      const { same, buckets, entries, next } = reply.value.body;
      const pageChange = this.#index.replace(peer, buckets, decodeSlots(entries));
      for (const object of pageChange.gained) change.gained.add(object);
      for (const object of pageChange.lost) change.lost.add(object);
      if (same || next === null) {
        succeeded = true;
        break;
      }
      if (buckets.length > 0) from = next;
      else digests = slots.digests();
    }
    this.#notifyListeners(change);
    return succeeded;
  }

  /** Sends all queries and digests that are due. */
  #tick(): void {
    this.#tickTimer.cancel();
    const now = this.platform.clock.now();
    for (const [peer, exchange] of this.#exchanges) {
      // A suspected member is queried once it is back.
      if (this.#status.get(peer) !== 'alive') continue;
      if (this.#nextQueryAt(exchange) <= now) void this.#query(peer, exchange);
      if (exchange.announceAt <= now) {
        exchange.announceAt = Infinity;
        void this.#announceTo(peer, new Uint8Array(), new Uint8Array());
      }
    }
    this.#expireAssumed();
    this.#schedule();
  }

  #nextQueryAt({ queryAt, querying }: SyncState): number {
    return querying || this.#firstExchange === undefined ? Infinity : queryAt;
  }

  #schedule(): void {
    if (!this.#isLoaded) return;
    const { clock } = this.platform;
    let at = Infinity;
    for (const [peer, exchange] of this.#exchanges) {
      if (this.#status.get(peer) !== 'alive') continue;
      at = Math.min(at, exchange.announceAt, this.#nextQueryAt(exchange));
    }
    for (const assumed of this.#assumed.values()) {
      at = Math.min(at, Math.max(...assumed.map(({ until }) => until)));
      break;
    }
    this.#tickTimer.startWithin(at - clock.now());
  }

  /** Oldest first. Slots that were announced in the meantime are in the index. */
  #expireAssumed(): void {
    const now = this.platform.clock.now();
    const lost = new Set<ObjectId>();
    for (const [object, assumed] of this.#assumed) {
      if (this.#assumed.size <= assumedMax && assumed.some(({ until }) => until > now)) break;
      this.#assumed.delete(object);
      const unannounced = ({ peer, code }: (typeof assumed)[number]) =>
        !this.#index.slotsOf(peer)?.codes(object).includes(code);
      if (assumed.some(unannounced)) lost.add(object);
    }
    if (lost.size > 0) this.#notifyListeners({ gained: new Set(), lost });
    this.#schedule();
  }

  #notifyListeners(change: HoldingsChange): void {
    if (change.gained.size === 0 && change.lost.size === 0) return;
    for (const listener of this.#listeners) listener(change);
  }
}

const retryMs = (failures: number) => backoffMs(failures, 1_000, 15_000);

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
