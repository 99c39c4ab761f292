// Saves a draft as a JSON file or a link, and reads it back. The contents of local files are not
// included.
import { base64urlnopad } from '@scure/base';
import * as v from 'valibot';
import { layerSpecsSchema } from '../../../client/api/layer-spec.ts';
import { emptyLock, lockSchema } from '../../../data/packages/npm-lock.ts';
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import { defaultRuntime, runtimes } from '../../../protocol/jobs/runtimes.ts';
import { codeBytesMax } from '../../../protocol/limits.ts';
import { sharedFileSchema } from '../../../protocol/jobs/job-manifest.ts';
import { byRuntime, codeOf, emptyDraft, activeFilesOf, type Draft } from './draft.ts';
import type { DraftFile } from './draft-files.ts';
import { inputFromSaved, savedInput, savedInputSchema } from './input-serialization.ts';
import { optionFields } from './option-draft.ts';
import { checkingOptions, checkingSchema, defaultChecking } from './checking-draft.ts';

const text = (max: number) => v.pipe(v.string(), v.maxLength(max));
const code = text(codeBytesMax);
/** A file without `object` must be chosen again. */
const { role, path, bytes, object } = sharedFileSchema.entries;
const fileSchema = v.strictObject({ role, path, bytes, object: v.optional(object) });
const draftSchema = v.strictObject({
  lull: v.literal('job'),
  v: v.literal(1),
  name: text(400),
  purpose: v.optional(text(1_000), ''),
  purposeLink: v.optional(text(1_000), ''),
  runtime: v.optional(v.picklist(runtimes), defaultRuntime),
  code,
  /** The code for the other runtimes. Only in the drafts that 0.6.0 and earlier stored. */
  otherCode: v.optional(
    v.strictObject(byRuntime((runtime) => v.optional(code, emptyDraft.code[runtime]))),
    {},
  ),
  modules: v.optional(v.array(v.strictObject({ path: text(1_000), text: code })), []),
  entryPath: v.optional(text(1_000), ''),
  lock: v.optional(lockSchema, emptyLock),
  reduceLock: v.optional(lockSchema, emptyLock),
  files: v.optional(v.array(fileSchema), []),
  pythonVersions: v.optional(v.record(text(214), text(200)), {}),
  reduce: v.optional(code, ''),
  args: v.optional(text(1_000_000), ''),
  storedArgs: v.optional(v.record(v.string(), v.pipe(v.string(), v.hexadecimal())), {}),
  open: v.optional(v.boolean(), false),
  logsFileUse: v.optional(v.boolean(), false),
  checked: v.optional(v.boolean()),
  checking: v.optional(checkingSchema, defaultChecking),
  ...Object.fromEntries(optionFields.map(({ key }) => [key, v.optional(text(1_000), '')])),
  /** The form shows them, and the SDK validates them. */
  kept: v.optional(v.looseObject({ layers: v.exactOptional(layerSpecsSchema) }), {}),
  hadNoCheckpoints: v.optional(v.boolean(), false),
  input: savedInputSchema,
});

/** Some apps truncate longer links. */
export const linkCharactersMax = 30_000;

/** Readable, editable JSON. It has only what the form shows, so that a link gives nothing away. */
export function draftToText(draft: Draft): string {
  const { name, runtime, args, checked } = draft;
  // A value that the user has removed must not travel in a link.
  const storedArgs = Object.fromEntries(
    Object.entries(draft.storedArgs).filter(([key]) =>
      key === '' ? args === '' : args.includes(key),
    ),
  );
  const unusedModules = runtime === 'js' ? {} : { modules: [], entryPath: '', lock: emptyLock };
  const pythonVersions = runtime === 'python' ? draft.pythonVersions : {};
  const edited = Object.entries({ ...draft, storedArgs, pythonVersions, ...unusedModules }).filter(
    ([key, value]) =>
      Object.hasOwn(draftSchema.entries, key) &&
      !['code', 'files', 'checking'].includes(key) &&
      JSON.stringify(value) !== JSON.stringify(emptyDraft[key as keyof Draft]),
  );
  const files = activeFilesOf(draft).map(({ from, ...file }) => ({
    ...file,
    ...(typeof from === 'string' && { object: from }),
  }));
  const module = checkingOptions(draft).compare?.module ?? defaultChecking.module;
  const json = {
    lull: 'job',
    v: 1,
    name,
    ...Object.fromEntries(edited),
    code: codeOf(draft),
    ...(files.length > 0 && { files }),
    ...(checked && { checking: { ...draft.checking, module } }),
    input: savedInput(draft),
  };
  return `${JSON.stringify(json, null, 2)}\n`;
}

/**
 * The text is untrusted.
 * @throws Error with a user-facing message
 */
export function draftFromText(text: string): Draft {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new Error('The saved job is not valid JSON.');
  }
  const parsed = v.safeParse(draftSchema, json);
  if (!parsed.success) throw new Error('The JSON is not a saved Lull job.');
  const { lull: _, v: __, input, otherCode, ...rest } = parsed.output;
  const code = { ...otherCode, [rest.runtime]: rest.code };
  const files = rest.files.map(({ object: from, ...file }): DraftFile => ({
    ...file,
    from: from ?? null,
  }));
  return { ...emptyDraft, ...rest, code, files, ...inputFromSaved(input) };
}

/** The text after `#job=`: deflated, then base64url. */
export async function draftToFragment(draft: Draft): Promise<string> {
  const bytes = await pipeBytes(
    new CompressionStream('deflate-raw'),
    new TextEncoder().encode(draftToText(draft)),
  );
  return base64urlnopad.encode(bytes);
}

/** Guards against decompression bombs. */
const inflatedBytesMax = 24_000_000;

/** @throws Error with a user-facing message */
export async function draftFromFragment(fragment: string): Promise<Draft> {
  let inflated: Uint8Array;
  try {
    const bytes = new Uint8Array(base64urlnopad.decode(fragment));
    inflated = await pipeBytes(new DecompressionStream('deflate-raw'), bytes);
  } catch {
    throw new Error(
      'The job in this link cannot be read: part of the address may have been lost when it was copied.',
    );
  }
  return draftFromText(new TextDecoder().decode(inflated));
}

async function pipeBytes(
  stream: CompressionStream | DecompressionStream,
  bytes: Uint8Array<ArrayBuffer>,
): Promise<Uint8Array> {
  const reader = new Blob([bytes]).stream().pipeThrough(stream).getReader();
  const parts: Uint8Array[] = [];
  let size = 0;
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    size += value.length;
    if (size > inflatedBytesMax) throw new Error('The decompressed draft is too large.');
    parts.push(value);
  }
  return concatBytes(parts);
}
