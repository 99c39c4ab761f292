// Tracks the other members of the group, and broadcasts to them until enough have acknowledged
// (rule 5b).
import type { IdentityId, PeerId } from '../../../../lib/ids.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import { ackStoresMin, ackWaitMs } from '../../../../protocol/limits.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { isOutOfTraffic } from '../../../../protocol/donors/offer.ts';

/**
 * If acknowledgements take longer than this, the members that only got a one-way message are asked
 * too.
 */
const escalateAfterMs = 700;
/** Long enough for the first exchange of clocks with a member. */
const newMemberMs = 5_000;

export class LedgerMembers {
  #others: readonly Member[] = [];
  #joinedAt = new Map<PeerId, number>();
  /** Members that have agreed to store data, this tab among them. */
  keepers: ReadonlySet<PeerId> = new Set();
  /** Members that have reached a limit on traffic, this tab among them. */
  outOfTraffic: ReadonlySet<PeerId> = new Set();
  /** Whether this tab replicates finished jobs, as donors and store nodes do. */
  keepsHistory = true;

  constructor(
    private readonly self: { readonly peer: PeerId; readonly identity: IdentityId },
    private readonly clock: Clock,
  ) {}

  /** Updates the members from the group view, and returns the new ones. */
  replace(members: readonly Member[]): readonly Member[] {
    this.keepers = new Set(
      members.filter(({ offer }) => offer?.storage.keeps).map(({ peer }) => peer),
    );
    this.outOfTraffic = new Set(
      members.filter(({ offer }) => isOutOfTraffic(offer)).map(({ peer }) => peer),
    );
    const before = this.#joinedAt;
    this.#others = members.filter((member) => member.peer !== this.self.peer);
    this.#joinedAt = new Map(
      this.#others.map(({ peer }) => [peer, before.get(peer) ?? this.clock.now()]),
    );
    return this.#others.filter((member) => !before.has(member.peer));
  }

  get others(): readonly Member[] {
    return this.#others;
  }

  alive(): Member[] {
    return this.#others.filter(({ status }) => status === 'alive');
  }

  /** The other members that keep the history, even if they are full or not computing. */
  donors(): Member[] {
    return this.alive().filter(
      ({ store, offer }) =>
        store !== null && offer !== null && (offer.storage.keeps || offer.state !== 'off'),
    );
  }

  isNew(peer: PeerId): boolean {
    return this.clock.now() - (this.#joinedAt.get(peer) ?? -Infinity) < newMemberMs;
  }

  has(peer: PeerId): boolean {
    return this.#others.some((member) => member.peer === peer);
  }

  /**
   * Runs `ask` for every other member, and resolves with the number of other identities that
   * acknowledged: once `ackStoresMin` identities (or all, counting this tab's) have the data, no
   * request is pending, or `ackWaitMs` has passed. With `tell`, only the nearest members that are
   * needed, plus one, get a request. Other directly linked members get a one-way message, and a
   * request only after a failure or delay.
   */
  broadcast(
    ask: (peer: PeerId) => Promise<Outcome<unknown>>,
    tell?: (peer: PeerId) => void,
  ): Promise<number> {
    const others = this.#others;
    // Suspected members get the message too, but are not waited for.
    const identities = new Set(
      others.filter((member) => member.status === 'alive').map((member) => member.identity),
    );
    identities.delete(this.self.identity);
    const needed = Math.min(ackStoresMin - 1, identities.size);
    const acknowledgers = new Set<IdentityId>();
    const { asked, told } = tell === undefined ? { asked: others, told: [] } : this.#split(others);
    return new Promise((resolve) => {
      let pending = asked.length;
      const cancelMore = this.clock.after(escalateAfterMs, () => {
        pending += told.length;
        for (const member of told.splice(0)) request(member);
      });
      const settle = () => {
        cancelMore();
        cancel();
        resolve(acknowledgers.size);
      };
      const cancel = this.clock.after(ackWaitMs, settle);
      const check = () => {
        if (acknowledgers.size >= needed || pending === 0) settle();
      };
      const request = ({ peer, identity }: Member) => {
        void ask(peer).then((outcome) => {
          pending--;
          if (outcome.ok && identity !== this.self.identity) acknowledgers.add(identity);
          const substitute = outcome.ok ? undefined : told.shift();
          if (substitute !== undefined) {
            pending++;
            request(substitute);
          }
          check();
        });
      };
      for (const { peer } of told) tell?.(peer);
      for (const member of asked) request(member);
      check();
    });
  }

  /**
   * Splits the members into those that get a request (enough identities, nearest first) and those
   * that get a one-way message.
   */
  #split(others: readonly Member[]): { asked: Member[]; told: Member[] } {
    const nearest = others.toSorted(
      (a, b) => (a.rttMs ?? Infinity) - (b.rttMs ?? Infinity) || (a.peer < b.peer ? -1 : 1),
    );
    const identities = new Set<IdentityId>([this.self.identity]);
    const asked: Member[] = [];
    const told: Member[] = [];
    for (const member of nearest) {
      const counts =
        member.status === 'alive' &&
        !identities.has(member.identity) &&
        identities.size <= ackStoresMin;
      if (counts) identities.add(member.identity);
      // Without a direct link, a one-way message may get lost.
      if (counts || member.rttMs === null || member.status === 'suspect') asked.push(member);
      else told.push(member);
    }
    return { asked, told };
  }
}
