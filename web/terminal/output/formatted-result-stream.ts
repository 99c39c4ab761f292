// Formats a job's results for the command line and the gateway, with bounded read-ahead. The stream
// ends with the job, so its reader must check that no item is missing.
import { withMappedStacks } from '../../client/api/failures.ts';
import { finishedResults } from '../../client/api/finished-results.ts';
import { printedOf } from '../../data/text/program-output.ts';
import { fileBytes, filesIn, readFiles } from '../../lib/encoding/file-values.ts';
import { RangeSet, type Span } from '../../lib/collections/range-map.ts';
import { LullError } from '../../client/sdk/errors.ts';
import type { ItemFailure, Job, Result } from '../../client/api/types.ts';
import type { CsvOptions } from '../../data/text/csv/write-csv.ts';
import { pairedRows } from '../../data/text/csv/paired-rows.ts';
import { toJson } from '../../data/values/write-json.ts';
import { resultsCsv } from '../../data/text/csv/results-csv.ts';
import { toTypedJson } from '../../data/text/json/typed-json.ts';
import type { OutputFormat } from '../commands/output-flags.ts';
import { toLineWithAttachments } from './attachments.ts';
import {
  keptFilesOf,
  splitEffects,
  withoutBookkeeping,
  type WrittenFile,
} from '../../data/values/python/calls.ts';

/** The limit of the read-ahead buffer. */
const charsMax = 4 * 1024 * 1024;

const inputLost =
  'The table lacks input columns, because no online donor holds the input. It has one row per item, in input order.';
const cellsGuarded =
  'Text that a spreadsheet would evaluate has got a leading apostrophe. For exact cells, use --xlsx or --no-formula-guard.';
const outputsNotSaved =
  'The results contain files. To save them, repeat the --outputs of the job, or name a folder with it.';
const keptFilesNotSaved =
  'The items have written files. To save them, collect the job with "lull results --out <folder>".';

export interface FailedItem {
  readonly index: number;
  readonly message: string;
  readonly stack: string;
}

export interface ItemLogs {
  readonly index: number;
  readonly logs: readonly string[];
}

/** A file that a program wrote. */
export interface ItemOutputFile {
  readonly index: number;
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** The output of programs may be binary. */
export type ResultChunk = string | Uint8Array;

export interface ResultBatch {
  readonly chunks: readonly ResultChunk[];
  readonly failures: readonly FailedItem[];
  readonly files: readonly ItemOutputFile[];
  /** The logs of successful items; in the format 'logs', of failed ones too. */
  readonly logs: readonly ItemLogs[];
  /** The items that this batch covers. */
  readonly ranges: readonly Span[];
  /** Notices about what the output lacks so far. */
  readonly omissions?: readonly string[];
  readonly over: boolean;
}

export interface FormattedResultStreamOptions extends CsvOptions {
  /** The columns of the input table, if known. */
  readonly columns?: readonly string[] | undefined;
  /** Maps the stack traces in full results to the user's source files. */
  readonly mapStack?: ((stack: string) => string) | undefined;
  /** In the order in which items finish. */
  readonly asCompleted?: boolean;
  /** For 'typed' and 'encoded': large byte strings are attachments instead of base64. */
  readonly withAttachments?: boolean;
  /** Also collects the files that programs wrote. */
  readonly withFiles?: boolean;
  /** Writes the files of a Python item, and takes them out of its result. */
  readonly saveOutputs?: ((result: Result) => Promise<Result>) | undefined;
  /**
   * Once aborted, the stream stops waiting and ends with the results that exist. For input order
   * only.
   */
  readonly stopWaiting?: AbortSignal;
  /** Gets the number of results after the last one, and before a table. The stream throws what it does. */
  readonly checkCount?: ((received: number) => void) | undefined;
}

/**
 * 'typed': full results, with tags for what JSON cannot express. 'encoded': likewise, with Python
 * values left encoded. 'logs': an `ItemLogs` per line, for the items that have any.
 */
export type ResultFormat = OutputFormat | 'typed' | 'encoded' | 'logs';

/** What has been formatted since the previous batch. */
const emptyBuffer = () => ({
  chunks: [] as ResultChunk[],
  failures: [] as FailedItem[],
  files: [] as ItemOutputFile[],
  logs: [] as ItemLogs[],
  ranges: new RangeSet(),
  chars: 0,
});

export class FormattedResultStream {
  #unread = emptyBuffer();
  readonly #omissions = new Set<string>();
  #hasLeftFiles = false;
  #isDone = false;
  #isStopped = false;
  #error: unknown;
  #onData: () => void = () => undefined;
  #onDrain: () => void = () => undefined;

