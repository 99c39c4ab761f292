// Decides what a bundle learns about its submitter's environment and arguments. Donors are
// strangers, so that is only what cannot be a secret, and only about the variables and flags that
// the code names.
import { host } from './host.ts';
import type { Environment } from './shims/node/own-process.ts';

/** The function that gives shims/node/own-process.ts its `Environment`. */
export const environmentName = 'lull$environment';

const switchValue =
  /^(?:\d?|\*|true|false|yes|no|on|off|trace|debug|verbose|info|warn(?:ing)?|error|quiet|silent)$/i;

/** Whether the variable is set to something that stays on this machine. */
export const isWithheld = (name: string): boolean =>
  name !== 'NODE_ENV' &&
  Object.hasOwn(host.variables(), name) &&
  !switchValue.test(host.variables()[name]!);

const variableName = /\b[A-Z][A-Z\d_]*\b|(?<=\benv\W{1,3})\w+|(?<=\(\s*['"])\w+(?=['"])/g;
/** Matches the constant start or end of a name, as in `SCALE_${n}` or `name + '_MAX'`. */
const nameFragment = /(?<=['"`])\w+(?=\$\{|['"`]\s*\+)|(?<=\}|\+\s*['"`])\w+(?=['"`])/g;
const flagName = /(?<=['"`])--?\w[\w-]*(?=['"`])/g;

/**
 * Returns what the bundle may know of its environment. `code` is the text of the user's own files,
 * and `args` are the arguments of the user's program.
 */
export function environmentFor(code: string, bundle: string, args: readonly string[]): Environment {
  // Comments and unused code are not sent, so their words must not be either.
  const sent = new Set(bundle.match(/\w+/g));
  const matches = (pattern: RegExp) =>
    [...new Set(code.match(pattern))]
      .filter((text) => text.match(/\w+/g)!.every((word) => sent.has(word)))
      .toSorted();
  const set = `^${Object.keys(host.variables()).join('$^')}$`.toUpperCase();
  const absentFlags = /\bargv\b/.test(code)
    ? matches(flagName).filter((flag) => !args.includes(flag))
    : [];
  return {
    variables: matches(variableName)
      .filter((name) => name !== 'NODE_ENV' && !isWithheld(name))
      .map((name) => [
        name,
        Object.hasOwn(host.variables(), name) ? host.variables()[name]! : null,
      ]),
    unsetFragments: matches(nameFragment)
      .flatMap((part) => [part, `^${part}`, `${part}$`])
      .filter((part) => !set.includes(part.toUpperCase())),
    absentFlags: args.length > 0 ? absentFlags : null,
  };
}
