// Amounts of resources, and how they add up. A resource that is absent was not measured, which is
// not the same as 0.

export const resources = [
  'calls',
  'cpuMs',
  'memoryMiBMs',
  'memoryPeakBytes',
  'inputBytes',
  'outputBytes',
  'readBytes',
  'writtenBytes',
  'filesOpened',
  'systemCalls',
  'processes',
  'users',
  /** Calls of which only the time is known. */
  'unmetered',
] as const;
export type Resource = (typeof resources)[number];
export type ResourceUsage = { [R in Resource]?: number | undefined };

const isPeak = (resource: Resource): boolean =>
  resource === 'memoryPeakBytes' || resource === 'users';

/**
 * Combines two usages: the maximum of peaks, and the sum of everything else. `more` is weighted by
 * `share`.
 */
export function addUsed(used: ResourceUsage, more: ResourceUsage, share = 1): ResourceUsage {
  const sum = { ...used };
  for (const resource of resources) {
    const [before = 0, amount] = [used[resource], more[resource]];
    if (amount !== undefined)
      sum[resource] = isPeak(resource) ? Math.max(before, amount) : before + share * amount;
  }
  return sum;
}

/** Integers add up to the same sum in any order. */
export const roundUsed = (used: ResourceUsage): ResourceUsage =>
  Object.fromEntries(
    resources.flatMap((resource) =>
      used[resource] === undefined ? [] : [[resource, Math.round(used[resource])]],
    ),
  );

const dayMs = 86_400_000;
let calendar: Intl.DateTimeFormat | undefined;
/** Formatting is slow, and an app's log has thousands of entries of the same day. */
let latest = { day: NaN, month: '' };

/** The month of a time since 1970, in UTC: '2026-03'. */
export function monthOf(ms: number): string {
  const day = Math.floor(ms / dayMs);
  if (day === latest.day) return latest.month;
  calendar ??= new Intl.DateTimeFormat('en', {
    timeZone: 'UTC',
    year: 'numeric',
    month: '2-digit',
  });
  const { year, month } = Object.fromEntries(
    calendar.formatToParts(ms).map(({ type, value }) => [type, value]),
  );
  latest = { day, month: `${year}-${month}` };
  return latest.month;
}