  constructor(
    job: Job,
    private readonly form: ResultFormat,
    private readonly options: FormattedResultStreamOptions = {},
  ) {
    this.#read(job).catch((error: unknown) => {
      this.#error = error;
      this.#onData();
    });
  }

  /**
   * Yields everything that has arrived since the previous batch. Leaving the loop stops the stream.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<ResultBatch, void> {
    try {
      for (let isOver = false; !isOver;) {
        const output = await this.#take();
        isOver = output.over;
        yield output;
      }
    } finally {
      this.stop();
    }
  }

  /** Whether the output lacks something that a second reading could get, such as files. */
  get hasOmissions(): boolean {
    return this.#omissions.size > 0 || this.#hasLeftFiles;
  }

  async #take(): Promise<ResultBatch> {
    const isEmpty = () => this.#unread.chunks.length === 0 && this.#unread.ranges.size === 0;
    while (isEmpty() && !this.#isDone && this.#error === undefined)
      await new Promise<void>((resolve) => (this.#onData = resolve));
    if (this.#error !== undefined && isEmpty()) throw this.#error;
    const { ranges, chars: _, ...lists } = this.#unread;
    this.#unread = emptyBuffer();
    this.#onDrain();
    const omissions = [...this.#omissions];
    return { ...lists, ranges: [...ranges.spans()], omissions, over: this.#isDone };
  }

  /** Discards the results that are still to come. */
  stop(): void {
    this.#isStopped = this.#isDone = true;
    this.#onDrain();
    this.#onData();
  }

  async #read(job: Job): Promise<void> {
    const results: Result[] = [];
    const { asCompleted = false, withFiles = false, saveOutputs, stopWaiting } = this.options;
    let [next, count] = [0, 0];
    const order = asCompleted ? 'completed' : 'input';
    const encoded = this.form === 'encoded';
    const isTable = this.form === 'csv' || this.form === 'xlsx';
    const source =
      encoded || asCompleted
        ? job.stream({ order, encoded, partial: true })
        : inInputOrder(job, stopWaiting);
    for await (const received of source) {
      const saved = saveOutputs ? await saveOutputs(received) : received;
      const result =
        'value' in saved ? { ...saved, value: withoutBookkeeping(saved.value) } : saved;
      if ('value' in result && splitEffects(result.value).length > 1)
        this.#omissions.add(outputsNotSaved);
      const kept = 'value' in saved ? keptFilesOf(saved.value) : [];
      if (kept.length > 0 && !withFiles) this.#omissions.add(keptFilesNotSaved);
      // Only its position ties a bare value to its item, so items without a result keep their
      // lines.
      if (this.form === 'json' && !asCompleted)
        this.#push(failureLine('This item has no result.').repeat(result.index - next));
      next = result.index + 1;
      count++;
      if ('error' in result) this.#fail(result);
      else if (withFiles) await this.#addFiles(result.index, result.value, kept);
      else if (this.form === 'stdout' && printedOf(result.value)?.files.length)
        this.#hasLeftFiles = true;
      if ('value' in result || this.form === 'logs') this.#addLogs(result);
      // A table's columns are known only after the last result.
      if (isTable) results.push(result);
      else
        await this.#add(
          'error' in result ? { ...result, error: this.#shown(result.error) } : result,
        );
      this.#unread.ranges.add(result.index, next);
      await this.#publish();
      if (this.#isStopped) return;
    }
    this.options.checkCount?.(count);
    if (isTable) await this.#addTable(job, results);
    this.#isDone = true;
    this.#onData();
  }

  async #addTable(job: Job, results: readonly Result[]): Promise<void> {
    for (const { value } of results.filter((result) => 'value' in result))
      await readFiles(filesIn(value));
    const { rows, lacksInputs } = await pairedRows(job, results);
    if (lacksInputs) this.#omissions.add(inputLost);
    if (this.form === 'xlsx') {
      const { resultsXlsx } = await import('../../data/text/csv/results-xlsx.ts');
      // A workbook that is refused halfway must not be written in part.
      for (const chunk of Array.from(resultsXlsx(rows, this.options))) this.#push(chunk);
      return;
    }
    const onGuard = () => this.#omissions.add(cellsGuarded);
    for (const line of resultsCsv(rows, { ...this.options, onGuard })) {
      // Unix tools would treat the CR as part of the last cell.
      this.#push(line.replace(/\r\n$/, '\n'));
      if (this.#unread.chars >= charsMax) await this.#publish();
    }
  }

  async #publish(): Promise<void> {
    this.#onData();
    while (this.#unread.chars >= charsMax && !this.#isStopped)
      await new Promise<void>((resolve) => (this.#onDrain = resolve));
  }

  #fail({ index, error }: Extract<Result, { error: unknown }>): void {
    this.#unread.failures.push({ index, message: summaryOf(error), stack: error.stack });
  }

  #shown(failure: ItemFailure): ItemFailure {
    // A key with $ would turn the failure into a `$map`.
    if (this.form === 'typed' || this.form === 'encoded')
      return Object.fromEntries(
        Object.entries(failure).filter(([key]) => !key.startsWith('$')),
      ) as ItemFailure;
    const { mapStack } = this.options;
    return mapStack ? withMappedStacks(failure, mapStack) : failure;
  }

  async #add(result: Result): Promise<void> {
    if (this.form === 'stdout') {
      if ('value' in result) this.#addPrinted(result.index, result.value);
      return;
    }
    if (this.form === 'logs') {
      const { index, logs } = result;
      if (logs !== undefined) this.#push(await toJsonLine({ index, logs }));
      return;
    }
    if (this.options.withAttachments) {
      for (const chunk of await toLineWithAttachments(result)) this.#push(chunk);
      return;
    }
    if (this.form !== 'json')
      return this.#push(await toJsonLine(result, this.form === 'full' ? toJson : toTypedJson));
    // A failed item has a line too, so that later lines stay aligned with their inputs.
    this.#push(
      'error' in result ? failureLine(summaryOf(result.error)) : await toJsonLine(result.value),
    );
  }

  #addPrinted(index: number, value: unknown): void {
    const stdout = printedOf(value)?.stdout;
    if (stdout === undefined)
      throw new LullError(
        'refused',
        `The result of item ${index} is not the output of a compiled program. Read it as JSON instead.`,
      );
    this.#push(stdout);
  }

  #addLogs({ index, logs }: Result): void {
    if (logs === undefined) return;
    this.#unread.logs.push({ index, logs });
    for (const line of logs) this.#unread.chars += line.length;
  }

  async #addFiles(index: number, value: unknown, kept: readonly WrittenFile[]): Promise<void> {
    const files = [...kept];
    for (const [path, file] of printedOf(value)?.files ?? [])
      files.push([path, fileBytes(file) ?? new Uint8Array(await file.arrayBuffer())]);
    for (const [path, bytes] of files) {
      this.#unread.files.push({ index, path, bytes });
      this.#unread.chars += bytes.length;
    }
  }

  #push(chunk: ResultChunk): void {
    if (chunk === '') return;
    const { chunks } = this.#unread;
    const last = chunks.at(-1);
    if (typeof chunk === 'string' && typeof last === 'string')
      chunks[chunks.length - 1] = last + chunk;
    else chunks.push(chunk);
    this.#unread.chars += chunk.length;
  }
}

