// Builds a draft from a sample, or from an earlier job.
import type { Job } from '../../../client/api/types.ts';
import { fromManifest } from '../../../client/api/from-manifest.ts';
import { emptyLock } from '../../../data/packages/npm-lock.ts';
import { bundleSourceOf, type BundleSource } from '../../../data/text/code/bundle-source.ts';
import { writtenSourceOf } from '../../../data/text/code/lazy-compiler.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { hasPlaceholders, toEditable } from '../../../data/text/json/editable-json.ts';
import { linesOf } from '../../../data/text/split-lines.ts';
import { decodeForPython } from '../../../data/values/decode-value.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { defaultRuntime } from '../../../protocol/jobs/runtimes.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { JobInput } from '../../../protocol/jobs/job-manifest.ts';
import type { Sample } from '../../samples/sample.ts';
import { checkingOf } from './checking-draft.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { wantedFile, type DraftFile } from './draft-files.ts';
import { emptyInput, textInput, validateInput, type InputDraft } from './input-draft.ts';
import { splitOptions } from './option-draft.ts';
import { tableDraft } from './table-from-rows.ts';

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
    files: [...files, ...(sample.wanted ?? []).map(wantedFile)],
    reduce: reduce ?? '',
    args: fullArgs === null ? '' : JSON.stringify(fullArgs),
  };
  switch (input.kind) {
    case 'range':
      return { ...draft, ...textInput('range', input.range.join('..')) };
    case 'lines':
      return { ...draft, ...textInput('lines', input.text) };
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
const dayMs = 86_400_000;

/** To about a minute: the form's retention counts from the click, the stored one from the upload. */
const roundedDays = (ms: number) =>
  Number(ms < dayMs ? (ms / dayMs).toPrecision(4) : (ms / dayMs).toFixed(3));

/**
 * Clones a job into a draft, with all items or only the `failed` ones. `message` reports what could
 * not be copied, or is ''.
 * @throws what `job.source()` throws
 */
export async function draftOfJob(
  job: Job,
  summary: JobSummary,
  failed = false,
): Promise<{ draft: Draft; message: string }> {
  const { code, reduce } = await job.source();
  const { input, shared = [], runtime } = summary.manifest;
  const { name, purpose, redundancy, wrongMax, compare, lifeMs, layers, ...others } =
    await fromManifest(summary, code);
  const { typed, rest } = splitOptions({
    ...others,
    expiresAt: lifeMs && roundedDays(lifeMs) * dayMs,
    runtime: undefined,
    open: undefined,
    keepFiles: undefined,
  });
  const logsFileUse = layers?.some(({ kind }) => kind === 'meter') ?? false;
  const kept = { ...rest, ...(!(logsFileUse && layers?.length === 1) && { layers }) };
  const { json, stored } = toEditable(decodeForPython(summary.manifest.args) ?? null);
  const args = json === 'null' ? '' : json;
  const [source, reduceSource] = [await sourceOf(code), await sourceOf(reduce ?? '')];
  const [entry] = source.files;
  const [reduceEntry, ...reduceModules] = reduceSource.files;
  // The reduce step may import code that was not bundled itself, and so has lost its path.
  const entryPath = entry.path || reduceModules.find(({ text }) => text === entry.text)?.path || '';
  const byPath = new Map([...source.files.slice(1), ...reduceModules].map((m) => [m.path, m]));
  byPath.delete(entryPath);
  const checking = checkingOf({ redundancy, wrongMax, compare });
  const draft: Draft = {
    ...emptyDraft,
    ...typed,
    kept: Object.fromEntries(Object.entries(kept).filter(([, value]) => value !== undefined)),
    hadNoCheckpoints: runtime === 'python' && shared.length > 0 && others.checkpoints === undefined,
    name,
    purpose: purpose?.text ?? '',
    purposeLink: purpose?.link ?? '',
    runtime,
    code: { ...emptyDraft.code, [runtime]: entry.text },
    entryPath,
    modules: [...byPath.values()],
    lock: source.lock,
    reduce: reduceEntry.text,
    reduceLock: reduceSource.lock,
    args,
    storedArgs: { ...stored, [args]: hexOf(summary.manifest.args) },
    open: job.open && !failed,
    logsFileUse,
    checked:
      redundancy === undefined && checking.compare === 'exact' ? undefined : redundancy !== 1,
    checking: { ...checking, module: await writtenSourceOf(checking.module) },
  };
  if (summary.release?.state === 'discarded' && (shared.length > 0 || input.kind !== 'range'))
    return {
      draft,
      message:
        'The code and arguments were copied. The input and files were deleted when the job was cancelled, so choose them again.',
    };
  // Bundling adds these files again.
  const assets = new Set(source.assets);
  const files = shared
    .filter(({ path }) => !assets.has(path))
    .map(({ object, role, ...file }): DraftFile => ({
      ...file,
      role: role === 'stoppable' ? 'program' : role,
      from: object,
    }));
  const earlier = textInput(failed ? 'failed' : 'job', job.id);
  const editable = failed ? undefined : await editableInput(job, input);
  const text = { ...(editable ?? earlier).text, [earlier.kind]: job.id };
  return { draft: { ...draft, ...(editable ?? earlier), text, files }, message: '' };
}

/** A bundle's source need not be confirmed, because the clone runs what the form shows. */
const sourceOf = async (code: string): Promise<BundleSource> =>
  bundleSourceOf(code) ?? {
    files: [{ path: '', text: await writtenSourceOf(code) }],
    mappings: '',
    lock: emptyLock,
    assets: [],
  };

/** Undefined unless the form can hold the input exactly. */
async function editableInput(job: Job, input: JobInput): Promise<InputDraft | undefined> {
  // The manifest lacks appended items, and those that a rerun has not computed itself.
  if (input.items < job.progress.items) return undefined;
  if (input.items === 0) return emptyInput;
  switch (input.kind) {
    case 'range':
      return textInput('range', `${input.offset}..${input.offset + input.items}`);
    case 'lines':
      return textInput('object', input.object);
    case 'chunks': {
      const chunkKiB = String(input.bytes / 1024);
      const draft = { ...textInput('object', input.object), split: 'chunks', chunkKiB } as const;
      return 'message' in validateInput(draft) ? undefined : draft;
    }
    case 'items': {
      if (input.items > clonedItemsMax) return undefined;
      const values = await job.inputs(0, input.items);
      if (values.includes(unknownInput)) return undefined;
      const rows = values.map(cellsOf);
      if (rows.some(Boolean)) return rows.every((row) => !!row) ? tableDraft(rows) : undefined;
      const items = await job.encodedInputs(0, input.items);
      const json = `[${items.map((item) => toEditable(item).json).join()}]`;
      if (hasPlaceholders(json)) return undefined;
      const lines = values.every((value) => typeof value === 'string') ? values.join('\n') : '';
      const areLines = lines.trim() !== '' && JSON.stringify(linesOf(lines)) === json;
      return areLines ? textInput('lines', lines) : textInput('json', json);
    }
  }
}
