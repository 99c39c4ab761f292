// Formats durations for the kernel's messages.
const units: readonly (readonly [ms: number, name: string])[] = [
  [86_400_000, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1_000, 'second'],
];

/**
 * Uses the largest unit that fits at least once, to one decimal: 90 minutes are '1.5 hours'. Less
 * than a second is given in milliseconds.
 */
export function formatDurationLong(ms: number): string {
  const [unitMs, name] = units.find(([each]) => ms >= each) ?? [1, 'millisecond'];
  const count = Math.round((ms / unitMs) * 10) / 10;
  return `${count} ${name}${count === 1 ? '' : 's'}`;
}
