// The hours of the week in which work may run. Pure; times are in the machine's own time zone.
import type { Hours } from '../../../protocol/contracts/resources.ts';

const dayMs = 86_400_000;
const minuteMs = 60_000;
const weekMs = 7 * dayMs;
/** 1 January 1970 was a Thursday. */
const firstDay = 4;

export interface ScheduleStatus {
  readonly open: boolean;
  /** How long until it opens or closes; null if it never does. */
  readonly changesInMs: number | null;
}

/** @param localMs ms since the start of 1970, by the machine's own clock and time zone */
export function scheduleStatusAt(schedule: readonly Hours[], localMs: number): ScheduleStatus {
  if (schedule.length === 0) return { open: true, changesInMs: null };
  const at = (localMs + firstDay * dayMs) % weekMs;
  const spans = schedule.flatMap(({ days, from, until }) =>
    days.map((day) => ({
      from: day * dayMs + from * minuteMs,
      lengthMs: (until > from ? until - from : until - from + 1_440) * minuteMs,
    })),
  );
  const openAt = (ms: number) =>
    spans.some((span) => (ms - span.from + weekMs) % weekMs < span.lengthMs);
  const open = openAt(at);
  // It can only change where a span begins or ends.
  const edges = spans
    .flatMap((span) => [span.from, (span.from + span.lengthMs) % weekMs])
    .map((edge) => (edge - at + weekMs) % weekMs || weekMs)
    .toSorted((a, b) => a - b);
  return { open, changesInMs: edges.find((inMs) => openAt((at + inMs) % weekMs) !== open) ?? null };
}
