// Tells whether a donor's limits on traffic leave room for users' requests. The meter of
// `resources` reads the links only now and then, so this adds what those requests have moved since.
import type { ResourceState } from './protocol/contracts/resources.ts';

type TrafficState = Pick<ResourceState, 'consent' | 'limits' | 'signals' | 'today'>;

const MiB = 1024 * 1024;

export class TrafficAllowance {
  #state: TrafficState | undefined;
  readonly #sinceReading = { uploadMiB: 0, downloadMiB: 0 };

  update(state: TrafficState): void {
    for (const direction of ['uploadMiB', 'downloadMiB'] as const)
      if (state.today[direction] !== this.#state?.today[direction])
        this.#sinceReading[direction] = 0;
    this.#state = state;
  }

  charge(uploadBytes: number, downloadBytes: number): void {
    this.#sinceReading.uploadMiB += uploadBytes / MiB;
    this.#sinceReading.downloadMiB += downloadBytes / MiB;
  }

  /**
   * Returns why there is no room, or undefined if there is. Somebody who never donated has set no
   * limits.
   */
  refusal(): string | undefined {
    if (this.#state === undefined || this.#state.consent === null) return undefined;
    const { limits, signals, today } = this.#state;
    if (signals.metered === true && !limits.onMetered)
      return 'The peer is on a metered connection.';
    if (today.uploadMiB + this.#sinceReading.uploadMiB >= limits.uploadMiBPerDay)
      return 'The peer has reached its upload limit for today.';
    if (today.downloadMiB + this.#sinceReading.downloadMiB >= limits.downloadMiBPerDay)
      return 'The peer has reached its download limit for today.';
    return undefined;
  }
}
