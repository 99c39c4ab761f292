// A Date has only milliseconds, and always a time of day. One that comes from Python carries its
// exact text too, for CSV.

/** Registered, because the SDK and the terminal are bundled separately. */
const exactText = Symbol.for('lull:exact-date');

const withText = (date: Date, text: string | undefined): Date =>
  Object.defineProperty(date, exactText, { value: text, configurable: true });

/** Null for an invalid date. */
export const dateText = (date: Date): string | null =>
  (Reflect.get(date, exactText) as string | undefined) ?? date.toJSON();

export const dateOnly = (date: Date): Date => withText(date, dateText(date)?.split('T')[0]);

/** A date for which `nanoseconds` were left over beyond its whole milliseconds. */
export function withNanoseconds(date: Date, nanoseconds: number): Date {
  if (nanoseconds === 0) return date;
  const digits = String(nanoseconds).padStart(6, '0').replace(/000$/, '');
  const text = dateText(date)?.replace(/(\.\d{3})\d*Z$/, `$1${digits}Z`);
  return withText(date, text);
}
