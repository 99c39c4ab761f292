import type { Job, Overview, Result } from '../../sdk/types.ts';
import { resultsTable } from '../../text/results-table.ts';
import { csvPieces, fileNameOf, jsonPieces, ndjsonPieces } from '../view/export.ts';
import { checksFile, zippedFiles } from '../view/result-files.ts';
import { save } from '../view/save.ts';
import { zipPieces } from '../view/zip.ts';
import { decidedRanges } from './decided.ts';

export type DownloadKind = 'json' | 'csv' | 'ndjson' | 'zip';

const pageItems = 2_000;

/** All results that are decided so far, in input order. */
export async function decidedResults(job: Job, overview: Overview): Promise<Result[]> {
  const results: Result[] = [];
  for (const [first, end] of decidedRanges(overview.spans)) {
    for (let at = first; at < end; at += pageItems) results.push(...(await job.peek(at, Math.min(pageItems, end - at))));
  }
  return results.toSorted((a, b) => a.index - b.index);
}

/** The items of these results, which are rows of a table. */
async function rowsOf(job: Job, results: readonly Result[]): Promise<unknown[]> {
  const rows: unknown[] = [];
  for (let at = 0; at < results.length;) {
    const { index } = results[at]!;
    let more = 1;
    while (more < pageItems && results[at + more]?.index === index + more) more++;
    rows.push(...(await job.inputs(index, more)));
    at += more;
  }
  return rows;
}

/**
 * With `reduce` a job's JSON carries the answer of its reduce step, which then runs in this tab: for one's own jobs. `columns`: of the
 * table that the job runs over; a CSV then has them first.
 */
export async function downloadResults(job: Job, kind: DownloadKind, reduce: boolean, columns?: readonly string[]): Promise<void> {
  const results = await decidedResults(job, await job.overview());
  switch (kind) {
    case 'csv': {
      const pieces = columns === undefined ? csvPieces(results) : resultsTable(await rowsOf(job, results), results, columns);
      return save(new Blob([...pieces], { type: 'text/csv' }), fileNameOf(job.name, 'csv'));
    }
    case 'ndjson':
      return save(new Blob([...ndjsonPieces(results)], { type: 'application/x-ndjson' }), fileNameOf(job.name, 'ndjson'));
    case 'zip': {
      const files = results.flatMap((result) => zippedFiles(result, job.progress.items));
      return save(new Blob(zipPieces([...files, ...checksFile(results)]), { type: 'application/zip' }), fileNameOf(job.name, 'zip'));
    }
    case 'json':
      break;
  }
  const reduced = reduce && job.hasReduce && job.state === 'done' ? await job.reduced() : undefined;
  const head = { id: job.id, name: job.name, state: job.state, items: job.progress.items };
  save(new Blob([...jsonPieces(head, results, reduced)], { type: 'application/json' }), fileNameOf(job.name, 'json'));
}
