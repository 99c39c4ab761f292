// Converts between a module as it was written and the code that runs. The compiler is loaded on
// first use.
import { codeBytesMax } from '../../../kernel/limits.ts';
import {
  attachedModulesOf,
  attachSource,
  withoutSourceMap,
  type ModuleFile,
} from './attached-source.ts';
import { withoutTaskMark } from './task-passing.ts';

function failToLoad(): never {
  throw new Error('The compiler could not be loaded. Check your connection, and reload the page.');
}
const loadCompiler = () => import('./compile-module.ts').catch(failToLoad);
export const loadLinker = () => import('./link-modules.ts').catch(failToLoad);

/**
 * Returns the code to submit: JavaScript unchanged, and TypeScript compiled, with its source
 * attached.
 * @throws CodeError if it cannot be parsed
 */
export async function compileModule(source: string): Promise<string> {
  // Pages refuse such a text for its size, and parsing it would freeze them.
  if (source.length > codeBytesMax) return source;
  const javascript = (await loadCompiler()).toJavaScript(source);
  // A byte order mark would be lost when the code is read back, which must give the same text.
  return javascript === source ? source : attachSource(javascript.replace(/^\uFEFF/, ' '), source);
}

/**
 * Returns the attached source if it compiles to exactly this code, and otherwise the code itself.
 */
export async function writtenSourceOf(stored: string): Promise<string> {
  const code = withoutTaskMark(stored);
  const source = attachedModulesOf(code)[0]?.text;
  if (source === undefined) return code;
  try {
    return withoutSourceMap(await compileModule(source)) === withoutSourceMap(code) ? source : code;
  } catch {
    return code;
  }
}

/**
 * Returns the code to submit for the first of `files`, which may import the others.
 * @throws Error with a user-facing message
 */
export const compileModules = async (files: readonly ModuleFile[]): Promise<string> =>
  (await loadLinker()).linkModules(files) ?? compileModule(files[0]!.text);

/**
 * Returns the files that the code was linked from, its entry point first. Any other code is one file
 * without a path, as `writtenSourceOf` returns it.
 */
export async function writtenModulesOf(stored: string): Promise<[ModuleFile, ...ModuleFile[]]> {
  const code = withoutTaskMark(stored);
  const [entry, ...others] = attachedModulesOf(code);
  if (entry === undefined || others.length === 0)
    return [{ path: '', text: await writtenSourceOf(stored) }];
  const linked = await compileModules([entry, ...others]).catch(() => undefined);
  return linked === code ? [entry, ...others] : [{ path: '', text: code }];
}
