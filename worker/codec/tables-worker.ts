// The Worker that parses tables. That may take seconds, so it is separate from the codec Worker,
// which transfers wait for.
import { expose } from 'comlink';
import { summarizeTable } from '../../web/data/text/table/summary.ts';
import { packTable } from './pack-table-pages.ts';

const tables = { summarizeTable, packTable };

export type Tables = typeof tables;
expose(tables);
