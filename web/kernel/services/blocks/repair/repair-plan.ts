// Plans the repair of one object from the group's holdings: which slots are missing, who should get
// them, and which local slot is surplus. Pure.
import type { IdentityId, ObjectId, PeerId, StoreId } from '../../../../lib/ids.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import { storesForOthers, type Member } from '../../../../protocol/contracts/membership.ts';
import { mayDownload } from '../../../../protocol/donors/offer.ts';
import { kFor, nMaxOf, smallCopiesFor } from '../coding/redundancy-policy.ts';
import { objectHealthOf, distinctHoldersOf, maximumMatching } from '../holdings/object-health.ts';
import { hasHeadroom } from '../store/headroom.ts';
import { placementOrder, type StoreMember } from '../placement-order.ts';
import type { Holding } from '../holdings/slot-types.ts';

const MiB = 1024 * 1024;

/** The properties of an object that determine its coding. */
export interface RepairSubject {
  readonly id: ObjectId;
  /** Always replicated, never coded. */
  readonly small: boolean;
  /** Results and bundles: most of the data, and the only kind that can be computed again. */
  readonly isLazy: boolean;
  /** The k in the manifest. */
  readonly k: number;
  readonly by: IdentityId;
  readonly size?: number;
  /** Present while it still lacks its first copies. */
  readonly urgency?: Urgency | undefined;
  /** Present if it is evictable: whether a full store of this size would keep it. */
  readonly isWithinShare?: ((allowedMiB: number) => boolean) | undefined;
}

/** The group as this tab sees it. */
export interface RepairContext {
  /** All members that are not gone, this tab included. */
  readonly members: readonly Member[];
  readonly ownStore: StoreId | null;
  /**
   * The highest k for which there have been enough identities for long enough; 1 if there is none.
   */
  readonly upK: number;
  /** Whether a shortage of identities currently justifies a lower k. */
  readonly mayLowerK: boolean;
  /** Members that have just refused slices. */
  readonly refusing: ReadonlySet<PeerId>;
  /** How long this tab has seen the member online. */
  readonly onlineMs: (peer: PeerId) => number;
}

export interface SlotPlacement {
  readonly to: StoreMember;
  readonly index: number;
}

export interface RepairTask {
  readonly k: number;
  readonly placements: readonly SlotPlacement[];
}

export interface SlotRelease {
  readonly k: number;
  /** How many others should release theirs first. */
  readonly rank: number;
  /** The coding that makes this slot surplus. */
  readonly for: number;
  /**
   * A repair is blocked: the store can take a missing slice only after dropping the surplus one.
   */
  readonly urgent: boolean;
}

export interface RepairPlan {
  /** The coding with the most slices to spare. */
  readonly k: number;
  readonly held: number;
  /** Slots of the target coding that are missing, and that members could hold if none refused. */
  readonly lacking: number;
  /** How many more slices may be lost without losing the object: online slices minus k. */
  readonly spare: number;
  /** How many stewards come before this tab. */
  readonly rank: number;
  readonly urgency: Urgency;
  readonly job: RepairTask | undefined;
  readonly release: SlotRelease | undefined;
}

/** Identities that store data for others, or already hold a slot of this object. */
const storingIdentitiesOf = (members: readonly Member[], present: readonly Holding[]) =>
  new Set([...members.filter(storesForOthers), ...present].map(({ identity }) => identity));

/** The target number of slots, however many members could hold one. */
export const capacityOf = ({ small }: RepairSubject, k: number, identities: number) =>
  small ? smallCopiesFor(identities) : nMaxOf(k);
const capacityMaxOf = ({ small }: RepairSubject, k: number) =>
  small ? smallCopiesFor(Infinity) : nMaxOf(k);

/**
 * Lazy repair keeps half of the spare slots, and at least two. Holders often return, and a slot on
 * a newcomer is soon lost again.
 */
function wantedSlotsOf(facts: RepairSubject, k: number, identities: number): number {
  const capacity = capacityOf(facts, k, identities);
  if (!facts.isLazy) return capacity;
  return Math.min(capacity, k + Math.max(2, Math.ceil((capacity - k) / 2)));
}

export function planRepair(
  facts: RepairSubject,
  holdings: readonly Holding[],
  context: RepairContext,
): RepairPlan {
  const alive = holdings.filter(({ status }) => status === 'alive');
  // A suspected member often recovers, so it still counts, unless one or two more losses would lose
  // the object.
  const likely = objectHealthOf(holdings, facts.k);
  const strict = distinctHoldersOf(alive, likely.k) <= likely.k + 1;
  const present = strict ? alive : holdings;
  const { k: current, held } = strict ? objectHealthOf(alive, likely.k) : likely;
  const spare = distinctHoldersOf(alive, current) - current;
  const identities = storingIdentitiesOf(context.members, present).size;
  const stores = [...new Set(alive.map(({ store }) => store))];
  const rank =
    context.ownStore === null ? stores.length : rendezvousRank(facts.id, context.ownStore, stores);

  const targetK = targetKOf(facts, current, identities, context);
  const isEndangered = spare < current;
  const { isWithinShare } = facts;
  const urgency =
    (isWithinShare ? undefined : facts.urgency) ?? (isEndangered ? 'repair' : 'spare');
  // One evictable job displaces another only to survive, and only within its owner's fair share.
  const needsFreeSpace = ({ offer }: Member) =>
    isWithinShare !== undefined &&
    !(isEndangered && offer && isWithinShare(offer.storage.allowedMiB));
  const missingUnder = (k: number) => {
    const bytes = (facts.size ?? 0) / k;
    const members = context.members.filter(
      (member) =>
        mayDownload(member.offer, bytes) &&
        offersRoom(member, urgency, bytes, needsFreeSpace(member)),
    );
    return missingSlotsOf(facts, k, holdings, present, { ...context, members }, identities);
  };
  const own = missingUnder(current);
  // Moving to a higher k takes long, so an endangered current coding is repaired first.
  const work =
    targetK !== current && !(targetK > current && spare <= 1 && own.placements.length > 0)
      ? targetK
      : current;
  const lack = work === current ? own : missingUnder(work);
  const job = lack.placements.length > 0 ? { k: work, placements: lack.placements } : undefined;
  const release = strict
    ? undefined
    : releaseFor(
        facts,
        current,
        targetK,
        alive,
        context,
        identities,
        lack.lacking > 0 && lack.placements.length === 0,
      );
  return { k: current, held, lacking: lack.lacking, spare, rank, urgency, job, release };
}

