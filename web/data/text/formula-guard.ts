// Keeps spreadsheets from evaluating text in a CSV as a formula, by a leading apostrophe.

/** Matches bare signs and signed numbers, which can neither call a function nor refer to a cell. */
const inert =
  /^(?:[-+/]+|=+|@|[-+](?:[$€£]?[\d.,][\d.,'’ \u00a0\u2009\u202f]*(?:e[-+]?\d+)?[%€]?|inf(?:inity)?))$/i;
/** Whether a spreadsheet may evaluate the text. Some trim a cell before they do. */
const isFormula = (text: string) => /^\s*[=+\-@]/.test(text) && !inert.test(text.trim());

export const guarded = (text: string): string => (isFormula(text) ? `'${text}` : text);

/** Whether `guarded` may have added this cell's apostrophe. */
export const isGuarded = (cell: string): boolean => cell[0] === "'" && isFormula(cell.slice(1));
