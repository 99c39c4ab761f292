// Learns from a trial load in the sandbox which function a bundle exports. The sandbox reports only
// what a module throws, so the bundle ends by throwing a description of the function.
import * as v from 'valibot';
import type { Trial } from '../trial.ts';

const mark = 'lull$function';
/** Messages are cut short, so a function is described by its length, its start and its end. */
const endChars = 150;
const descriptionSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.tuple([v.number(), v.string(), v.string()]),
);
/** These are the two forms in which esbuild writes a default export. */
const defaultExport = /^ {2}([\w$]+) as default,?$|^export default (require_[\w$]*\(\));$/gm;

export async function trialInSandbox(
  code: string,
  load: (code: string) => Promise<Trial>,
): Promise<Trial> {
  const [, variable, call] = [...code.matchAll(defaultExport)].at(-1) ?? [];
  const exported = variable ?? call;
  if (exported === undefined) return load(code);
  const { thrown } = await load(`${code}
if (typeof ${exported} === 'function') {
  const lull$text = (() => {}).toString.call(${exported});
  throw new globalThis.Error('${mark}' + globalThis.JSON.stringify([lull$text.length, lull$text.slice(0, ${endChars}), lull$text.slice(-${endChars})]));
}`);
  if (!thrown?.message.startsWith(mark)) return { thrown };
  const described = v.safeParse(descriptionSchema, thrown.message.slice(mark.length));
  const text = described.success ? textIn(code, ...described.output) : undefined;
  return text === undefined ? {} : { functions: new Map([['default', text]]) };
}

function textIn(code: string, length: number, start: string, end: string): string | undefined {
  // The text of a built-in function is short, and is not in the code.
  if (length <= endChars || start === '') return start;
  for (let at = code.indexOf(start); at >= 0; at = code.indexOf(start, at + 1))
    if (code.endsWith(end, at + length)) return code.slice(at, at + length);
  return undefined;
}
