// Reads the items and results of a Python pool's job (web/python/lull/_protocol), once they have been
// converted to JavaScript. Donors write the results, so any shape must be expected.

/** The only key of a result that also has printed output or files. */
export const effectsKey = 'lull:effects';
/** The only key of the result of a call that raised. */
export const raisedKey = 'lull:raised';

export interface PythonCall {
  readonly name: string;
  readonly args: readonly unknown[];
  readonly keywords: readonly (readonly [name: unknown, value: unknown])[];
}

export interface PythonException {
  readonly name: string;
  readonly message: string;
  /** The traceback. */
  readonly stack: string;
}

const fieldOf = (value: unknown, key: string): unknown =>
  (value as Readonly<Record<string, unknown>> | null | undefined)?.[key];

export function splitEffects(result: unknown): readonly [value: unknown, effects?: unknown] {
  const pair = fieldOf(result, effectsKey);
  return Array.isArray(pair) ? [pair[0], pair[1]] : [result];
}

/** Effects that only the submitter needs, to judge the result or to resume. */
const bookkeeping = new Set('drawn globbed listed missing outputs read uses variables'.split(' '));

/** Whether these are the files of a job with `keepFiles`, which no client is obliged to save. */
export const areKeptFiles = (effects: unknown): boolean =>
  fieldOf(fieldOf(effects, 'outputs'), '0') === '.';

export type WrittenFile = readonly [path: string, content: Uint8Array];

/** The files that a result carries beside its value, by their paths. */
export function writtenFilesOf(result: unknown): WrittenFile[] {
  const effects = splitEffects(result)[1];
  const written = fieldOf(effects, 'written');
  return (Array.isArray(written) ? written : []).flatMap((entry: unknown) => {
    const [path, content] = [fieldOf(entry, '1'), fieldOf(entry, '2')];
    // An output that is a file has no path below it.
    const name =
      path || fieldOf(fieldOf(effects, 'outputs'), String(fieldOf(entry, '0'))) || 'file';
    return typeof name === 'string' && content instanceof Uint8Array ? [[name, content]] : [];
  });
}

export const keptFilesOf = (result: unknown): WrittenFile[] =>
  areKeptFiles(splitEffects(result)[1]) ? writtenFilesOf(result) : [];

/** The bare value, unless the result has effects that its reader could miss. */
export function withoutBookkeeping(result: unknown): unknown {
  const [value, effects] = splitEffects(result);
  const isOptional =
    areKeptFiles(effects) || Object.keys(effects ?? {}).every((key) => bookkeeping.has(key));
  return isOptional ? value : result;
}

/** One call, or the several of a chunk. Undefined for an item that is not a call. */
export function callsOf(item: unknown): PythonCall[] | undefined {
  if (!Array.isArray(item) || item.length !== 3) return undefined;
  const [callable, args, keywords] = item as unknown[];
  const name = callableName(callable);
  if (name === undefined || !Array.isArray(args) || typeof keywords !== 'object') return undefined;
  if (keywords === null)
    return args.every(Array.isArray)
      ? args.map((row: unknown[]) => ({ name, args: row, keywords: [] }))
      : undefined;
  return [
    { name, args, keywords: keywords instanceof Map ? [...keywords] : Object.entries(keywords) },
  ];
}

/** A function arrives as `<function analyse>`, a class as its description, others as `<partial>`. */
function callableName(callable: unknown): string | undefined {
  if (typeof callable === 'string') return /^<(?:\w+ )?(.+)>$/.exec(callable)?.[1];
  const name = fieldOf(callable, 'kind') === undefined ? undefined : fieldOf(callable, 'name');
  return typeof name === 'string' ? name : undefined;
}

/** Undefined unless the result is that of a call that raised. */
export function exceptionOf(result: unknown): PythonException | undefined {
  const report = fieldOf(splitEffects(result)[0], raisedKey);
  if (!Array.isArray(report)) return undefined;
  const [classes, , , , stack] = report as unknown[];
  const name = fieldOf(fieldOf(classes, '0'), '2');
  return typeof name === 'string' && typeof stack === 'string'
    ? { name, message: messageIn(stack, name), stack }
    : undefined;
}

/** The text after the exception's name, which follows the last frame. */
function messageIn(traceback: string, name: string): string {
  const tail = traceback.slice(Math.max(0, traceback.lastIndexOf('\n  File "')));
  const line = tail.split('\n').find((text) => text.split(': ', 1)[0]!.trimEnd().endsWith(name));
  return line?.includes(': ') ? line.slice(line.indexOf(': ') + 2) : '';
}
