// The rules of any time zone, from the database behind Intl. A browser has no way to change the
// zone that its own Date uses.

/** How far a zone's clocks are ahead of UTC at an instant. Both are in milliseconds. */
export type ZoneOffsets = (epochMs: number) => number;

/**
 * `timeZone` is an IANA name or an offset such as '+05:30'. The returned function throws a
 * RangeError if this browser does not know it. Self-contained, like `pinLocaleAndTimeZone`.
 */
export function zoneOffsets(timeZone: string): ZoneOffsets {
  const [dayMs, timeMsMax, cachedDaysMax] = [86_400_000, 8.64e15, 100_000];
  const offsetIn = (text: string) => {
    const [, sign = '+', hours = 0, minutes = 0, seconds = 0] =
      /([+-])(\d\d):(\d\d)(?::(\d\d))?$/.exec(text) ?? [];
    return (sign === '+' ? 1_000 : -1_000) * (3_600 * +hours + 60 * +minutes + +seconds);
  };
  if (/^(?:UTC$|[+-])/.test(timeZone)) {
    const fixed = offsetIn(timeZone);
    return () => fixed;
  }

  let format: Intl.DateTimeFormat | undefined;
  const lookUp = (epochMs: number) => {
    try {
      format ??= new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    } catch {
      throw new RangeError(
        `The donor does not know the time zone ${timeZone}. Choose another with the option timeZone.`,
      );
    }
    return offsetIn(format.format(Math.max(-timeMsMax, Math.min(epochMs, timeMsMax))));
  };
  // Intl takes microseconds. No zone changes twice in a day, so most days need only their two ends.
  const byDay = new Map<number, number>();
  const atStartOf = (day: number) => {
    let offset = byDay.get(day);
    if (offset !== undefined) return offset;
    if (byDay.size >= cachedDaysMax) byDay.clear();
    byDay.set(day, (offset = lookUp(day * dayMs)));
    return offset;
  };
  return (epochMs) => {
    if (Number.isNaN(epochMs)) return Number.NaN;
    const day = Math.floor(epochMs / dayMs);
    const offset = atStartOf(day);
    return offset === atStartOf(day + 1) ? offset : lookUp(epochMs);
  };
}
