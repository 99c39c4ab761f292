// Decides whom to dial next. A new member dials eagerly until it has `linksMin` links. The rest of
// the mesh is filled one link at a time, and in each pair the lower peer id dials, so that the two
// do not dial each other.
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { PeerId } from '../../../lib/ids.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import { groupPeersMax, linkFillEveryMs, linksMin } from '../../../protocol/limits.ts';

export const memberLinksMax = groupPeersMax + 8;
/**
 * A tab that joined after this one gets this long to dial by itself; opening a link takes a third
 * of a second each way.
 */
export const joinerDialsFirstMs = 2_500;
/**
 * If the peer with the lower id has not managed to dial in this time, the other one tries too: one
 * of the two directions may be blocked.
 */
export const otherSideAfterMs = 10 * linkFillEveryMs;
/** After the n-th failure, the backoff is min(first x 2^n, max). */
export const redialFirstMs = 2_000;
export const redialMaxMs = 30_000;
/**
 * A peer known only from gossip is dropped after this many failures. One that the directory lists
 * is not.
 */
export const unlistedFailuresMax = 4;
const candidatesMax = 4 * groupPeersMax;

interface Candidate {
  readonly since: number;
  /** The peer joined before this tab, so this tab has to dial. */
  eager: boolean;
  /** The directory lists the peer as online. */
  listed: boolean;
  /** The peer joined after this tab. */
  joinedLater: boolean;
  failures: number;
  retryAt: number;
  dialling: boolean;
}

export class DialPlanner {
  readonly #candidates = new Map<PeerId, Candidate>();
  #linked: ReadonlySet<PeerId> = new Set();
  #filledAt = -Infinity;

  constructor(private readonly self: PeerId) {}

  /**
   * Takes the members listed in the directory's welcome. Candidates that are neither listed nor
   * linked are dropped.
   */
  onWelcome(peers: readonly PeerId[], now: number): void {
    const listed = new Set(peers);
    for (const [peer, candidate] of this.#candidates) {
      if (!listed.has(peer) && !candidate.dialling && !this.#linked.has(peer))
        this.#candidates.delete(peer);
    }
    for (const peer of listed) {
      const candidate = this.#addCandidate(peer, now);
      if (candidate === undefined) continue;
      candidate.eager = candidate.listed = true;
      // The cause of earlier failures may be gone.
      candidate.retryAt = Math.min(candidate.retryAt, now);
    }
  }

  /** The directory reports a new member, which will dial by itself. */
  onJoined(peer: PeerId, now: number): void {
    const candidate = this.#addCandidate(peer, now);
    if (candidate !== undefined) candidate.listed = candidate.joinedLater = true;
  }

  /** The peer is known from gossip. */
  onGossip(peer: PeerId, now: number): void {
    this.#addCandidate(peer, now);
  }

  #addCandidate(peer: PeerId, now: number): Candidate | undefined {
    if (peer === this.self) return undefined;
    const existing = this.#candidates.get(peer);
    if (existing !== undefined || this.#candidates.size >= candidatesMax) return existing;
    const candidate: Candidate = {
      since: now,
      eager: false,
      listed: false,
      joinedLater: false,
      failures: 0,
      retryAt: now,
      dialling: false,
    };
    this.#candidates.set(peer, candidate);
    return candidate;
  }

  remove(peer: PeerId): void {
    this.#candidates.delete(peer);
  }

  setLinks(open: ReadonlySet<PeerId>): void {
    this.#linked = open;
    for (const peer of open) {
      const candidate = this.#candidates.get(peer);
      if (candidate !== undefined) candidate.failures = 0;
    }
  }

  onDialFailed(peer: PeerId, now: number): void {
    const candidate = this.#candidates.get(peer);
    if (candidate === undefined) return;
    candidate.dialling = false;
    candidate.retryAt = now + backoffMs(++candidate.failures, redialFirstMs, redialMaxMs);
    if (!candidate.listed && candidate.failures >= unlistedFailuresMax)
      this.#candidates.delete(peer);
  }

  onDialled(peer: PeerId): void {
    const candidate = this.#candidates.get(peer);
    if (candidate !== undefined) candidate.dialling = false;
  }

  /** Peers that the directory lists and that could not be dialled. */
  unreachable(): PeerId[] {
    return [...this.#candidates]
      .filter(([peer, entry]) => entry.listed && entry.failures > 0 && !this.#linked.has(peer))
      .map(([peer]) => peer);
  }

  /** Peers to dial now; they count as being dialled until `onDialled` or `onDialFailed`. */
  next(now: number): PeerId[] {
    const dialling = [...this.#candidates.values()].filter(
      (candidate) => candidate.dialling,
    ).length;
    let capacity = memberLinksMax - this.#linked.size - dialling;
    const open = [...this.#candidates].filter(
      ([peer, entry]) => !this.#linked.has(peer) && !entry.dialling && entry.retryAt <= now,
    );
    const chosen: PeerId[] = [];
    const dial = (peer: PeerId) => {
      if (capacity-- <= 0) return;
      this.#candidates.get(peer)!.dialling = true;
      chosen.push(peer);
    };
    const waited = (entry: Candidate, ms: number) =>
      now - entry.since >= (entry.joinedLater ? Math.max(ms, joinerDialsFirstMs) : ms);
    const lacking = linksMin - this.#linked.size - dialling;
    if (lacking > 0) {
      const eager = open
        .filter(([, entry]) => entry.eager || waited(entry, 2 * linkFillEveryMs))
        .map(([peer]) => peer);
      for (const peer of rankByRendezvous(this.self, eager).slice(0, lacking)) dial(peer);
    }
    if (chosen.length === 0 && dialling === 0 && now - this.#filledAt >= linkFillEveryMs) {
      const lazy = open
        .filter(([peer, entry]) =>
          waited(entry, this.self < peer ? linkFillEveryMs : otherSideAfterMs),
        )
        .map(([peer]) => peer);
      const [peer] = rankByRendezvous(this.self, lazy);
      if (peer !== undefined) {
        this.#filledAt = now;
        dial(peer);
      }
    }
    return chosen;
  }
}
