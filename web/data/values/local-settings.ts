// The time zone and locale of this machine, which are the defaults of the jobs that it submits.
import type { LocalSettings } from '../../protocol/jobs/local-settings-types.ts';

/** Whether it is an offset such as '+05:30', or an IANA name that this machine knows. */
export function isTimeZone(name: string): boolean {
  if (name === 'UTC' || /^[+-](?:[01]\d|2[0-3]):[0-5]\d$/.test(name)) return true;
  try {
    return Boolean(new Intl.DateTimeFormat('en', { timeZone: name }));
  } catch {
    return false;
  }
}

export function isLocale(tag: string): boolean {
  try {
    return Intl.DateTimeFormat.supportedLocalesOf(tag).length > 0;
  } catch {
    return false;
  }
}

/** Completes the options of a job or an app with this machine's settings. */
export function localSettings(
  chosen: { readonly [Name in keyof LocalSettings]?: string | undefined } = {},
): LocalSettings {
  // A script may set `process.env.TZ` between two jobs, so nothing is cached.
  const { timeZone, locale } = Intl.DateTimeFormat().resolvedOptions();
  return {
    // For a zone without a name, such as TZ=JST-9, the engine itself uses a fixed offset.
    timeZone: chosen.timeZone ?? (timeZone && isTimeZone(timeZone) ? timeZone : currentOffset()),
    locale: chosen.locale ?? (isLocale(locale) ? locale : 'en-US'),
  };
}

function currentOffset(): string {
  const minutesAhead = -new Date().getTimezoneOffset();
  if (minutesAhead === 0) return 'UTC';
  const hoursAndMinutes = new Date(Math.abs(minutesAhead) * 60_000).toISOString().slice(11, 16);
  return `${minutesAhead > 0 ? '+' : '-'}${hoursAndMinutes}`;
}
