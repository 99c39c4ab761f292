// Removes what insert-polls.ts has added from function texts and errors.
import type { SandboxError } from '../../web/protocol/sandbox/sandbox-types.ts';
import { insertedTexts } from './insert-polls.ts';

const { apply } = Reflect;
const { replaceAll } = String.prototype;
const texts = Object.values(insertedTexts);

const inserted = new RegExp(
  texts.map((text) => text.replaceAll(/[$(){}?*|]/g, String.raw`\$&`)).join('|'),
  'g',
);

/**
 * Runs inside a job's `String(f)`, so it calls no built-in that the job may have replaced, and no
 * regular expression, which would overwrite `RegExp.$1`.
 */
export function removePolls(text: string): string {
  for (let i = 0; i < texts.length; i++) text = apply(replaceAll, text, [texts[i], '']) as string;
  return text;
}

/** Makes `Function.prototype.toString` return what the author wrote. */
export function hidePollsInFunctions(prototype: { toString: () => string }): void {
  const handler: ProxyHandler<() => string> = {
    apply: (native, self) => removePolls(apply(native, self === replacement ? native : self, [])),
  };
  // An inherited `get` or `has` would become a trap.
  const replacement: () => string = new Proxy(
    prototype.toString,
    Object.setPrototypeOf(handler, null) as typeof handler,
  );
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
