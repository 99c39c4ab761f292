// Serialises a function as the source of an ES module. Variables that it closes over are not
// included.
import { expressionOfText, isNative } from '../../../data/text/code/function-expression.ts';
import { argumentsFunction } from '../../../data/text/code/task-passing.ts';
import { badInput } from '../errors.ts';

/** A module whose default export is `fn`. */
export const moduleSourceOf = (fn: (...args: never[]) => unknown): string =>
  `export default ${expressionOf(fn)};`;

/** Like `moduleSourceOf`, for a job whose items are argument lists. It must be linked. */
export const callsModuleSourceOf = (fn: (...args: never[]) => unknown): string =>
  `const call = ${expressionOf(fn)};\nexport default (given, task) => call(...${argumentsFunction}(given, task));`;

export function expressionOf(fn: (...args: never[]) => unknown): string {
  const text = Function.prototype.toString.call(fn);
  if (isNative(text))
    throw badInput(
      fn.name.startsWith('bound ')
        ? 'A bound function cannot be sent: pass the original, and its bound values in `args`.'
        : 'A built-in function cannot be sent: wrap it, as in (x) => Math.sqrt(x).',
    );
  return expressionOfText(text);
}
