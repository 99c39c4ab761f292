import { unknownNamesIn, type NameRules } from '../../lib/unknown-names.ts';
import { badInput } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';

/** The environment variables of Node programs and the command line. */
const variableNames: NameRules = {
  known: 'CERTIFICATE CREDENTIAL DEBUG GATEWAY IDENTITY NO_SANDBOX NOTIFY URL'
    .split(' ')
    .map((name) => `LULL_${name}`),
  // The URL may be an invitation, without which jobs go to a public network.
  protective: ['LULL_URL'],
  noun: 'variable',
  isShared: true,
};

const warned = new Set<string>();

/**
 * Warns once of each misspelt variable, which may also be another program's.
 * @throws LullError 'bad-input' if ignoring one would expose something
 */
export function noticeMisspeltVariables(env: Environment, warn: (message: string) => void): void {
  for (const { message, exposes } of unknownNamesIn(env, variableNames)) {
    if (exposes) throw badInput(message);
    if (!warned.has(message)) warn(message);
    warned.add(message);
  }
}
