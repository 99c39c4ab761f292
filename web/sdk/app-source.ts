// The text of an app's code, however it was given.
import type { AppCode } from './app-types.ts';
import { badInput } from './errors.ts';
import { expressionOf } from './module-of.ts';

/** @throws LullError 'bad-input' for what is no code */
export function sourceOf(code: unknown): string {
  if (typeof code === 'string' && code.trim() !== '') return code;
  const parts = typeof code === 'function' ? { onCall: code } : code;
  if (typeof parts !== 'object' || parts === null || typeof (parts as AppCode).onCall !== 'function')
    throw badInput('An app is a function (call, state) => answer, an object with onCall, or the text of a module.');
  return Object.entries(parts)
    .filter(([name, fn]) => ['onCall', 'save', 'restore'].includes(name) && typeof fn === 'function')
    .map(([name, fn]) => `export const ${name} = ${expressionOf(fn as () => unknown)};`)
    .join('\n');
}
