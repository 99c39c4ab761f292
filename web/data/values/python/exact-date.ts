// A Date has only milliseconds, and always a time of day. One that comes from Python carries its
// exact text too, for JSON and CSV.

/** Registered, because the SDK and the terminal are bundled separately. */
const exactText = Symbol.for('lull:exact-date');

const withText = (date: Date, text: string | undefined): Date =>
  Object.defineProperty(date, exactText, { value: text, configurable: true });

/** Null for an invalid date. */
export const dateText = (date: Date): string | null =>
  (Reflect.get(date, exactText) as string | undefined) ?? date.toJSON();

export const dateOnly = (date: Date): Date => withText(date, dateText(date)?.split('T')[0]);

/** Adds less than a millisecond to a date's exact text. */
export function withNanoseconds(date: Date, nanoseconds: number): Date {
  if (nanoseconds === 0) return date;
  const text = dateText(date)?.replace(/(?<=\.\d{3})\d*(?=Z$)/, (digits) =>
    String(Number(digits.padEnd(6, '0')) + nanoseconds)
      .padStart(6, '0')
      .replace(/000$/, ''),
  );
  return withText(date, text);
}
