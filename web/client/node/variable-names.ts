import type { NameRules } from '../../kernel/lib/unknown-names.ts';

/** The environment variables of Node programs and the command line. */
export const variableNames: NameRules = {
  known: 'CERTIFICATE CREDENTIAL DEBUG GATEWAY IDENTITY NO_SANDBOX NOTIFY PEER URL'
    .split(' ')
    .map((name) => `LULL_${name}`),
  // The URL may be an invitation, without which jobs go to a public network.
  protective: ['LULL_URL'],
  noun: 'variable',
  isShared: true,
};
