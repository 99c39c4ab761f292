// How long a member waits for another before it suspects a failure. Raft elects a leader only if
// messages take much less than that, and an overloaded machine can stall a tab for seconds. So the
// timeout grows to twice the silences of members that prove to be alive, as in an eventually perfect
// failure detector (Chandra and Toueg, 1996). It shrinks again once they are prompt.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { MemberId } from './raft-types.ts';

export const electionTimeoutMsMin = 600;
const doublingsMax = 4;
/** A single outage must not delay the next failover much. */
const doublingsAtOnceMax = 2;
const halveAfterMs = 60_000;
const membersMax = 64;

export class ElectionTimeout {
  readonly #silentSince = new Map<MemberId, { readonly term: number; readonly at: number }>();
  /** The doublings that a silence last called for. */
  #needed = { doublings: 0, at: 0 };

  constructor(private readonly clock: Clock) {}

  get ms(): number {
    return electionTimeoutMsMin * 2 ** this.#doublings;
  }

  /** A message of `term` is due from `member`. */
  expect(member: MemberId, term: number): void {
    this.#silentSince.delete(member);
    evictOldest(this.#silentSince.set(member, { term, at: this.clock.now() }), membersMax);
  }

  /** Within one term, a leader and its followers are silent only if they are slow or cut off. */
  onMessage(from: MemberId, term: number): void {
    const now = this.clock.now();
    const since = this.#silentSince.get(from);
    const silenceMs = since?.term === term ? now - since.at : 0;
    const doublings = Math.min(
      Math.ceil(Math.log2((2 * silenceMs) / electionTimeoutMsMin)),
      this.#doublings + doublingsAtOnceMax,
      doublingsMax,
    );
    if (silenceMs > electionTimeoutMsMin && doublings >= this.#doublings)
      this.#needed = { doublings, at: now };
    this.expect(from, term);
  }

  get #doublings(): number {
    const { doublings, at } = this.#needed;
    return Math.max(0, doublings - Math.floor((this.clock.now() - at) / halveAfterMs));
  }
}
