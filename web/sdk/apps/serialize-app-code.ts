// Converts an app's code (a function, an object of functions, or a string) to the source of a
// module.
import type { AppCode } from '../app-types.ts';
import { badInput } from '../errors.ts';
import { expressionOf } from '../submit/serialize-function.ts';

/** @throws LullError 'bad-input' if `code` has none of these forms */
export function appSourceOf(code: unknown): string {
  if (typeof code === 'string' && code.trim() !== '') return code;
  const parts = typeof code === 'function' ? { onCall: code } : code;
  if (
    typeof parts !== 'object' ||
    parts === null ||
    typeof (parts as AppCode).onCall !== 'function'
  )
    throw badInput(
      'An app must be a function (call, state) => result, an object with onCall, or module source.',
    );
  return Object.entries(parts)
    .filter(
      ([name, fn]) => ['onCall', 'save', 'restore'].includes(name) && typeof fn === 'function',
    )
    .map(([name, fn]) => `export const ${name} = ${expressionOf(fn as () => unknown)};`)
    .join('\n');
}
