// What is appended to a bundle, because it depends on all of its files.
import { failOnUncaughtMark } from '../../../data/values/uncaught-errors.ts';
import type { UnsetVariables } from './shims/node/own-process.ts';

/** The function that gives shims/node/own-process.ts its `UnsetVariables`. */
export const unsetVariablesName = 'lull$unsetVariables';

const mayCallBack =
  /\b(?:async|then|Promise|setTimeout|setInterval|queueMicrotask|addEventListener)\b/;
const listensAsInBrowsers =
  /(?:(?<![\w$.])|\b(?:self|globalThis)\.)addEventListener(?:\?\.)?\(\s*['"`](?:error|unhandledrejection)\b/;

const variableName = /\b[A-Z][A-Z\d_]*\b|(?<=\benv\W{1,3})\w+|(?<=\(\s*['"])\w+(?=['"])/g;
/** The constant start or end of a name, as in `SCALE_${n}` or `name + '_MAX'`. */
const nameFragment = /(?<=['"`])\w+(?=\$\{|['"`]\s*\+)|(?<=\}|\+\s*['"`])\w+(?=['"`])/g;

/** `ownCode` is the text of the user's own files. */
export function footerOf(bundle: string, ownCode: string, hasItems: boolean): string {
  let footer = '';
  if (bundle.includes(unsetVariablesName))
    footer += `\nfunction ${unsetVariablesName}() { return ${JSON.stringify(unsetVariablesIn(ownCode, bundle))}; }`;
  // Node's rule costs each item a turn of the event loop, which synchronous code is spared.
  if (hasItems && mayCallBack.test(bundle) && !listensAsInBrowsers.test(ownCode))
    footer += `\n// ${failOnUncaughtMark}: an uncaught error fails the item.`;
  return footer;
}

/** Only those that the code names, because the bundle must not tell donors which others are set. */
function unsetVariablesIn(code: string, bundle: string): UnsetVariables {
  // Comments and unused code are not sent, so their words must not be either.
  const sent = new Set(bundle.match(/\w+/g));
  const matches = (pattern: RegExp) =>
    [...new Set(code.match(pattern))].filter((word) => sent.has(word)).toSorted();
  const set = `^${Object.keys(process.env).join('$^')}$`.toUpperCase();
  return {
    names: matches(variableName).filter((name) => !(name in process.env)),
    fragments: matches(nameFragment)
      .flatMap((part) => [part, `^${part}`, `${part}$`])
      .filter((part) => !set.includes(part.toUpperCase())),
  };
}
