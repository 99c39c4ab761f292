// Parses user-supplied JSON without losing precision: an integer too large for a JavaScript number
// becomes a bigint.

/**
 * Matches integers of 16 digits or more, and the quotes and escapes that tell whether one is inside a
 * string. A pattern for whole strings would overflow the stack on one of several megabytes.
 */
const tokens = /"|\\.|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;
/** Prefixes a string that is to become a bigint. It will not occur by accident. */
const mark = 'lull: a big integer, ';

const fitsNumber = (digits: string) =>
  Number.isFinite(Number(digits)) && BigInt(digits) === BigInt(Number(digits));

/** @throws SyntaxError when `text` is not JSON */
export function parseJson(text: string): unknown {
  const rounded: unknown = JSON.parse(text);
  if (!/\d{16}/.test(text)) return rounded;
  let isInString = false;
  const marked = text.replaceAll(tokens, (token) => {
    if (token === '"') isInString = !isInString;
    return token === '"' || isInString || fitsNumber(token) ? token : `"${mark}${token}"`;
  });
  if (marked === text) return rounded;
  return JSON.parse(marked, (_key, value: unknown) =>
    typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value,
  );
}
