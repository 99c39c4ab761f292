// Defines `lull gateway`.
import { parseIntegerArgument, UsageError, type CommandDefinition } from './definition.ts';
import {
  identityFlag,
  localFlag,
  parseSiteFlags,
  urlFlag,
  type SiteFlagValues,
} from './site-flags.ts';

export interface GatewayCommand extends SiteFlagValues {
  readonly kind: 'gateway';
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  /** Exit when standard input closes, which means that the parent process is gone. */
  readonly attached: boolean;
  readonly local: boolean;
}

export const gateway: CommandDefinition<GatewayCommand> = {
  name: 'gateway',
  usage: '',
  summary: 'Start a local HTTP API for programs in any language',
  details:
    'The gateway writes its address and token to lull/gateway in the settings folder, and describes its routes at /openapi.json.',
  examples: ['lull gateway --port 8800'],
  flags: {
    Gateway: {
      '--port <n>': 'Port to listen on. Default: any free port.',
      '--host <address>': 'Address to listen on. Default: 127.0.0.1 (this machine only).',
      '--attached': 'Exit when standard input closes, once other peers have its jobs and files.',
    },
    Site: { ...urlFlag, ...identityFlag, ...localFlag },
  },
  parse(invocation) {
    const { words, flags } = invocation;
    if (words.length > 0)
      throw new UsageError(`Unexpected argument "${words[0]}": lull gateway takes only options.`);
    return {
      kind: 'gateway',
      ...parseSiteFlags(invocation),
      host: flags.last('host') ?? '127.0.0.1',
      port: parseIntegerArgument('--port', flags.last('port') ?? '0', 0, 65_535),
      attached: flags.has('attached'),
      local: flags.has('local'),
    };
  },
};
