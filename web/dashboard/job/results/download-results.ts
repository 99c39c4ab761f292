// Downloads a job's results or logs as a file.
import type { Job, Result } from '../../../client/api/types.ts';
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { pairedRows } from '../../../data/text/csv/paired-rows.ts';
import { ResultColumns, type TableRow } from '../../../data/text/csv/result-columns.ts';
import { workbookType } from '../../../data/text/table/workbook-type.ts';
import { resultsCsv } from '../../../data/text/csv/results-csv.ts';
import { toJson } from '../../../data/values/write-json.ts';
import {
  fileNameOf,
  jsonChunks,
  ndjsonChunks,
  type ExportTail,
} from '../../downloads/serialize-results.ts';
import { forEachInSlices, TimeSlicer } from '../../shell/time-slices.ts';
import { checksFile, logsFile, logText, zippedFiles } from '../../downloads/zip-entries.ts';
import type { ZipEntry } from '../../downloads/zip.ts';
import { describeCsvLosses } from './csv-losses.ts';
import { layoutOf } from './table-layout.ts';
import { blobOfChunks } from '../../downloads/blob-of-chunks.ts';
import { save } from '../../downloads/save-blob.ts';
import { plural } from '../../../data/text/format.ts';
import { finishedResults, resultsAround } from '../../../client/api/finished-results.ts';
import { userMessageOf } from '../../shell/deps.ts';
import { TransferMeter } from '../../../protocol/jobs/transfer-meter.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';
import { areKeptFiles, splitEffects } from '../../../data/values/python/calls.ts';

/** Whether a download would now lack some of the job's items. */
export const isPartial = ({ open, progress }: Pick<Job, 'open' | 'progress'>): boolean =>
  open || progress.committed + progress.failed < progress.items;

export type DownloadKind = 'json' | 'csv' | 'xlsx' | 'ndjson' | 'zip';

const progressEveryBytes = 1024 * 1024;

export interface DownloadOptions {
  readonly manifest?: Pick<JobManifest, 'columns' | 'runtime'> | undefined;
  /** Whether JSON includes the value of the reduce step, which runs in this tab. */
  readonly reduce?: boolean;
  /** Only these items, which a table then lists in this order. The default is all that are done. */
  readonly items?: DecidedRows;
  readonly onProgress?: (text: string) => void;
}

/** Saves the log lines of all finished items, each after its item's index and a tab. */
export async function downloadLogs(job: Job): Promise<void> {
  const chunks: string[] = [];
  const slicer = new TimeSlicer();
  for await (const result of finishedResults(job)) {
    chunks.push(logText(result));
    if (slicer.isDue) await slicer.pause();
  }
  save(await blobOfChunks(chunks, 'text/plain'), fileNameOf(job.name, 'log'));
}

/** Saves results as a file. Resolves with a note on what the file does not keep, or ''. */
export async function downloadResults(
  job: Job,
  kind: DownloadKind,
  { manifest, reduce = false, items, onProgress }: DownloadOptions,
): Promise<string> {
  const decidedNow = () => job.progress.committed + job.progress.failed;
  const expected = items?.count ?? decidedNow();
  const order = items && (await positionsOf(items));
  const results = await readResults(job, order, expected, onProgress);
  onProgress?.('Writing the file …');
  const isWhole = !job.open && results.length >= job.progress.items;
  const { file, note, problem } = await fileOf(job, results, kind, {
    manifest,
    order,
    reduce: reduce && job.hasReduce && job.state === 'done' && results.length >= expected,
  });
  save(
    file,
    fileNameOf(isWhole ? job.name : `${items ? 'filtered' : 'partial'} ${job.name}`, kind),
  );
  if (problem !== undefined) throw new Error(problem);
  const missing = Math.min(expected, decidedNow()) - results.length;
  if (missing > 0)
    throw new Error(
      `The download lacks ${plural(missing, 'result')} whose holders are offline. Download again when they are back.`,
    );
  if (items !== undefined || results.length >= job.progress.items) return note;
  return `The file has only ${results.length} of ${plural(job.progress.items, 'result')}. ${note}`.trim();
}

/** The position of each item in a table. */
type Order = ReadonlyMap<number, number>;

async function positionsOf({ count, itemAt }: DecidedRows): Promise<Order> {
  const order = new Map<number, number>();
  await forEachInSlices(Array.from({ length: count }).keys(), (row) => order.set(itemAt(row), row));
  return order;
}

