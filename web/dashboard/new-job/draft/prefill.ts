// Builds a draft from a sample, or from an earlier job.
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { defaultRuntime } from '../../../kernel/lib/jobs/runtimes.ts';
import { itemMsDefault, jobLifeMsDefault } from '../../../kernel/limits.ts';
import type {
  Checking,
  JobManifest,
  Purpose,
  SharedFile,
} from '../../../kernel/protocol/jobs/job-manifest.ts';
import type { Sample } from '../../samples/sample.ts';
import type { Job } from '../../../client/api/types.ts';
import { dayMs, emptyDraft, minutesOf, type Draft } from './draft.ts';
import type { DraftFile } from './draft-files.ts';
import { emptyInput, type InputDraft } from './input-draft.ts';
import { tableDraft } from './table-from-rows.ts';
import { checkingOfJob } from './checking-draft.ts';
import type { RetentionRecord } from '../../../kernel/protocol/objects/retention-record.ts';

async function fetchSampleFile(path: string): Promise<Blob> {
  const response = await fetch(path).catch(() => null);
  if (response === null || !response.ok)
    throw new Error(
      'The data of this sample could not be fetched: the server is unreachable. Choose a file of your own.',
    );
  return response.blob();
}

const fetchSampleFiles = (role: DraftFile['role'], files: Readonly<Record<string, string>> = {}) =>
  Object.entries(files).map(async ([path, from]): Promise<DraftFile> => {
    const file = new File([await fetchSampleFile(from)], path);
    return { role, path, bytes: file.size, from: file };
  });

/** @throws Error with a user-facing message if the sample's data cannot be fetched */
export async function draftOfSample(sample: Sample): Promise<Draft> {
  const { name, code, reduce, args, argsFile, shared, programs, input } = sample;
  const runtime = sample.runtime ?? defaultRuntime;
  const fullArgs =
    argsFile === undefined
      ? args
      : {
          ...(args as object),
          [argsFile.key]: await (await fetchSampleFile(argsFile.path)).text(),
        };
  const files = await Promise.all([
    ...fetchSampleFiles('data', shared),
    ...fetchSampleFiles('program', programs),
  ]);
  const draft: Draft = {
    ...emptyDraft,
    name,
    runtime,
    code: { ...emptyDraft.code, [runtime]: code },
    files,
    reduce: reduce ?? '',
    args: fullArgs === null ? '' : JSON.stringify(fullArgs),
  };
  switch (input.kind) {
    case 'range':
      return {
        ...draft,
        kind: 'range',
        text: { ...draft.text, range: `${input.range[0]}..${input.range[1]}` },
      };
    case 'lines':
      return { ...draft, kind: 'lines', text: { ...draft.text, lines: input.text } };
    case 'file': {
      const file = new File([await fetchSampleFile(input.path)], input.fileName, {
        type: 'text/plain',
      });
      if (input.table === true)
        return {
          ...draft,
          kind: 'table',
          tableFile: { name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) },
        };
      const chunks =
        input.chunkBytes === undefined
          ? {}
          : { split: 'chunks' as const, chunkKiB: String(input.chunkBytes / 1024) };
      return { ...draft, kind: 'file', file, ...chunks };
    }
  }
}

/** The longest list that is fetched for editing. A longer one is copied as it is. */
export const clonedItemsMax = 2_000;

/** The parts of a job's summary that cloning needs. */
export interface CloneSource {
  readonly release?: RetentionRecord | undefined;
  readonly manifest: Pick<
    JobManifest,
    'runtime' | 'input' | 'totalMs' | 'itemMs' | 'memoryMiB' | 'createdAt' | 'expires'
  > &
    Checking & {
      readonly shared?: readonly SharedFile[] | undefined;
      readonly layers?: readonly { readonly kind: string }[] | undefined;
      readonly seed?: string | undefined;
      readonly purpose?: Purpose | undefined;
      readonly redundancy?: JobManifest['redundancy'];
    };
  readonly priority: number;
}

/**
 * Clones a job into a draft, with all items or only the `failed` ones. `message` reports what could
 * not be copied, or is ''.
 * @throws what `job.source()` throws
 */
