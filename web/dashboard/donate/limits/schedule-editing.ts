// Helpers for editing the donation schedule: one span of hours on chosen days.
import type { Hours } from '../../../protocol/contracts/resources.ts';

/** Monday first; `day` is the schedule's number for it. */
export const weekdays = [
  { day: 1, short: 'Mo', name: 'Monday' },
  { day: 2, short: 'Tu', name: 'Tuesday' },
  { day: 3, short: 'We', name: 'Wednesday' },
  { day: 4, short: 'Th', name: 'Thursday' },
  { day: 5, short: 'Fr', name: 'Friday' },
  { day: 6, short: 'Sa', name: 'Saturday' },
  { day: 0, short: 'Su', name: 'Sunday' },
] as const;

/** The initial schedule: every night. */
export const defaultHours: Hours = { days: [0, 1, 2, 3, 4, 5, 6], from: 22 * 60, until: 7 * 60 };

export const formatTimeOfDay = (minute: number): string =>
  `${String(Math.floor((minute % 1440) / 60)).padStart(2, '0')}:${String(minute % 60).padStart(2, '0')}`;

/** Minutes since midnight; undefined for an empty field. */
export function parseTimeOfDay(time: string): number | undefined {
  const parts = /^(\d{2}):(\d{2})/.exec(time);
  return parts === null ? undefined : Number(parts[1]) * 60 + Number(parts[2]);
}

/** Switches one day on or off; undefined if no day would be left. */
export function withDay(hours: Hours, day: number, on: boolean): Hours | undefined {
  const chosen = on
    ? [...new Set([...hours.days, day])].toSorted((a, b) => a - b)
    : hours.days.filter((each) => each !== day);
  return chosen.length === 0 ? undefined : { ...hours, days: chosen };
}
