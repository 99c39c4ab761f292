// Turns an app's cumulative counters into samples: what each keeper has added since the last poll.
// Pure.
import type { IdentityId } from '../../../lib/ids.ts';
import { addUsed, type ResourceUsage } from '../../../lib/usage/resource-usage.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';
import type { AnomalyDetector } from './anomaly-detector.ts';

export class AppSamples {
  #before: ReadonlyMap<IdentityId, ResourceUsage> | undefined;
  #calls = 0;

  constructor(readonly detector: AnomalyDetector) {}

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
    this.#before = totals;
    this.#calls = lines.reduce((sum, { used }) => sum + (used.calls ?? 0), 0);
  }
}