export async function draftOfJob(
  job: Job,
  summary: CloneSource | undefined,
  failed = false,
): Promise<{ draft: Draft; message: string }> {
  const { code, reduce } = await job.source();
  const { args } = job;
  const manifest = summary?.manifest;
  const runtime = manifest?.runtime ?? defaultRuntime;
  const isDiscarded = summary?.release?.state === 'discarded';
  const shared = manifest?.shared ?? [];
  const files = isDiscarded
    ? []
    : shared.filter(({ role }) => role !== 'pack' && role !== 'listing');
  const draft: Draft = {
    ...emptyDraft,
    name: job.name,
    purpose: manifest?.purpose?.text ?? '',
    purposeLink: manifest?.purpose?.link ?? '',
    runtime,
    code: { ...emptyDraft.code, [runtime]: code },
    files: files.map(({ object, ...file }) => ({ ...file, from: object })),
    reduce: reduce ?? '',
    args: args === undefined || args === null ? '' : (JSON.stringify(args) ?? ''),
    open: job.open && !failed,
    logsFileUse: (manifest?.layers ?? []).some(({ kind }) => kind === 'meter'),
    checked: (manifest?.redundancy ?? 1) !== 1,
    checking: checkingOfJob(manifest ?? {}),
    totalMinutes: manifest?.totalMs === undefined ? '' : minutesOf(manifest.totalMs),
    itemMinutes:
      manifest === undefined || manifest.itemMs === itemMsDefault ? '' : minutesOf(manifest.itemMs),
    memoryMiB: manifest?.memoryMiB === undefined ? '' : String(manifest.memoryMiB),
    priority: summary === undefined || summary.priority === 0 ? '' : String(summary.priority),
    seed: manifest?.seed ?? '',
    keepDays: manifest === undefined ? '' : daysOf(manifest.expires - manifest.createdAt),
  };
  if (isDiscarded && (shared.length > 0 || manifest?.input.kind !== 'range'))
    return {
      draft,
      message:
        'The code and arguments were copied. The input and files were deleted when the job was cancelled, so choose them again.',
    };
  const input = failed
    ? earlierInput('failed', job)
    : { ...earlierInput('job', job), ...(manifest && (await editableInput(job, manifest))) };
  return {
    draft: { ...draft, ...input },
    message:
      files.length < shared.length ? 'The shared folder is too large to copy. Add it again.' : '',
  };
}

const earlierInput = (kind: 'job' | 'failed', { id }: Job): InputDraft => ({
  ...emptyInput,
  kind,
  text: { ...emptyInput.text, [kind]: id },
});

/** '' for the default retention; otherwise at least one day. */
function daysOf(retentionMs: number): string {
  const days = Math.max(1, Math.round(retentionMs / dayMs));
  return days * dayMs === jobLifeMsDefault ? '' : String(days);
}

/** null if the input is too large or complex for the form. */
async function editableInput(
  job: Job,
  { input }: CloneSource['manifest'],
): Promise<InputDraft | null> {
  // The manifest lacks appended items, and those that a rerun has not computed itself.
  if (input.items < job.progress.items) return null;
  switch (input.kind) {
    case 'range':
      return {
        ...emptyInput,
        kind: 'range',
        text: { ...emptyInput.text, range: `${input.offset}..${input.offset + input.items}` },
      };
    case 'lines':
    case 'chunks': {
      const from = {
        ...emptyInput,
        kind: 'object' as const,
        text: { ...emptyInput.text, object: input.object },
      };
      return input.kind === 'lines'
        ? from
        : { ...from, split: 'chunks', chunkKiB: String(input.bytes / 1024) };
    }
    case 'items': {
      if (input.items > clonedItemsMax) return null;
      const values = await job.inputs(0, input.items);
      if (values.includes(unknownInput)) return null;
      const rows = values.map(cellsOf);
      if (rows.length > 0 && rows.every((row) => row !== undefined)) return tableDraft(rows);
      if (values.every((value) => typeof value === 'string' && !/[\r\n]/.test(value)))
        return {
          ...emptyInput,
          kind: 'lines',
          text: { ...emptyInput.text, lines: values.join('\n') },
        };
      const json = JSON.stringify(values);
      // Values without a JSON form would not survive the round trip.
      return json === undefined || values.some((value) => !isPlain(value))
        ? null
        : { ...emptyInput, kind: 'json', text: { ...emptyInput.text, json } };
    }
  }
}

function isPlain(value: unknown, depth = 0): boolean {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || depth > 20) return false;
  if (Array.isArray(value)) return value.every((each) => isPlain(each, depth + 1));
  return (
    Object.getPrototypeOf(value) === Object.prototype &&
    Object.values(value).every((each) => isPlain(each, depth + 1))
  );
}
