// Chooses one sheet of an .xlsx workbook and opens it as a grid.
import { excerpt } from './note-format.ts';
import { TableError, type OpenedTable } from './parse-grid.ts';
import type { TableQuestion } from './table-question.ts';
import { hasData, readSheet } from './xlsx/read-sheet.ts';
import { readWorkbook, type SheetEntry, type Workbook } from './xlsx/read-workbook.ts';

/** @throws TableError */
export function openWorkbook(bytes: Uint8Array, name: string | undefined): OpenedTable {
  try {
    const workbook = readWorkbook(bytes);
    const sheet = chooseSheet(workbook, name);
    if (sheet.path === undefined)
      throw new TableError(
        `The sheet ${excerpt(sheet.name)} holds a chart or macros, not a table. ${sheetList(workbook)}`,
      );
    const { grid, notes } = readSheet(workbook, sheet.path);
    return {
      grid,
      notes,
      format: { encoding: 'utf-8', separator: ',', sheet: sheet.name },
      questions: [whichSheet(offeredSheets(workbook))],
    };
  } catch (error) {
    if (error instanceof TableError) throw error;
    const cause = error instanceof Error ? error.message : String(error);
    throw new TableError(
      `The workbook cannot be read: it is damaged or incomplete (${cause.slice(0, 200)}). Save it again, or save the sheet as CSV.`,
    );
  }
}

function chooseSheet(workbook: Workbook, name: string | undefined): SheetEntry {
  const candidates =
    name === undefined
      ? offeredSheets(workbook)
      : workbook.sheets.filter((sheet) => sheet.name === name);
  const question = whichSheet(candidates);
  if (question !== undefined) throw new TableError(question.message, question);
  if (candidates[0] !== undefined) return candidates[0];
  throw new TableError(
    `The workbook has no ${name === undefined ? 'visible sheet with data' : `sheet named ${excerpt(name)}`}. ${sheetList(workbook)}`,
  );
}

function offeredSheets(workbook: Workbook): SheetEntry[] {
  return workbook.sheets.filter(({ hidden, path }) => {
    try {
      return !hidden && path !== undefined && hasData(workbook, path);
    } catch {
      // An unreadable sheet must not block the others. Choosing it reports the error.
      return true;
    }
  });
}

function whichSheet(sheets: readonly SheetEntry[]): TableQuestion | undefined {
  if (sheets.length < 2) return undefined;
  return {
    option: 'sheet',
    message: 'The workbook has several sheets. Which one is the table?',
    choices: sheets.map(({ name }) => ({ value: name, words: name })),
  };
}

const sheetList = ({ sheets }: Workbook): string =>
  `Its sheets are ${sheets.map(({ name, hidden }) => `${excerpt(name)}${hidden ? ' (hidden)' : ''}`).join(', ')}.`;
