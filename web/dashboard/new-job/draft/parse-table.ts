// Parses the form's table: small ones synchronously, large ones and workbooks in a Worker, so that
// the page stays responsive.
import { useEffect } from 'react';
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { TableOptions } from '../../../data/text/table/options.ts';
import { isWorkbook } from '../../../data/text/table/size-limit.ts';
import {
  summarizeText,
  type TableSummary,
  type UnreadableTable,
} from '../../../data/text/table/summary.ts';
import { userMessageOf, useDeps } from '../../shell/deps.ts';

export interface TableDraft {
  readonly text: { readonly table: string };
  /** null if the table is pasted text. */
  readonly tableFile: { readonly name: string; readonly bytes: Uint8Array<ArrayBuffer> } | null;
  /** The user's choices for parsing the table. */
  readonly tableOptions: TableOptions;
}

interface ParsedTable {
  readonly source: Uint8Array | string;
  readonly options: TableOptions;
  readonly table: TableSummary | UnreadableTable;
}

/** About 15 ms of parsing. */
const smallBytesMax = 64 * 1024;
export const stillParsing: UnreadableTable = { message: 'The table is still being read …' };

/** Every render needs the table, so the last small and the last large result are cached. */
let small: ParsedTable | undefined;
const large = createStore<ParsedTable | undefined>(() => undefined);

const sourceOf = ({ tableFile, text }: TableDraft) => tableFile?.bytes ?? text.table;

/** Returns `stillParsing` until `useTable` has parsed a large table. */
export function parsedTableOf(draft: TableDraft): TableSummary | UnreadableTable {
  const [source, options] = [sourceOf(draft), draft.tableOptions];
  const cached = [small, large.getState()].find(
    (parsed) => parsed?.source === source && parsed.options === options,
  );
  if (cached !== undefined) return cached.table;
  if (source.length > smallBytesMax || isWorkbook(source)) return stillParsing;
  small = { source, options, table: summarizeText(source, options) };
  return small.table;
}

/** Re-renders when a large table has been parsed. */
export const useLastParsedTable = (): ParsedTable | undefined => useStore(large);

/**
 * The table to show. During a re-parse with other options the previous result stays, which
 * preserves the focus.
 */
export function useTable(draft: TableDraft): TableSummary | UnreadableTable {
  const { summarizeTable: summarizeInWorker } = useDeps();
  const last = useLastParsedTable();
  const [source, options, table] = [sourceOf(draft), draft.tableOptions, parsedTableOf(draft)];
  useEffect(() => {
    if (table !== stillParsing) return;
    let isActive = true;
    void summarizeInWorker(source, options)
      .catch((error: unknown) => ({ message: userMessageOf(error) }))
      .then((read) => isActive && large.setState({ source, options, table: read }, true));
    return () => {
      isActive = false;
    };
  }, [summarizeInWorker, source, options, table]);
  return table === stillParsing && last?.source === source ? last.table : table;
}