const summaryOf = ({ name, message }: ItemFailure) => `${name}: ${message}`;

/** Takes the place of a value in lines of JSON, where `null` could be a value itself. */
export const failureLine = (message: string): string => `${JSON.stringify({ error: message })}\n`;

async function* inInputOrder(
  job: Job,
  stopWaiting = new AbortController().signal,
): AsyncGenerator<Result, void> {
  const live = job.stream({ partial: true })[Symbol.asyncIterator]();
  let interrupt: (() => void) | undefined;
  stopWaiting.addEventListener('abort', () => interrupt?.(), { once: true });
  let next = 0;
  try {
    while (!stopWaiting.aborted) {
      // Racing against one long-lived promise would retain every result.
      const step = await new Promise<IteratorResult<Result> | undefined>((resolve, reject) => {
        interrupt = () => resolve(undefined);
        live.next().then(resolve, reject);
      });
      if (step === undefined) break;
      if (step.done === true) return;
      next = step.value.index + 1;
      yield step.value;
    }
  } finally {
    // Not awaited: it queues behind a result that may never come.
    live.return?.().catch(() => undefined);
  }
  for await (const result of finishedResults(job, next))
    if (result.checked !== 'pending') yield result;
}

/**
 * One line of JSON. Types that JSON lacks are written as in the site's downloads, and undefined as
 * null.
 */
export async function toJsonLine(
  value: unknown,
  write: (value: unknown) => string = toJson,
): Promise<string> {
  await readFiles(filesIn(value));
  return `${write(value)}\n`;
}
