// Parses the form's table: small ones synchronously, large ones and workbooks in a Worker, so that the page stays responsive.
import { useEffect } from 'react';
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { TableOptions } from '../../text/table-options.ts';
import { isWorkbook } from '../../text/table-source.ts';
import { summarizeText, type TableSummary, type Unreadable } from '../../text/table-summary.ts';
import { sentenceOf, useDeps } from '../shell/deps.ts';
import type { InputDraft } from './input-draft.ts';

interface Reading {
  readonly source: Uint8Array | string;
  readonly options: TableOptions;
  readonly table: TableSummary | Unreadable;
}

/** About 15 ms of parsing. */
const smallBytesMax = 64 * 1024;
export const stillReading: Unreadable = { sentence: 'The table is still being read …' };

/** Every render needs the table, so the last small and the last large result are cached. */
let small: Reading | undefined;
const large = createStore<Reading | undefined>(() => undefined);

const sourceOf = ({ tableFile, text }: InputDraft) => tableFile?.bytes ?? text.table;

/** Returns `stillParsing` until `useTable` has parsed a large table. */
export function tableOf(draft: InputDraft): TableSummary | Unreadable {
  const [source, options] = [sourceOf(draft), draft.tableOptions];
  const known = [small, large.getState()].find((reading) => reading?.source === source && reading.options === options);
  if (known !== undefined) return known.table;
  if (source.length > smallBytesMax || isWorkbook(source)) return stillReading;
  small = { source, options, table: summarizeText(source, options) };
  return small.table;
}

/** Re-renders when a large table has been parsed. */
export const useLastReading = (): Reading | undefined => useStore(large);

/** The table to show. During a re-parse with other options the previous result stays, which preserves the focus. */
export function useTable(draft: InputDraft): TableSummary | Unreadable {
  const { summarizeTable: summarizeInWorker } = useDeps();
  const last = useLastReading();
  const [source, options, table] = [sourceOf(draft), draft.tableOptions, tableOf(draft)];
  useEffect(() => {
    if (table !== stillReading) return;
    let isWanted = true;
    void summarizeInWorker(source, options)
      .catch((error: unknown) => ({ sentence: sentenceOf(error) }))
      .then((read) => isWanted && large.setState({ source, options, table: read }, true));
    return () => {
      isWanted = false;
    };
  }, [summarizeInWorker, source, options, table]);
  return table === stillReading && last?.source === source ? last.table : table;
}
