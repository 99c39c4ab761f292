// Whether data may go, and why (rule 12). Pure. Every store and ledger decides by `retentionOf`, and
// readers get its reason.
import type { IdentityId } from '../../lib/ids.ts';
import { expiryGraceMs } from '../limits.ts';
import type { Range } from '../schemas.ts';
import type { RetentionRecord } from './retention-record.ts';

export type RemovalReason =
  | 'denied'
  | 'deleted'
  | 'discarded'
  | 'expired'
  | 'overdue'
  | 'cancelled'
  | 'received';
type UndatedReason = Exclude<RemovalReason, 'overdue'>;

/** Evictable data goes only from a full store, in the order of `evictionOrder`. */
export type Retention =
  | { readonly verdict: 'keep'; readonly reason?: undefined }
  | { readonly verdict: 'evictable'; readonly reason: 'overdue'; readonly since: number }
  | { readonly verdict: 'evictable' | 'drop'; readonly reason: UndatedReason };

/** What is known about a job, one of its objects, or a file. A missing fact never removes data. */
export interface RetentionFacts {
  /** As its manifest says. */
  readonly expires?: number | undefined;
  readonly softExpiry?: true | undefined;
  /** Its owner's. */
  readonly release?: RetentionRecord | undefined;
  /** Of an object: only these items need it. */
  readonly items?: Range | undefined;
  /** Of a job. */
  readonly itemCount?: number | undefined;
  /** By its ledger, which may know before its retention record arrives. */
  readonly isCancelled?: boolean;
  /** Of a file: when the last job that needs it expires. */
  readonly heldUntil?: number | undefined;
  /** The operator has shut out its owner, or purged the content itself. */
  readonly denial?: 'owner' | 'content' | undefined;
}

/** A ledger's reply to a request for a job that it has dropped for this reason. */
export const jobExpiredReason = 'The job has expired.';

const keep: Retention = { verdict: 'keep' };
const drop = (reason: UndatedReason): Retention => ({ verdict: 'drop', reason });
const evictable = (reason: UndatedReason): Retention => ({ verdict: 'evictable', reason });

/** `time` comes from the `ExpiryClock`. Without it, nothing has expired. */
export function retentionOf(facts: RetentionFacts, time = 0): Retention {
  const { expires = Infinity, release, items, itemCount, isCancelled, heldUntil, denial } = facts;
  const hasPassed = (date: number) => date + expiryGraceMs <= time;
  if (denial === 'content') return drop('denied');
  if (release?.state === 'deleted') return drop('deleted');
  if (heldUntil !== undefined && !hasPassed(heldUntil)) return keep;
  if (denial === 'owner') return drop('denied');
  const expiry = expiryOf({ expires }, release);
  // A soft expiry deletes only what its owner has received or cancelled, and not on that very day.
  const isFinal = !facts.softExpiry || (release && isGivenUp(release) && hasPassed(release.at));
  if (isFinal && hasPassed(expiry)) return drop('expired');
  if (release?.state === 'discarded') return drop('discarded');
  if (release && items && hasReceived(release, items)) return drop('received');
  if (hasPassed(expiry))
    return { verdict: 'evictable', reason: 'overdue', since: Math.max(expiry, heldUntil ?? 0) };
  if (isCancelled || release?.state === 'cancelled') return evictable('cancelled');
  if (release === undefined) return keep;
  if (isGivenUp(release)) return evictable('received');
  const { evictableAt = Infinity } = release;
  // A caller whose lease has lapsed may only be asleep, so what it has yet to receive stays.
  const isAbandoned =
    evictableAt <= time && itemCount !== undefined && hasReceived(release, [0, itemCount]);
  return isAbandoned ? evictable('received') : keep;
}

const isGivenUp = ({ state, at, evictableAt = Infinity }: RetentionRecord): boolean =>
  state !== 'kept' || evictableAt <= at;

const hasReceived = ({ received = [] }: RetentionRecord, [first, end]: Range): boolean =>
  first === end || received.some((range) => range[0] <= first && end <= range[1]);

export const expiryOf = (
  { expires }: { readonly expires: number },
  release: RetentionRecord | undefined,
): number => Math.max(expires, release?.extendedTo ?? 0);

/** Whether the owner has given up the data that only `items` need, or by default all of it. */
export const isReleased = (release: RetentionRecord | undefined, items?: Range): boolean =>
  retentionOf({ release, items }).verdict === 'drop';

export const isEvictable = (release: RetentionRecord | undefined): boolean =>
  retentionOf({ release }).verdict !== 'keep';

export const overdueSinceOf = (retention: Retention): number | undefined =>
  retention.reason === 'overdue' ? retention.since : undefined;

export interface Occupant {
  readonly owner: IdentityId;
  /** The fraction that it takes of whatever has run out. */
  readonly share: number;
  readonly isEvictable: boolean;
  readonly overdueSince?: number | undefined;
}

/**
 * The occupants of a full store that make room for the claimant. Overdue ones go first, whoever
 * owns them, the oldest first. Then come the claimant's own, and those of each owner who holds over
 * a fair share, both in their given order. If the store is not full yet, the claimant is taken to
 * fill its `freeShare`.
 */
export function evictionOrder<T extends Occupant>(
  all: readonly T[],
  claimant?: IdentityId,
  freeShare = 0,
): T[] {
  const overdue = all
    .filter((occupant) => occupant.isEvictable && occupant.overdueSince !== undefined)
    .toSorted((a, b) => a.overdueSince! - b.overdueSince!);
  const occupants = all.filter(({ overdueSince }) => overdueSince === undefined);
  const held = new Map<IdentityId | undefined, number>();
  for (const { owner, share } of occupants) held.set(owner, (held.get(owner) ?? 0) + share);
  const candidates = occupants.filter((occupant) => occupant.isEvictable);
  const others = candidates.filter(({ owner }) => owner !== claimant);
  const rivals = Array.from(new Set(others.map(({ owner }) => owner)), (owner) => held.get(owner)!);
  const contested = others.reduce((sum, { share }) => sum + share, 0);
  // Where other data leaves less than the store, rivals share what there is with a claimant that has
  // under half as much, or a newcomer would get nothing.
  const fairShare = Math.min(
    maxMinShare(1, rivals),
    Math.max(maxMinShare(contested, rivals), 2 * ((held.get(claimant) ?? 0) + freeShare)),
  );
  const order = [...overdue, ...candidates.filter(({ owner }) => owner === claimant)];
  for (const occupant of others) {
    const holding = held.get(occupant.owner)!;
    if (holding <= fairShare) continue;
    held.set(occupant.owner, holding - occupant.share);
    order.push(occupant);
  }
  return order;
}

/** What one more party gets of `total` under max-min fairness: small demands leave it their rest. */
function maxMinShare(total: number, demands: readonly number[]): number {
  let [rest, parties] = [total, demands.length + 1];
  for (const demand of demands.toSorted((a, b) => a - b)) {
    if (demand > rest / parties) break;
    rest -= demand;
    parties--;
  }
  return rest / parties;
}
