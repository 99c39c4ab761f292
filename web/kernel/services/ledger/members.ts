// Tracks the other members of the group, and broadcasts to them until enough have acknowledged (rule 5b).
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { Outcome } from '../../lib/outcome.ts';
import { ackStoresMin, ackWaitMs } from '../../limits.ts';
import type { Clock } from '../../platform.ts';
import type { Member } from '../../protocol/contracts/membership.ts';

/** If acknowledgements take longer than this, the members that only got a one-way message are asked too. */
const askMoreAfterMs = 700;

export class Members {
  #others: readonly Member[] = [];
  /** Members that have agreed to store data, this tab among them. */
  keepers: ReadonlySet<PeerId> = new Set();

  constructor(
    private readonly self: { readonly peer: PeerId; readonly identity: IdentityId },
    private readonly clock: Clock,
  ) {}

  /** Updates the members from the group view, and returns the new ones. */
  replace(members: readonly Member[]): readonly Member[] {
    this.keepers = new Set(members.filter(({ offer }) => offer?.storage.keeps).map(({ peer }) => peer));
    const before = new Set(this.#others.map((member) => member.peer));
    this.#others = members.filter((member) => member.peer !== this.self.peer);
    return this.#others.filter((member) => !before.has(member.peer));
  }

  get others(): readonly Member[] {
    return this.#others;
  }

  has(peer: PeerId): boolean {
    return this.#others.some((member) => member.peer === peer);
  }

  /** Runs `ask` for every other member, and resolves with the number of other identities that acknowledged: once `ackStoresMin` identities (or all, counting this tab's) have the data, no request is pending, or `ackWaitMs` has passed. With `tell`, only the nearest members that are needed, plus one, get a request. Other directly linked members get a one-way message, and a request only after a failure or delay. */
  spread(ask: (peer: PeerId) => Promise<Outcome<unknown>>, tell?: (peer: PeerId) => void): Promise<number> {
    const others = this.#others;
    // Suspected members get the message too, but are not waited for.
    const identities = new Set(others.filter((member) => member.status === 'alive').map((member) => member.identity));
    identities.delete(this.self.identity);
    const wanted = Math.min(ackStoresMin - 1, identities.size);
    const have = new Set<IdentityId>();
    const { asked, told } = tell === undefined ? { asked: others, told: [] } : this.#split(others);
    return new Promise((resolve) => {
      let left = asked.length;
      const cancelMore = this.clock.after(askMoreAfterMs, () => {
        left += told.length;
        for (const member of told.splice(0)) askOne(member);
      });
      const settle = () => {
        cancelMore();
        cancel();
        resolve(have.size);
      };
      const cancel = this.clock.after(ackWaitMs, settle);
      const look = () => {
        if (have.size >= wanted || left === 0) settle();
      };
      const askOne = ({ peer, identity }: Member) => {
        void ask(peer).then((outcome) => {
          left--;
          if (outcome.ok && identity !== this.self.identity) have.add(identity);
          const another = outcome.ok ? undefined : told.shift();
          if (another !== undefined) {
            left++;
            askOne(another);
          }
          look();
        });
      };
      for (const { peer } of told) tell?.(peer);
      for (const member of asked) askOne(member);
      look();
    });
  }

  /** Splits the members into those that get a request (enough identities, nearest first) and those that get a one-way message. */
  #split(others: readonly Member[]): { asked: Member[]; told: Member[] } {
    const nearest = others.toSorted((a, b) => (a.rttMs ?? Infinity) - (b.rttMs ?? Infinity) || (a.peer < b.peer ? -1 : 1));
    const identities = new Set<IdentityId>([this.self.identity]);
    const asked: Member[] = [];
    const told: Member[] = [];
    for (const member of nearest) {
      const counts = member.status === 'alive' && !identities.has(member.identity) && identities.size <= ackStoresMin;
      if (counts) identities.add(member.identity);
      // Without a direct link, a one-way message may get lost.
      if (counts || member.rttMs === null || member.status === 'suspect') asked.push(member);
      else told.push(member);
    }
    return { asked, told };
  }
}
