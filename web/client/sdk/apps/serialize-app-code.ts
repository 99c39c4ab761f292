// Converts an app's code (a function, an object of functions, or a string) to the source of a
// module.
import type { AppCode, AppSource } from '../../api/app-types.ts';
import { badInput } from '../errors.ts';
import { expressionOf } from '../functions/serialize-function.ts';
import type { Preflight } from '../functions/preflight.ts';
import { isObjectRef } from '../inputs/list-shared-files.ts';
import type { ObjectRef } from '../../api/types.ts';
import { optionNames, refuseUnknown } from '../option-names.ts';

/** Turns functions into a checked module, and leaves other code as it is. @throws LullError 'bad-input' */
export async function linkedAppCode(
  preflight: Preflight,
  code: AppSource,
): Promise<string | ObjectRef> {
  if (isObjectRef(code)) return code;
  const source = appSourceOf(code);
  if (typeof code === 'string') return source;
  const parts: unknown[] = typeof code === 'function' ? [code] : Object.values(code);
  return preflight.link(
    source,
    parts.filter((part) => typeof part === 'function'),
    'app',
  );
}

/** @throws LullError 'bad-input' if `code` has none of these forms */
function appSourceOf(code: unknown): string {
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
  refuseUnknown(parts, optionNames.appCode, 'app function');
  return Object.entries(parts)
    .filter(([, fn]) => typeof fn === 'function')
    .map(([name, fn]) => `export const ${name} = ${expressionOf(fn as () => unknown)};`)
    .join('\n');
}
