// Removes what insert-polls.ts has added from function texts and errors.
import type { SandboxError } from '../../web/kernel/protocol/sandbox/sandbox-types.ts';
import { insertedTexts } from './insert-polls.ts';

const inserted = new RegExp(
  Object.values(insertedTexts)
    .map((text) => text.replaceAll(/[$(){}?*|]/g, String.raw`\$&`))
    .join('|'),
  'g',
);

export const removePolls = (text: string): string => text.replaceAll(inserted, '');

/** Makes `Function.prototype.toString` return what the author wrote. */
export function hidePollsInFunctions(prototype: { toString: () => string }): void {
  const { apply } = Reflect;
  const replacement: () => string = new Proxy(prototype.toString, {
    apply: (native, self) => removePolls(apply(native, self === replacement ? native : self, [])),
  });
  prototype.toString = replacement;
}

/** `error` is from `describeThrown`, and `source` from `insertPolls`. */
export function hidePollsInError(error: SandboxError, source: string): SandboxError {
  const lines = source.split(/\r\n|[\n\r\u2028\u2029]/);
  const stack = removePolls(error.stack).replaceAll(
    /(?<=[ (@]code:)(\d+):(\d+)(?=\)?$)/gm,
    (_, line: string, column: string) =>
      `${line}:${originalColumn(lines[Number(line) - 1] ?? '', Number(column))}`,
  );
  return { ...error, message: removePolls(error.message), stack };
}

function originalColumn(line: string, column: number): number {
  let shift = 0;
  // A stack can overflow inside a poll.
  for (const { index, 0: text } of line.matchAll(inserted))
    shift += Math.max(0, Math.min(text.length, column - 1 - index));
  return column - shift;
}
