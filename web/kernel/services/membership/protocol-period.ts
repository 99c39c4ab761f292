// SWIM's protocol period, which is also the time for an ack. It grows with the round trips, because
// each late ack causes indirect pings, which would overload a slow line or machine further.
import { probeEveryMs, suspectAfterMs } from '../../../protocol/limits.ts';

/** A period lasts three round trips, which is the least that the SWIM paper allows. */
const roundTripsPerPeriod = 3;
const samplesMax = 7;

export class ProtocolPeriod {
  /** The round-trip times of the latest acks, from any member and by any route. */
  readonly #roundTrips: number[] = Array<number>(samplesMax).fill(0);
  #ms = probeEveryMs;

  get ms(): number {
    return this.#ms;
  }

  onAck(rttMs: number): void {
    this.#roundTrips.shift();
    this.#roundTrips.push(rttMs);
    // The median is used, so that one slow member does not delay the detection of others.
    const median = this.#roundTrips.toSorted((a, b) => a - b)[samplesMax >> 1]!;
    const ms = Math.round(roundTripsPerPeriod * median);
    this.#ms = Math.min(suspectAfterMs, Math.max(probeEveryMs, ms));
  }
}
