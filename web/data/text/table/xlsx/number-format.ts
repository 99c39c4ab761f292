// Turns a workbook's numbers into text. Only its format tells a date from any other number.

export type NumberFormatter = (value: number) => string;

const dayMs = 86_400_000;
/** Quoted and escaped text, padding, colours, locales, conditions, and the default format. */
const decorations = /"[^"]*"|[\\_*].|\[(?!(?:h+|m+|s+)\])[^\]]*\]|general|standard/gi;

/** Built-in formats vary by locale, so this is only one of the same kind (ECMA-376, 18.8.30). */
export function builtInFormat(id: number): string {
  const within = (first: number, last: number) => id >= first && id <= last;
  if (id === 46 || id === 79) return '[h]:mm:ss';
  if (within(18, 22) || within(32, 35) || within(45, 47) || within(75, 80)) return 'h:mm:ss';
  return within(14, 17) || within(27, 36) || within(50, 58) || within(71, 81) ? 'yyyy-mm-dd' : '';
}

/** At full precision. In plain digits, a very large number would be taken for an id. */
export const plainNumber: NumberFormatter = (value) =>
  Math.abs(value) >= 1e15 ? value.toExponential() : String(value);

export function numberFormatter(format: string, is1904: boolean): NumberFormatter {
  // Postal codes and ids are often numbers that only their format pads with zeros.
  if (/^0(?:(?:\\?-)?0)+$/.test(format))
    return (value) =>
      Number.isSafeInteger(value) && value >= 0 ? zeroPadded(value, format) : plainNumber(value);
  // Letters beside a digit placeholder are a unit, as in "0.00 USD".
  const code = format
    .replaceAll(decorations, '')
    .split(';')
    .find(
      (section) => /[ymdhs]/i.test(section) && !/[0#?]/.test(section.replace(/s\]?[.,]0+/i, '')),
    );
  return code === undefined ? plainNumber : (value) => dateText(value, code, is1904);
}

/** Fills a format such as 00000 or 000-000 from the right. */
function zeroPadded(value: number, format: string): string {
  const digits = String(value).split('');
  const filled = format
    .replaceAll('\\', '')
    .split('')
    .toReversed()
    .map((char) => (char === '0' ? (digits.pop() ?? '0') : char));
  return [...digits, ...filled.toReversed()].join('');
}

const iso = (ms: number) => new Date(ms).toISOString().replace(/(?:\.000)?Z$/, '');

/** ISO 8601 without a time zone, as workbooks have none. Times and durations are hh:mm:ss. */
function dateText(days: number, code: string, is1904: boolean): string {
  const elapsed = Math.round(days * dayMs);
  // Excel counts a 29 February 1900. Programs that write negative dates do not.
  const epoch = is1904
    ? Date.UTC(1904, 0, 1)
    : Date.UTC(1899, 11, days >= 0 && days < 60 ? 31 : 30);
  const year = new Date(epoch + elapsed).getUTCFullYear();
  // Such as 20240305, typed into a column of dates.
  if (!(year >= 0 && year <= 9999)) return plainNumber(days);
  const hasTime = /[hs]/i.test(code);
  if (code.includes('[') || (hasTime && elapsed >= 0 && elapsed < dayMs)) {
    const hours = String(Math.floor(Math.abs(elapsed) / 3_600_000)).padStart(2, '0');
    return `${elapsed < 0 ? '-' : ''}${hours}${iso(Math.abs(elapsed) % dayMs).slice('1970-01-01T00'.length)}`;
  }
  const text = iso(epoch + elapsed);
  return hasTime ? text : text.replace('T00:00:00', '');
}
