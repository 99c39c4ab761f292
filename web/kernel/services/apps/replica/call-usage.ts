// Sums the usage of an app's calls. The primary writes its measurements into the log, so every
// member computes the same lines and a failover loses none.
import type { IdentityId } from '../../../../lib/ids.ts';
import { addUsed, monthOf } from '../../../../protocol/usage/resource-usage.ts';
import type { AppLogCommand } from '../../../../protocol/app-schemas.ts';
import { usageLinesMax, type UsageLine } from '../../../../protocol/usage-schemas.ts';

/** Callers count as concurrent users if they call within this time. */
const activeWindowMs = 10_000;

const keyOf = ({ month, giver, taker }: Omit<UsageLine, 'used'>) => `${month} ${giver} ${taker}`;

/**
 * Identities are free, so once half of the lines are taken, new callers are attributed to the
 * `owner`.
 */
export function addCallUsage(
  before: readonly UsageLine[],
  commands: readonly (AppLogCommand | null)[],
  owner: IdentityId,
): UsageLine[] {
  const lines = new Map(before.map((line) => [keyOf(line), line]));
  for (const command of commands) {
    if (command?.kind !== 'calls' || command.metered === undefined) continue;
    const own = {
      month: monthOf(command.at),
      giver: command.metered.giver,
      taker: command.calls.identity,
    };
    const line =
      lines.has(keyOf(own)) || lines.size < usageLinesMax / 2 ? own : { ...own, taker: owner };
    const sum = lines.get(keyOf(line));
    const failures = (sum?.failures ?? 0) + (command.metered.failures ?? 0);
    lines.set(keyOf(line), {
      ...line,
      used: addUsed(sum?.used ?? {}, command.metered.used),
      ...(failures > 0 && { failures }),
    });
  }
  return [...lines.values()].slice(-usageLinesMax);
}

export class ActiveUsers {
  /** Oldest first. */
  readonly #calledAt = new Map<IdentityId, number>();

  /** Records a call, and returns the number of active users including this caller. */
  count(caller: IdentityId, now: number): number {
    this.#calledAt.delete(caller);
    this.#calledAt.set(caller, now);
    for (const [identity, at] of this.#calledAt) {
      if (now - at <= activeWindowMs) break;
      this.#calledAt.delete(identity);
    }
    return this.#calledAt.size;
  }
}
