// Attributes a store's retained slices and manifests to jobs and owners. Pure. A slice that several
// jobs share is charged to one of them, so the totals are estimates.
import type { IdentityId } from '../../../lib/ids.ts';
import { jobKey, type JobTag } from '../../../protocol/objects/retention-record.ts';
import type { Amount } from './headroom.ts';
import { evictionOrder } from '../../../protocol/objects/retention.ts';

/** A job, or else the author of a file. */
export interface Payer {
  readonly job?: JobTag | undefined;
  readonly by: IdentityId;
}

export interface Account extends Amount {
  readonly key: string;
  readonly owner: IdentityId;
  charges: number;
}

export const ownerOf = ({ job, by }: Payer): IdentityId => job?.owner ?? by;

export class Occupancy {
  readonly #accounts = new Map<string, Account>();
  /** By a slice's hash or an object's id. */
  readonly #charges = new Map<string, Amount & { readonly account: Account }>();

  constructor(private readonly evictableSince: (key: string) => number | undefined) {}

  /** Moves an earlier charge, unless the new payer is evictable. */
  charge(entry: string, payer: Payer, bytes: number, objects = 0): void {
    const key = payer.job === undefined ? payer.by : jobKey(payer.job);
    if (this.#charges.has(entry) && this.#isEvictable(key)) return;
    this.refund(entry);
    const account = this.#accounts.get(key) ?? {
      key,
      owner: ownerOf(payer),
      bytes: 0,
      objects: 0,
      charges: 0,
    };
    this.#accounts.set(key, account);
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

  belongsToEvictableJob(entry: string): boolean {
    const key = this.#charges.get(entry)?.account.key;
    return key !== undefined && this.#isEvictable(key);
  }

  /** The accounts that would make room for `payer`, in order. */
  victimsFor(payer: Payer, capacity: Amount): Account[] {
    const owner = ownerOf(payer);
    const since = payer.job && this.evictableSince(jobKey(payer.job));
    let occupants = this.#occupants(capacity);
    if (since !== undefined) {
      // A copy of an evictable job is no new work, so its owner's jobs go only beyond a fair share.
      const excess = this.overFairShare(capacity);
      occupants = occupants.map((each) =>
        each.owner !== owner || (each.since < since && excess.has(each.account.key))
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
      (account) => account.owner === (owner ?? account.owner) && !this.#isEvictable(account.key),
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
      const since = this.evictableSince(key);
      const share = Math.max(bytes / capacity.bytes, objects / capacity.objects);
      return { account, owner, share, since: since ?? 0, isEvictable: since !== undefined };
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

  #isEvictable(key: string): boolean {
    return this.evictableSince(key) !== undefined;
  }
}
