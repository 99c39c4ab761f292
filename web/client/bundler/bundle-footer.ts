// Builds the code that is appended to a bundle, because it depends on all of the bundle's files.
import { failOnUncaughtMark, failsOnUncaught } from '../../data/values/uncaught-errors.ts';
import { environmentFor, environmentName } from './environment.ts';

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
  if (hasItems && failsOnUncaught(bundle, ownCode))
    footer += `\n// ${failOnUncaughtMark}: an uncaught error fails the item.`;
  return footer;
}
