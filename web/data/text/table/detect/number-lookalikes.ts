// Recognises columns whose cells parse as numbers but are probably something else. `cells` are a
// column's non-missing cells.

const ascends = (cell: string) =>
  cell.split(',').every((part, i, parts) => i === 0 || Number(part) > Number(parts[i - 1]));

export const areAddresses = (cells: readonly string[]): boolean =>
  cells.every((cell) => /^[1-9]\d{0,2}(?:\.(?:1\d\d|2[0-4]\d|25[0-5])){3}$/.test(cell));

/**
 * Such as 100,200 and 300,400,500. Amounts of different magnitudes rarely all begin with three
 * digits.
 */
export const areLists = (cells: readonly string[]): boolean =>
  cells.every((cell) => /^[1-9]\d\d(?:,[1-9]\d\d)*$/.test(cell)) &&
  cells.some((cell) => cell.split(',').length > 2) &&
  (cells.every(ascends) || cells.some((cell) => cell.length !== cells[0]!.length));

/**
 * Such as 1,2 and 3,10. Measurements rarely all ascend, except for fractions below 1, halves and
 * prices.
 */
export const mayBePairs = (cells: readonly string[]): boolean =>
  cells.every((cell) => /^\d+(?:,[1-9]\d*)?$/.test(cell) && ascends(cell)) &&
  cells.some((cell) => /^[1-9],[^5]$/.test(cell));

/** Such as 2,2 among whole numbers. Few measurements are mostly whole, unless they go by halves. */
export function mayBeRareLists(cells: readonly string[]): boolean {
  const lists = cells.filter((cell) => cell.includes(','));
  return (
    cells.every((cell) => /^\d+(?:,[1-9]\d?)?$/.test(cell) && !provesSign(cell)) &&
    lists.length * 2 <= cells.length &&
    lists.some((cell) => !cell.endsWith(',5'))
  );
}

/** Such as 3,05, 0,25, -1,5 or 1.234,5, which are unlikely as a list or a version. */
export const provesSign = (cell: string): boolean =>
  /[.,]0\d$|^0[.,]\d\d|\..*,|,.*\.|([.,])\d{3}\1|^-.*[.,]\d\d?$|[.,]\d{5}|[.,]\d+e/i.test(cell);
