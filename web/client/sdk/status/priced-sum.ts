// Adds up the lines of statements, each at the rates of its time. Pure.
import {
  addUsed,
  resources,
  type Resource,
  type ResourceUsage,
} from '../../../protocol/usage/resource-usage.ts';
import type { Statement } from '../../../protocol/contracts/usage.ts';
import type { RateHistory, Rates } from '../../../protocol/operator/price-schema.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';
import type { Amounts } from '../../api/usage-types.ts';

const hourMs = 3_600_000;

/**
 * Returns the rates at the job's submission, or for the work of a later month, at that month's
 * start.
 */
export function ratesOf(
  history: RateHistory,
  { createdAt = 0 }: Statement,
  { month }: UsageLine,
): Rates | null {
  const at = Math.max(createdAt, Date.parse(month) || 0);
  return history.findLast(({ since }) => since <= at)?.rates ?? null;
}

/** Sums amounts first and prices them last, so that the order of the lines does not matter. */
export class PricedSum {
  readonly #byRates = new Map<Rates | null, ResourceUsage>();

  constructor(private readonly initial: ResourceUsage) {}

  add(used: ResourceUsage, rates: Rates | null): void {
    this.#byRates.set(rates, addUsed(this.#byRates.get(rates) ?? {}, used));
  }

  uses(rates: Rates): boolean {
    return this.#byRates.has(rates);
  }

  amounts(unit: string | undefined): Amounts {
    let all = this.initial;
    const costs = new Map<string, number>();
    for (const [rates, used] of this.#byRates) {
      all = addUsed(all, used);
      if (rates !== null)
        costs.set(rates.unit, rounded((costs.get(rates.unit) ?? 0) + rounded(costOf(used, rates))));
    }
    const amounts = Object.fromEntries(
      resources.map((resource) => [resource, all[resource] ?? null]),
    ) as Record<Resource, number | null>;
    const others = [...costs].filter(([other]) => other !== unit);
    return {
      ...amounts,
      cost: unit === undefined ? null : (costs.get(unit) ?? 0),
      ...(others.length > 0 && { otherCosts: Object.fromEntries(others) }),
    };
  }
}

const rounded = (cost: number): number => Number(cost.toFixed(9));

function costOf(used: ResourceUsage, rates: Rates): number {
  const {
    calls = 0,
    cpuMs = 0,
    memoryMiBMs = 0,
    inputBytes = 0,
    outputBytes = 0,
    readBytes = 0,
    writtenBytes = 0,
  } = used;
  return (
    (rates.cpuHour * cpuMs) / hourMs +
    (rates.memoryGiBHour * memoryMiBMs) / 1_024 / hourMs +
    (rates.transferGiB * (inputBytes + outputBytes)) / 2 ** 30 +
    (rates.fileGiB * (readBytes + writtenBytes)) / 2 ** 30 +
    (rates.thousandCalls * calls) / 1_000
  );
}
