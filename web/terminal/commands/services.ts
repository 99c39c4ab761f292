// Defines `lull peers`, `lull services` and `lull request`.
import { callTimeoutMsMax, userRequestTimeoutMs } from '../../protocol/limits.ts';
import { parseIntegerArgument, UsageError, type CommandDefinition } from './definition.ts';
import { siteFlags, parseSiteFlags, type SiteFlagValues } from './site-flags.ts';

export interface PeersCommand extends SiteFlagValues {
  readonly kind: 'peers';
  readonly machines: boolean;
  readonly json: boolean;
}

export interface ServicesCommand extends SiteFlagValues {
  readonly kind: 'services';
  readonly peer: string | undefined;
  readonly json: boolean;
}

export interface RequestCommand extends SiteFlagValues {
  readonly kind: 'request';
  readonly uri: string;
  readonly verb: string | undefined;
  readonly value: string | undefined;
  readonly timeoutMs: number;
}

function checkWordCount(words: readonly string[], max: number): void {
  if (words.length > max) throw new UsageError(`Unexpected argument "${words[max]}".`);
}

const peers: CommandDefinition<PeersCommand> = {
  name: 'peers',
  usage: '',
  summary: 'List the other peers of the network, with their URIs',
  examples: ['lull peers', 'lull peers --machines'],
  flags: {
    Output: {
      '--machines':
        'List the machines of the Network page instead: their states, cores and speeds.',
      '--json': 'Print one line of JSON per peer or machine.',
    },
    Site: siteFlags,
  },
  parse(invocation) {
    checkWordCount(invocation.words, 0);
    const { flags } = invocation;
    return {
      kind: 'peers',
      ...parseSiteFlags(invocation),
      machines: flags.has('machines'),
      json: flags.has('json'),
    };
  },
};

const services: CommandDefinition<ServicesCommand> = {
  name: 'services',
  usage: '[peer]',
  summary: "List a peer's services, and the verbs that you may use",
  details: '[peer] is an id, or a URI from "lull peers". Default: the peer of this command.',
  examples: ['lull services $PEER'],
  flags: { Output: { '--json': 'Print one line of JSON per service.' }, Site: siteFlags },
  parse(invocation) {
    const { words, flags } = invocation;
    checkWordCount(words, 1);
    return {
      kind: 'services',
      ...parseSiteFlags(invocation),
      peer: words[0],
      json: flags.has('json'),
    };
  },
};

const request: CommandDefinition<RequestCommand> = {
  name: 'request',
  usage: '<uri> [verb] [value]',
  summary: 'Send a request to a service and print its reply as JSON',
  details: 'The default verb is get. A value that is not valid JSON is sent as a string.',
  examples: [
    'lull request $PEER/clock/time',
    "lull request $PEER/storage/values/tide replace '[6, 18]'",
  ],
  flags: {
    Request: {
      '--reply-timeout <seconds>': `How long to wait for the reply. Default: ${userRequestTimeoutMs / 1_000}.`,
    },
    Site: siteFlags,
  },
  parse(invocation) {
    const { words, flags } = invocation;
    const [uri, verb, value] = words;
    if (uri === undefined)
      throw new UsageError('Expected a URI: lull request lull://self/self/clock/time');
    checkWordCount(words, 3);
    const seconds = flags.last('reply-timeout');
    const timeoutMs =
      seconds === undefined
        ? userRequestTimeoutMs
        : 1_000 * parseIntegerArgument('--reply-timeout', seconds, 1, callTimeoutMsMax / 1_000);
    return { kind: 'request', ...parseSiteFlags(invocation), uri, verb, value, timeoutMs };
  },
};

export const peerCommands = [peers, services, request];
