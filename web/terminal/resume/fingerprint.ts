// Identifies a submission by everything that its results can depend on.
import { createHash, type Hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { schedulingOptions } from '../../client/api/job-spec.ts';
import { localSettings } from '../../data/values/local-settings.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { throwReadError, type InputFiles } from '../input/input-files.ts';
import type { ItemBatch } from '../input/item-source.ts';
import type { PreparedSubmission } from '../submission/prepare-submission.ts';
import { guardDeclaration, withoutOutputFolders } from '../submission/python-outputs.ts';

/**
 * Reads the input to its end, and returns a submission that replays it. `formerDigest` covers every
 * option, as that of 0.4.0 did.
 * @throws UsageError
 */
export async function fingerprint(
  { argsJson, kind }: SubmitCommand,
  submission: PreparedSubmission,
  files: InputFiles,
): Promise<{ digest: string; formerDigest: string; submission: PreparedSubmission }> {
  const { source } = submission;
  // The guard changes no result that it accepts, and recorded jobs may lack it.
  const code = submission.spec.code;
  const spec = {
    ...submission.spec,
    ...(typeof code === 'string' && { code: code.replace(guardDeclaration, '') }),
  };
  const [own, former] = [createHash('sha256'), createHash('sha256')];
  const shared = await withoutOutputFolders(submission.program.shared);
  // The name tells independent repeats apart.
  const decisive = Object.entries({ ...spec, shared, ...decisiveSettings(spec) }).filter(
    ([option]) => option === 'name' || !schedulingOptions.includes(option),
  );
  await update([own], [process.cwd(), Object.fromEntries(decisive), argsJson]);
  await update([former], [process.cwd(), { ...spec, shared }, argsJson]);
  const hashes = [own, former];

  const batches: (ItemBatch | Blob)[] = [];
  // Without a deadline, each batch is full or the last.
  for (let batch = submission.first; ; batch = await source.take(new Promise(() => undefined))) {
    // Item by item, because the size of a batch depends on timing.
    const { inputs } = batch;
    if ('lines' in inputs)
      add(hashes, inputs.lines.map((line) => `${inputs.are} ${line}\n`).join(''));
    else
      for (const item of 'items' in inputs ? inputs.items : [inputs])
        // A function gets the File itself, with its date.
        await update(hashes, [item, kind === 'map' && item instanceof File && item.lastModified]);
    if (batch !== submission.first) batches.push(await setAside(batch, files));
    if (batch.last) break;
  }
  const replay = {
    take: () => restore(batches.shift()!),
    nameOf: (index: number) => source.nameOf(index),
    itemAt: source.itemAt,
  };
  return {
    digest: own.digest('hex'),
    formerDigest: former.digest('hex'),
    submission: { ...submission, source: replay },
  };
}

/** UTC and American English are left out, because stored jobs without these settings have them. */
function decisiveSettings(spec: PreparedSubmission['spec']): object {
  const { timeZone, locale } = localSettings(spec);
  const hasLocale = (spec.runtime ?? 'js') === 'js' && locale !== 'en-US';
  return { ...(timeZone !== 'UTC' && { timeZone }), ...(hasLocale && { locale }) };
}

export async function digestOf(value: unknown): Promise<string> {
  const hash = createHash('sha256');
  await update([hash], value);
  return hash.digest('hex');
}

function add(hashes: readonly Hash[], data: string | Uint8Array): void {
  for (const hash of hashes) hash.update(data);
}

/** Adds the value as JSON, followed by the content of its files. */
async function update(hashes: readonly Hash[], value: unknown): Promise<void> {
  const blobs: Blob[] = [];
  const json = JSON.stringify(value, (_, part: unknown) => {
    const blob = part instanceof Uint8Array ? new Blob([part as BlobPart]) : part;
    if (!(blob instanceof Blob)) return part;
    blobs.push(blob);
    return { size: blob.size, name: blob instanceof File ? blob.name : null };
  });
  add(hashes, json);
  try {
    for (const blob of blobs) for await (const chunk of blob.stream()) add(hashes, chunk);
  } catch (error) {
    throwReadError(error);
  }
}

/** Lines wait on disk, because there may be more than fit in memory. */
const setAside = async (batch: ItemBatch, files: InputFiles): Promise<ItemBatch | Blob> =>
  'lines' in batch.inputs
    ? files.spool(Readable.from([JSON.stringify(batch)])).catch(throwReadError)
    : batch;

const restore = async (saved: ItemBatch | Blob): Promise<ItemBatch> =>
  saved instanceof Blob ? (JSON.parse(await saved.text()) as ItemBatch) : saved;
