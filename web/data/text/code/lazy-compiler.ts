// Converts between a module as it was written and the code that runs. The compiler is loaded on
// first use.
import { codeBytesMax } from '../../../protocol/limits.ts';
import { attachedMapOf, attachSource, withoutSourceMap } from './attached-source.ts';
import { withoutTaskMark } from './task-passing.ts';

function failToLoad(): never {
  throw new Error('The compiler could not be loaded. Check your connection, and reload the page.');
}
const loadCompiler = () => import('./compile-module.ts').catch(failToLoad);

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

/** Whether compiled code needs the bundler. */
export const needsBundling = async (javascript: string): Promise<boolean> =>
  javascript.length <= codeBytesMax && (await loadCompiler()).needsBundler(javascript);

/**
 * Returns the attached source if it compiles to exactly this code, and otherwise the code itself.
 */
export async function writtenSourceOf(stored: string): Promise<string> {
  const code = withoutTaskMark(stored);
  const source = attachedMapOf(code)?.sourcesContent?.[0];
  if (typeof source !== 'string') return code;
  try {
    return withoutSourceMap(await compileModule(source)) === withoutSourceMap(code) ? source : code;
  } catch {
    return code;
  }
}
