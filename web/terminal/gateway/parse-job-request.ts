// Parses a job from a request body: JSON as the SDK's `submit` takes it, or a multipart form as
// `curl -F` sends it.
import {
  descriptorOf,
  runtimeOfFile,
  runtimeRegistry,
  type Runtime,
} from '../../client/api/runtimes.ts';
import { jobNameCharsMax } from '../../protocol/limits.ts';
import { handOver } from '../../client/sdk/inputs/capture-inputs.ts';
import { badInput } from '../../client/sdk/errors.ts';
import type { Inputs, JobSpec } from '../../client/api/types.ts';
import { jsonField, jsonMembers } from '../../data/text/json/json-members.ts';
import { linesIn, textIn } from '../../data/text/split-lines.ts';
import { tableOptionsEntries } from '../../data/text/table/options-schema.ts';
import { parseJsonForPython } from '../../data/text/json/python-json.ts';
import { hasTypeTags, parseTypedJson, type Attachments } from '../../data/text/json/typed-json.ts';

/**
 * The SDK validates the options.
 * @throws LullError 'bad-input' for a malformed body
 */
export async function parseJobRequest(
  request: Response,
  attachments?: Attachments,
): Promise<JobSpec> {
  const isForm = request.headers.get('content-type')?.startsWith('multipart/form-data') === true;
  const body = isForm ? await request.formData().catch(unreadableForm) : await request.text();
  const raw = typeof body === 'string' ? parseBody(body, attachments) : await specOf(body);
  if (typeof raw !== 'object' || raw === null || Array.isArray(raw))
    throw badInput('The request body must be a job object: { "code": ..., "inputs": [...] }.');
  const { inputs, expiresAt, ...spec } = raw as Partial<Record<keyof JobSpec, unknown>>;
  if (inputs === undefined)
    throw badInput(
      'Missing "inputs": expected a list, or an object such as { "range": [0, 10] } or { "table": ... }.',
    );
  const { code, runtime } = spec;
  // The SDK refuses a runtime that does not exist.
  const { extensions, values } = descriptorOf(
    Object.hasOwn(runtimeRegistry, String(runtime)) ? (runtime as Runtime) : undefined,
  );
  return {
    name:
      typeof code === 'string' && extensions.length === 0 ? code.slice(0, jobNameCharsMax) : 'map',
    ...spec,
    inputs: inputsOf(inputs),
    ...(values === 'python' && (await pythonValuesIn(body, attachments))),
    ...(expiresAt !== undefined && {
      expiresAt: typeof expiresAt === 'string' ? new Date(expiresAt) : expiresAt,
    }),
  } as JobSpec;
}

/** JSON with type tags, such as the Python client sends, already specifies its types. */
const forPython = (json: string, attachments?: Attachments): unknown =>
  hasTypeTags(json) ? parseTypedJson(json, attachments) : parseJsonForPython(json);

/**
 * The items in `inputs` as Python's json.loads reads them; undefined if it is not a list of values.
 */
export function parsePythonItems(inputs: string, attachments?: Attachments): Inputs | undefined {
  const list =
    inputs.trimStart().startsWith('{') && jsonMembers(inputs).length === 2
      ? jsonField(inputs, 'items')
      : inputs;
  return list?.trimStart().startsWith('[')
    ? { items: handOver(jsonMembers(list).map((item) => forPython(item, attachments))) }
    : undefined;
}

async function pythonValuesIn(
  body: string | FormData,
  attachments?: Attachments,
): Promise<Partial<JobSpec>> {
  const field = async (name: string) => {
    const value = typeof body === 'string' ? jsonField(body, name) : body.getAll(name).at(-1);
    return value === undefined ? undefined : textOf(value);
  };
  const [items, args] = [await field('inputs'), await field('args')];
  const inputs =
    items &&
    parsePythonItems(
      typeof body === 'string' ? items : `[${items.replaceAll('\n', ',')}]`,
      attachments,
    );
  return {
    ...(inputs && { inputs }),
    ...(args !== undefined && { args: forPython(args, attachments) }),
  };
}

export const inputsOf = (raw: unknown): Inputs =>
  Array.isArray(raw) ? { items: handOver(raw as readonly unknown[]) } : (raw as Inputs);

/** @throws LullError 'bad-input' */
export const parseBody = (text: string, attachments?: Attachments): unknown =>
  valueOf(text, 'The request body is not valid JSON', attachments);

const unreadableForm = () =>
  Promise.reject(badInput('The request body is not a valid multipart form.'));

function valueOf(text: string, errorPrefix: string, attachments?: Attachments): unknown {
  try {
    return parseTypedJson(text, attachments);
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    throw badInput(`${errorPrefix}: ${cause.replace(/\.$/, '')}.`);
  }
}

/** Fields that are taken literally. All others are parsed as JSON. */
const literalFields = new Set([
  'name',
  'runtime',
  'seed',
  'timeZone',
  'locale',
  'table',
  'sheet',
  'separator',
  'quote',
  'encoding',
  'decimal',
  'results',
  'failed',
]);
const keywordOrNumberFields = new Set(['skip', 'redundancy']);
const inputFields = new Set([
  'range',
  'table',
  'files',
  'results',
  'failed',
  ...Object.keys(tableOptionsEntries),
]);

const bytesOf = async (file: File) => new Uint8Array(await file.arrayBuffer());
const textOf = async (value: FormDataEntryValue) =>
  typeof value === 'string' ? value : textIn(await bytesOf(value));

/** Of a repeated field, the last counts, unless it lists files. */
async function specOf(form: FormData): Promise<Record<string, unknown>> {
  const spec: Record<string, unknown> = {};
  const inputs: Record<string, unknown> = {};
  for (const [name, value] of new Map(form)) {
    const files = () => form.getAll(name).map((each) => fileIn(name, each));
    const target = inputFields.has(name) ? inputs : spec;
    switch (name) {
      case 'code':
        spec['code'] = await textOf(value);
        if (typeof value !== 'string') {
          spec['name'] ??= value.name;
          spec['runtime'] ??= runtimeOfFile(value.name);
        }
        break;
      case 'reduce':
        spec['reduce'] = await textOf(value);
        break;
      case 'inputs':
        inputs['items'] = (await textOf(value))
          .split(/\r?\n/)
          .flatMap((line, at) =>
            line.trim() === ''
              ? []
              : [valueOf(line, `Line ${at + 1} of the inputs is not valid JSON`)],
          );
        break;
      case 'lines':
        inputs['items'] =
          typeof value === 'string' ? value.split('\n') : linesIn(await bytesOf(value));
        break;
      case 'shared':
      case 'programs': {
        const suffix = name === 'programs' ? /\.wasm$/ : '';
        spec[name] = Object.fromEntries(files().map((one) => [one.name.replace(suffix, ''), one]));
        break;
      }
      case 'packages':
      case 'files':
        target[name] = files();
        break;
      default:
        target[name] =
          literalFields.has(name) ||
          (typeof value === 'string' && keywordOrNumberFields.has(name) && /^[a-z]+$/.test(value))
            ? value
            : valueOf(await textOf(value), `The field "${name.slice(0, 40)}" is not valid JSON`);
    }
  }
  return { ...spec, inputs };
}

function fileIn(name: string, value: FormDataEntryValue): File {
  if (typeof value !== 'string') return value;
  throw badInput(`The field "${name}" must be a file. With curl, use -F ${name}=@path.`);
}
