// `lull gateway`.
import { integerOf, UsageError, type CommandDefinition } from './definition.ts';
import { identityFlag, localFlag, siteOf, urlFlag, type OfSite } from './site-flags.ts';

export interface GatewayCommand extends OfSite {
  readonly kind: 'gateway';
  readonly host: string;
  /** 0: any that is free. */
  readonly port: number;
  /** Ends when standard input does: whoever started it is gone then. */
  readonly attached: boolean;
  readonly local: boolean;
}

export const gateway: CommandDefinition<GatewayCommand> = {
  name: 'gateway',
  usage: '',
  summary: 'Start a local HTTP API, for programs in any language',
  details: 'It writes its address and token to lull/gateway in the settings folder, and describes its routes at /openapi.json.',
  examples: ['lull gateway --port 8800'],
  flags: {
    Gateway: {
      '--port <n>': 'Default: any free port.',
      '--host <address>': 'Default: 127.0.0.1, which only programs of this machine reach.',
      '--attached': 'Exit when standard input ends.',
    },
    Site: { ...urlFlag, ...identityFlag, ...localFlag },
  },
  parse(invocation) {
    const { words, flags } = invocation;
    if (words.length > 0) throw new UsageError(`Unexpected argument "${words[0]}": lull gateway takes only options.`);
    return {
      kind: 'gateway',
      ...siteOf(invocation),
      host: flags.last('host') ?? '127.0.0.1',
      port: integerOf('--port', flags.last('port') ?? '0', 0, 65_535),
      attached: flags.has('attached'),
      local: flags.has('local'),
    };
  },
};
