/** Rows as lines, in columns. The first `textColumns` are aligned left, and the others, which hold amounts, right. */
export function aligned(rows: readonly (readonly string[])[], textColumns = 1): string {
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
  const lines = rows.map((row) => row.map((cell, i) => (i < textColumns ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!))).join('  '));
  // Names come from other people, and a terminal obeys control characters.
  return lines.map((line) => line.replaceAll(/\p{Cc}/gu, '?')).join('\n');
}
