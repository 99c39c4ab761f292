// Builds the code that is appended to a bundle, because it depends on all of the bundle's files.
import { failOnUncaughtMark } from '../../../data/values/uncaught-errors.ts';
import { environmentFor, environmentName } from './environment.ts';

const mayCallBack =
  /\b(?:async|then|Promise|setTimeout|setInterval|queueMicrotask|addEventListener)\b/;
const listensAsInBrowsers =
  /(?:(?<![\w$.])|\b(?:self|globalThis)\.)addEventListener(?:\?\.)?\(\s*['"`](?:error|unhandledrejection)\b/;

/** Returns the code to append to `bundle`. `ownCode` is the text of the user's own files. */
export function footerOf(
  bundle: string,
  ownCode: string,
  hasItems: boolean,
  args: readonly string[],
): string {
  let footer = '';
  if (bundle.includes(environmentName))
    footer += `\nfunction ${environmentName}() { return ${JSON.stringify(environmentFor(ownCode, bundle, args))}; }`;
  // Node's rule for uncaught errors costs each item a turn of the event loop, which synchronous
  // code is spared.
  if (hasItems && mayCallBack.test(bundle) && !listensAsInBrowsers.test(ownCode))
    footer += `\n// ${failOnUncaughtMark}: an uncaught error fails the item.`;
  return footer;
}
