// Parses user-supplied JSON without losing precision: an integer too large for a JavaScript number
// becomes a bigint.

/**
 * Matches integers of 16 digits or more. It also matches strings, so that digits inside them are
 * skipped.
 */
const longIntegers = /"(?:[^"\\]|\\.)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;
/** Prefixes a string that is to become a bigint. It will not occur by accident. */
const mark = 'lull: a big integer, ';

const fitsNumber = (digits: string) =>
  Number.isFinite(Number(digits)) && BigInt(digits) === BigInt(Number(digits));

/** @throws SyntaxError when `text` is not JSON */
export function parseJson(text: string): unknown {
  const rounded: unknown = JSON.parse(text);
  if (!/\d{16}/.test(text)) return rounded;
  const marked = text.replaceAll(longIntegers, (found) =>
    found.startsWith('"') || fitsNumber(found) ? found : `"${mark}${found}"`,
  );
  if (marked === text) return rounded;
  return JSON.parse(marked, (_key, value: unknown) =>
    typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value,
  );
}
