// Attributes a store's retained slices and manifests to jobs, files and owners. Pure. A slice that
// several jobs share is charged to one of them, so the totals are estimates.
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { jobKey, type JobTag } from '../../../../protocol/objects/retention-record.ts';
import type { Amount } from './headroom.ts';
import { evictionOrder } from '../../../../protocol/objects/retention.ts';

/** A job, or else an object with a soft expiry, which is evicted by itself, or else its author. */
export interface Payer {
  readonly job?: JobTag | undefined;
  readonly by: IdentityId;
  readonly id?: ObjectId | undefined;
  readonly type?: string;
  readonly expires?: number;
  readonly softExpiry?: true | undefined;
}

export interface EvictionDates {
  /** Since when the job with this key may be dropped to make room; undefined if it may not. */
  evictableSince(key: string): number | undefined;
  /** Since when the payer's data has been past its soft expiry; undefined if it is not. */
  overdueSince(payer: Payer): number | undefined;
}

export interface Account extends Amount {
  readonly key: string;
  readonly owner: IdentityId;
  /** The one that is due last, because anybody can store an object in the name of a job. */
  payer: Payer;
  charges: number;
}

export const ownerOf = ({ job, by }: Payer): IdentityId => job?.owner ?? by;

const keyOf = ({ job, by, id, softExpiry }: Payer): string =>
  job ? jobKey(job) : softExpiry && id ? id : by;
const dueDateOf = ({ expires = Infinity, softExpiry }: Payer): number =>
  softExpiry ? expires : Infinity;

export class Occupancy {
  readonly #accounts = new Map<string, Account>();
  /** By a slice's hash or an object's id. */
  readonly #charges = new Map<string, Amount & { readonly account: Account }>();

  constructor(private readonly dates: () => EvictionDates) {}

  /** Moves an earlier charge, unless the new payer is evictable. */
  charge(entry: string, payer: Payer, bytes: number, objects = 0): void {
    const key = keyOf(payer);
    if (this.#charges.has(entry) && this.#isEvictable({ key, payer })) return;
    this.refund(entry);
    const account = this.#accounts.get(key) ?? {
      key,
      owner: ownerOf(payer),
      payer,
      bytes: 0,
      objects: 0,
      charges: 0,
    };
    this.#accounts.set(key, account);
    if (dueDateOf(payer) > dueDateOf(account.payer)) account.payer = payer;
    account.bytes += bytes;
    account.objects += objects;
    account.charges++;
    this.#charges.set(entry, { account, bytes, objects });
  }

  refund(entry: string): void {
    const charge = this.#charges.get(entry);
    if (charge === undefined) return;
    this.#charges.delete(entry);
    const { account, bytes, objects } = charge;
    account.bytes -= bytes;
    account.objects -= objects;
    if (--account.charges === 0) this.#accounts.delete(account.key);
  }

  isEvictable(entry: string): boolean {
    const account = this.#charges.get(entry)?.account;
    return account !== undefined && this.#isEvictable(account);
  }

  /** The accounts that would make room for `payer`, in order. */
  victimsFor(payer: Payer, capacity: Amount): Account[] {
    const owner = ownerOf(payer);
    const since = payer.job && this.dates().evictableSince(jobKey(payer.job));
    const key = keyOf(payer);
    let occupants = this.#occupants(capacity).map((each) =>
      each.account.key === key ? { ...each, isEvictable: false } : each,
    );
    if (since !== undefined) {
      // A copy of an evictable job is no new work, so its owner's jobs go only beyond a fair share.
      const excess = this.overFairShare(capacity);
      occupants = occupants.map((each) =>
        each.owner !== owner ||
        each.overdueSince !== undefined ||
        (each.since < since && excess.has(each.account.key))
          ? each
          : { ...each, isEvictable: false },
      );
    }
    return evictionOrder(occupants, owner).map(({ account }) => account);
  }

  /** The keys of the jobs that would go if a newcomer filled a store of this capacity. */
  overFairShare(capacity: Amount): Set<string> {
    const occupants = this.#occupants(capacity);
    const freeShare = occupants.reduce((free, { share }) => free - share, 1);
    return new Set(
      evictionOrder(occupants, undefined, freeShare).map(({ account }) => account.key),
    );
  }

  /** What cannot be evicted for anybody: in total, or of one owner. */
  committed(owner?: IdentityId): Amount {
    return this.#sum(
      (account) => account.owner === (owner ?? account.owner) && !this.#isEvictable(account),
    );
  }

  without(victims: readonly Account[]): Amount {
    const gone = new Set(victims);
    return this.#sum((account) => !gone.has(account));
  }

  /** The oldest evictable job first. */
  #occupants(capacity: Amount) {
    return Array.from(this.#accounts.values(), (account) => {
      const { key, owner, bytes, objects } = account;
      const since = this.dates().evictableSince(key);
      const overdueSince = this.#overdueSince(account);
      const share = Math.max(bytes / capacity.bytes, objects / capacity.objects);
      const isEvictable = (since ?? overdueSince) !== undefined;
      return { account, owner, share, since: since ?? 0, overdueSince, isEvictable };
    }).toSorted((a, b) => a.since - b.since);
  }

  #sum(isCounted: (account: Account) => boolean): Amount {
    const total = { bytes: 0, objects: 0 };
    for (const account of this.#accounts.values()) {
      if (!isCounted(account)) continue;
      total.bytes += account.bytes;
      total.objects += account.objects;
    }
    return total;
  }

  #isEvictable(account: Pick<Account, 'key' | 'payer'>): boolean {
    return (this.dates().evictableSince(account.key) ?? this.#overdueSince(account)) !== undefined;
  }

  /** An author's account mixes objects, and is never evicted. */
  #overdueSince({ key, payer }: Pick<Account, 'key' | 'payer'>): number | undefined {
    return key === payer.by ? undefined : this.dates().overdueSince(payer);
  }
}