/** Whether a copy is worth sending. Only the store knows who may use its reserve for new data. */
export function offersRoom(
  { offer }: Member,
  urgency: Urgency,
  bytes: number,
  needsFreeSpace = false,
): boolean {
  if (offer === null || urgency === 'new') return true;
  const { usedMiB, evictableMiB = 0, allowedMiB } = offer.storage;
  // Offers are rounded.
  const takenMiB = usedMiB + 0.5 - (needsFreeSpace ? 0 : evictableMiB);
  return hasHeadroom(urgency, allowedMiB * MiB, { bytes: takenMiB * MiB + bytes, objects: 0 });
}

/** The k that the object should be held under. */
function targetKOf(
  facts: RepairSubject,
  current: number,
  identities: number,
  { upK, mayLowerK }: RepairContext,
): number {
  if (facts.small) return 1;
  // With fewer than k + 2 identities, one more loss would leave no slice to spare.
  if (identities < current + 2 && mayLowerK) return Math.min(current, kFor(identities));
  // A higher k would mean sending the whole object again.
  return facts.isLazy ? current : Math.max(current, Math.min(upK, kFor(identities)));
}

function missingSlotsOf(
  facts: RepairSubject,
  k: number,
  holdings: readonly Holding[],
  present: readonly Holding[],
  { members, refusing, onlineMs }: RepairContext,
  identities: number,
): { lacking: number; placements: SlotPlacement[] } {
  const indexesOf = new Map<IdentityId, Set<number>>();
  for (const holding of present) {
    if (holding.k !== k) continue;
    indexesOf.set(
      holding.identity,
      (indexesOf.get(holding.identity) ?? new Set()).add(holding.index),
    );
  }
  const taken = k === 1 ? new Set<number>() : new Set(maximumMatching(indexesOf).keys());
  const held = k === 1 ? indexesOf.size : taken.size;
  // A store holds one slice, so a holder gets no second one, even while suspected.
  const without = new Set(
    holdings.filter((holding) => holding.k === k).map(({ identity }) => identity),
  );
  const eligible = placementOrder(facts.id, members, without);
  // The longer a tab has been open, the longer it tends to stay. Similar ones share the load.
  const seniority = ({ peer }: Member) => Math.floor(Math.log2(1 + onlineMs(peer) / 60_000));
  if (facts.isLazy) eligible.sort((a, b) => seniority(b) - seniority(a));
  const lacking = Math.max(
    0,
    Math.min(wantedSlotsOf(facts, k, identities), held + eligible.length) - held,
  );
  const free = Array.from({ length: nMaxOf(k) }, (_, index) => index).filter(
    (index) => !taken.has(index),
  );
  const placements = eligible
    .filter(({ peer }) => !refusing.has(peer))
    .slice(0, lacking)
    .map((to, i): SlotPlacement => ({ to, index: k === 1 ? 0 : free[i]! }));
  return { lacking, placements };
}

/**
 * This store's surplus slot, if any. A slot that would be needed after one more member leaves is
 * never released.
 */
function releaseFor(
  facts: RepairSubject,
  current: number,
  targetK: number,
  alive: readonly Holding[],
  { members, ownStore }: RepairContext,
  identities: number,
  urgent: boolean,
): SlotRelease | undefined {
  const own = alive.filter(({ store }) => store === ownStore);
  const held = distinctHoldersOf(alive, current);
  const heldWithout = (store: StoreId) =>
    distinctHoldersOf(
      alive.filter((holding) => holding.k !== current || holding.store !== store),
      current,
    );
  const isFull = held >= Math.min(wantedSlotsOf(facts, current, identities), identities);
  const other = own.find(({ k }) => k !== current && k !== targetK);
  if (isFull && other !== undefined) return { k: other.k, rank: 0, for: current, urgent: false };
  if (targetK !== current || !own.some(({ k }) => k === current)) return undefined;
  const enough = Math.min(held, capacityMaxOf(facts, current));
  const surplus = alive.filter(
    (holding) => holding.k === current && heldWithout(holding.store) >= enough,
  );
  if (!surplus.some(({ store }) => store === ownStore)) return undefined;
  // The owner's slot goes last, and that of a store which no longer consents goes first.
  const consenting = new Set(members.filter(storesForOthers).map(({ store }) => store));
  const order = (holding: Holding) =>
    holding.identity === facts.by ? 2 : consenting.has(holding.store) ? 1 : 0;
  const mine = surplus.find(({ store }) => store === ownStore)!;
  const same = surplus
    .filter((holding) => order(holding) === order(mine))
    .map(({ store }) => store);
  const before = surplus.filter((holding) => order(holding) < order(mine)).length;
  return {
    k: current,
    rank: before + rendezvousRank(`release ${facts.id}`, mine.store, same),
    for: current,
    urgent,
  };
}
