// Describes an item's error in plain data. The thrown value is untrusted: it can be anything,
// and even reading it may throw.
import { generatedCodeRefusal } from '../../web/data/values/allowed-globals.ts';
import { encodeErrorFields } from '../../web/data/values/error-fields.ts';
import {
  errorMessageCharsMax,
  errorNameCharsMax,
  errorStackCharsMax,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { SandboxError } from '../../web/protocol/sandbox/sandbox-types.ts';

export class LoadError extends Error {
  override readonly name = 'LoadError';
}
export class ResultError extends Error {
  override readonly name = 'ResultError';
}

/**
 * `codeUrl` is the blob URL from which the code was loaded. In the stack it is shown as `code`, and
 * lines from other blobs are left out.
 */
export function describeThrown(thrown: unknown, index: number, codeUrl: string): SandboxError {
  const ours = thrown instanceof LoadError || thrown instanceof ResultError;
  return {
    index,
    name: part(() => (isObject(thrown) ? thrown['name'] : 'Error'), 'Error').slice(
      0,
      errorNameCharsMax,
    ),
    message: part(
      () => (isObject(thrown) ? thrown['message'] : thrown),
      'The code threw a value that cannot be displayed.',
    ).slice(0, errorMessageCharsMax),
    stack: ours
      ? ''
      : tidied(
          part(() => (isObject(thrown) ? thrown['stack'] : ''), ''),
          codeUrl,
        ).slice(0, errorStackCharsMax),
  };
}

/** Adds the fields of what JavaScript code has thrown. `describe` is for the errors among them. */
export function withFields(
  error: SandboxError,
  thrown: unknown,
  describe: (inner: unknown) => SandboxError,
): SandboxError {
  const fields = encodeErrorFields(thrown, (inner) => {
    const { name, message, stack } = describe(inner);
    return { name, message, stack };
  });
  return fields === undefined ? error : { ...error, fields };
}

const tidied = (stack: string, codeUrl: string) =>
  codeUrl === ''
    ? ''
    : stack
        .slice(0, 4 * errorStackCharsMax)
        .split('\n')
        .filter((line) => !line.includes('blob:') || line.includes(codeUrl))
        .map((line) => line.replaceAll(codeUrl, 'code'))
        .join('\n');

const isObject = (value: unknown): value is Record<string, unknown> =>
  (typeof value === 'object' && value !== null) || typeof value === 'function';

/** What Chromium, Safari and Firefox say, none of which gives a remedy. */
const evalRefusal =
  /(?:Evaluating|Refused to evaluate) a string as JavaScript .*\n?|call to (?:eval|Function)\(\) blocked by CSP/;

function part(read: () => unknown, otherwise: string): string {
  try {
    const value = read();
    return value === undefined
      ? otherwise
      : String(value).replace(evalRefusal, generatedCodeRefusal);
  } catch {
    return otherwise;
  }
}
