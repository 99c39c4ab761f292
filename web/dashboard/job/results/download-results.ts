// Downloads a job's results or logs as a file.
import type { Job, Result } from '../../../client/api/types.ts';
import { estimateBytes } from '../../../kernel/lib/encoding/estimate-bytes.ts';
import { pairedRows } from '../../../data/text/csv/paired-rows.ts';
import type { TableLayout, TableRow } from '../../../data/text/csv/result-columns.ts';
import { workbookType } from '../../../data/text/table/workbook-type.ts';
import { resultsCsv } from '../../../data/text/csv/results-csv.ts';
import {
  fileNameOf,
  jsonChunks,
  ndjsonChunks,
  typeRecordOf,
} from '../../downloads/serialize-results.ts';
import { checksFile, logsFile, logText, zippedFiles } from '../../downloads/zip-entries.ts';
import { describeCsvLosses } from './csv-losses.ts';
import { layoutOf } from './table-layout.ts';
import { save } from '../../downloads/save-blob.ts';
import { plural } from '../../../data/text/format.ts';
import { finishedResults } from '../../../client/api/finished-results.ts';
import type { Runtime } from '../../../client/api/runtimes.ts';
import { TransferMeter } from '../../../kernel/lib/jobs/transfer-meter.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';

/** Whether a download would now lack some of the job's items. */
export const isPartial = ({ open, progress }: Pick<Job, 'open' | 'progress'>): boolean =>
  open || progress.committed + progress.failed < progress.items;

export type DownloadKind = 'json' | 'csv' | 'xlsx' | 'ndjson' | 'zip';

const progressEveryBytes = 1024 * 1024;

/** Saves the log lines of all finished items, each after its item's index and a tab. */
export async function downloadLogs(job: Job): Promise<void> {
  const chunks: string[] = [];
  for await (const result of finishedResults(job)) chunks.push(logText(result));
  save(new Blob(chunks, { type: 'text/plain' }), fileNameOf(job.name, 'log'));
}

/**
 * Saves the finished results. With `reduce` (for the user's own jobs), the JSON includes the value
 * of the reduce step, which runs in this tab. `columns` are those of the input table.
 * Resolves with a note on what the file does not keep, or ''.
 */
export async function downloadResults(
  job: Job,
  kind: DownloadKind,
  reduce: boolean,
  columns?: readonly string[],
  onProgress?: (text: string) => void,
  runtime?: Runtime,
): Promise<string> {
  const { committed, failed } = job.progress;
  const results: Result[] = [];
  const meter = new TransferMeter(performance);
  meter.resume();
  let [size, reported] = [0, 0];
  for await (const result of finishedResults(job)) {
    results.push(result);
    size += estimateBytes(result);
    if (size - reported < progressEveryBytes) continue;
    reported = size;
    const total = size * Math.max(1, (committed + failed) / results.length);
    onProgress?.(describeActivity({ kind: 'downloading', ...meter.read(size, total) }));
  }
  const note = await saveResults(
    job,
    results,
    kind,
    reduce && results.length >= committed + failed,
    columns,
    runtime,
  );
  const missing =
    Math.min(committed + failed, job.progress.committed + job.progress.failed) - results.length;
  if (missing > 0)
    throw new Error(
      `The download lacks ${plural(missing, 'result')} whose holders are offline. Download again when they are back.`,
    );
  const { items } = job.progress;
  if (results.length >= items) return note ?? '';
  return `The file has only ${results.length} of ${plural(items, 'result')}. ${note ?? ''}`.trim();
}

/** `note` says what the file does not keep. */
async function tableFile(kind: 'csv' | 'xlsx', rows: readonly TableRow[], layout: TableLayout) {
  if (kind === 'xlsx') {
    const { resultsXlsx } = await import('../../../data/text/csv/results-xlsx.ts');
    return { file: new Blob(resultsXlsx(rows, layout), { type: workbookType }), note: '' };
  }
  let guardNote = '';
  const onGuard = () => {
    guardNote =
      'Text that a spreadsheet would evaluate has got a leading apostrophe. XLSX, under More, keeps it exactly.';
  };
  const file = new Blob([...resultsCsv(rows, { ...layout, onGuard })], { type: 'text/csv' });
  return { file, note: `${guardNote} ${describeCsvLosses(rows, layout)}`.trim() };
}

async function saveResults(
  job: Job,
  results: Result[],
  kind: DownloadKind,
  reduce: boolean,
  columns?: readonly string[],
  runtime?: Runtime,
): Promise<string | void> {
  const name = job.open || results.length < job.progress.items ? `partial ${job.name}` : job.name;
  switch (kind) {
    case 'csv':
    case 'xlsx': {
      const { rows, lacksInputs } = await pairedRows(job, results);
      const { file, note } = await tableFile(kind, rows, layoutOf(columns));
      save(file, fileNameOf(name, kind));
      if (lacksInputs)
        throw new Error('The download has the results, but lacks inputs that no online peer has.');
      return note;
    }
    case 'ndjson':
      return save(
        new Blob([...ndjsonChunks(results)], { type: 'application/x-ndjson' }),
        fileNameOf(name, 'ndjson'),
      );
    case 'zip': {
      const { zipChunks } = await import('../../downloads/zip.ts');
      const files = results.flatMap((result) => zippedFiles(result, job.progress.items));
      return save(
        new Blob(zipChunks([...files, ...checksFile(results), ...logsFile(results)]), {
          type: 'application/zip',
        }),
        fileNameOf(name, 'zip'),
      );
    }
    case 'json':
      break;
  }
  const reduced =
    reduce && job.hasReduce && job.state === 'done'
      ? await job.reduced({ acknowledge: false })
      : undefined;
  const head = { id: job.id, name: job.name, state: job.state, items: job.progress.items };
  save(
    new Blob([...jsonChunks(head, results, reduced, typeRecordOf(results, runtime))], {
      type: 'application/json',
    }),
    fileNameOf(name, 'json'),
  );
}
