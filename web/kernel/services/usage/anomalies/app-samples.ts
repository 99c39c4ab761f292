// Turns an app's cumulative counters into samples: what each keeper has added since the last poll.
// Pure.
import { peerBelongsTo, type IdentityId, type PeerId } from '../../../../lib/ids.ts';
import { addUsed, type ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import type { Finding } from '../../../../protocol/contracts/usage.ts';
import type { UsageLine } from '../../../../protocol/usage-schemas.ts';
import type { AnomalyDetector } from './anomaly-detector.ts';
import { FailureRate } from './failure-rate.ts';

export class AppSamples {
  #before: ReadonlyMap<IdentityId, ResourceUsage> | undefined;
  #calls = 0;
  #failures = 0;
  readonly #failureRate = new FailureRate();

  constructor(readonly detector: AnomalyDetector) {}

  /** The number of calls up to the latest sample. */
  get calls(): number {
    return this.#calls;
  }

  add(lines: readonly UsageLine[], at: number): void {
    const totals = new Map<IdentityId, ResourceUsage>();
    for (const { giver, used } of lines) totals.set(giver, addUsed(totals.get(giver) ?? {}, used));
    const before = this.#before ?? totals;
    for (const [by, total] of totals) {
      const used = addUsed(total, before.get(by) ?? {}, -1);
      const { calls = 0, cpuMs = 0 } = used;
      if (calls > 0)
        this.detector.add(
          { by, at, range: [this.#calls, this.#calls + calls], partial: false, tookMs: cpuMs },
          used,
        );
    }
    const allCalls = lines.reduce((sum, { used }) => sum + (used.calls ?? 0), 0);
    const allFailures = lines.reduce((sum, { failures = 0 }) => sum + failures, 0);
    // The first poll covers the app's whole past. A restart may set the counters back.
    if (allCalls > this.#calls)
      this.#failureRate.add([this.#calls, allCalls], Math.max(0, allFailures - this.#failures));
    [this.#before, this.#calls, this.#failures] = [totals, allCalls, allFailures];
  }

  /** A keeper's anomaly is over once another keeper serves the calls. */
  findings(primary: PeerId | undefined): Finding[] {
    const isActive = (donor: IdentityId | null) =>
      donor === null || (primary !== undefined && peerBelongsTo(primary, donor));
    return [
      ...this.#failureRate.findings(),
      ...this.detector
        .findings()
        .map((one) => ({ ...one, ongoing: one.ongoing && isActive(one.donor) })),
    ];
  }
}