/** Returns the results in input order. */
async function readResults(
  job: Job,
  only: Order | undefined,
  expected: number,
  onProgress: DownloadOptions['onProgress'],
): Promise<Result[]> {
  const indices = only && Uint32Array.from(only.keys()).toSorted();
  const ranges = indices && Array.from(indices, (index) => [index, index + 1] as const);
  const results: Result[] = [];
  const [meter, slicer] = [new TransferMeter(performance), new TimeSlicer()];
  meter.resume();
  let [size, reported] = [0, 0];
  for await (const result of ranges ? resultsAround(job, ranges) : finishedResults(job)) {
    if (slicer.isDue) await slicer.pause();
    if (only?.has(result.index) === false) continue;
    results.push(result);
    size += estimateBytes(result);
    if (size - reported < progressEveryBytes) continue;
    reported = size;
    const total = size * Math.max(1, expected / results.length);
    onProgress?.(describeActivity({ kind: 'downloading', ...meter.read(size, total) }));
  }
  return results;
}

interface FileOptions {
  readonly manifest: DownloadOptions['manifest'];
  readonly order: Order | undefined;
  readonly reduce: boolean;
}

interface ResultsFile {
  readonly file: Blob;
  /** What the format does not keep. */
  readonly note: string;
  /** What the file should have, but lacks. */
  readonly problem?: string | undefined;
}

async function fileOf(
  job: Job,
  results: readonly Result[],
  kind: DownloadKind,
  options: FileOptions,
): Promise<ResultsFile> {
  switch (kind) {
    case 'csv':
    case 'xlsx':
      return tableFile(job, results, kind, options);
    case 'ndjson':
      return {
        file: await blobOfChunks(
          ndjsonChunks(results.map(withoutKeptFiles)),
          'application/x-ndjson',
        ),
        note: '',
      };
    case 'zip': {
      const { zipChunks } = await import('../../downloads/zip.ts');
      const files: ZipEntry[] = [];
      await forEachInSlices(results, (result) => {
        for (const file of zippedFiles(result, job.progress.items)) files.push(file);
      });
      const chunks = zipChunks([...files, ...checksFile(results), ...logsFile(results)]);
      return { file: await blobOfChunks(chunks, 'application/zip'), note: '' };
    }
    case 'json': {
      const head = { id: job.id, name: job.name, state: job.state, items: job.progress.items };
      const tail = {
        ...(options.reduce && (await reducedOf(job))),
        runtime: options.manifest?.runtime,
      };
      return {
        file: await blobOfChunks(
          jsonChunks(head, results.map(withoutKeptFiles), tail),
          'application/json',
        ),
        note:
          tail.reduceError === undefined
            ? ''
            : `The file has the results, but no reduced value. ${tail.reduceError}`,
      };
    }
  }
}

/** These files are for the ZIP. Elsewhere, a value is what the code returned. */
function withoutKeptFiles(result: Result): Result {
  const [value, effects] = splitEffects('value' in result ? result.value : undefined);
  return areKeptFiles(effects) ? { ...result, value } : result;
}

/** The results are worth saving, even if the reduce step fails. */
async function reducedOf(job: Job): Promise<ExportTail> {
  try {
    const reduced = await job.reduced({ acknowledge: false });
    // This refuses a value that contains itself.
    toJson(reduced);
    return { reduced };
  } catch (error) {
    return { reduceError: userMessageOf(error) };
  }
}

async function tableFile(
  job: Job,
  results: readonly Result[],
  kind: 'csv' | 'xlsx',
  { manifest, order }: FileOptions,
): Promise<ResultsFile> {
  const slicer = new TimeSlicer();
  const inputs = async (from: number, max: number) => {
    if (slicer.isDue) await slicer.pause();
    return job.inputs(from, max);
  };
  const paired = await pairedRows({ inputs, cells: (from, max) => job.cells(from, max) }, results);
  const problem = paired.lacksInputs
    ? 'The download has the results, but lacks inputs that no online peer has.'
    : undefined;
  // In a selection, a row without its input can be identified only by its index.
  const layout = { ...layoutOf(manifest?.columns), ...(order && problem && { isDetailed: true }) };
  const table = new ResultColumns(layout);
  const placed = Array.from<TableRow | undefined>({ length: order?.size ?? results.length });
  await forEachInSlices(paired.rows.entries(), ([i, row]) => {
    table.add(row);
    placed[order?.get(row.result.index) ?? i] = row;
  });
  const rows = placed.filter((row) => row !== undefined);
  const inferred = table.list();
  if (kind === 'xlsx') {
    const { resultsXlsx } = await import('../../../data/text/csv/results-xlsx.ts');
    const chunks = resultsXlsx(rows, { ...layout, inferred });
    return { file: await blobOfChunks(chunks, workbookType), note: '', problem };
  }
  let guardNote = '';
  const onGuard = () => {
    guardNote =
      'Text that a spreadsheet would evaluate has got a leading apostrophe. XLSX, under More, keeps it exactly.';
  };
  const file = await blobOfChunks(resultsCsv(rows, { ...layout, inferred, onGuard }), 'text/csv');
  return { file, note: `${guardNote} ${await describeCsvLosses(rows, inferred)}`.trim(), problem };
}
