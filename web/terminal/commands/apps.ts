// Defines `lull host`, `lull call` and `lull apps`.
import {
  appSettings,
  restartOptions,
  type AppSettings,
  type RestartOptions,
} from '../../client/api/app-spec.ts';
import { parseJson } from '../../lib/encoding/exact-json.ts';
import { parseInvite } from '../../lib/identity/invite-link.ts';
import { defaultSiteUrl } from '../../client/node/site.ts';
import { credentialIn } from '../../data/text/app-link-credential.ts';
import {
  flagHelpOf,
  parseOptionFlags,
  UsageError,
  type CommandDefinition,
  type Invocation,
} from './definition.ts';
import {
  checkPageLink,
  siteFlags,
  parseSiteFlags,
  siteUrlOf,
  type SiteFlagValues,
} from './site-flags.ts';
import { programFlag, sharedFlag } from './submit.ts';

export interface HostCommand extends SiteFlagValues {
  readonly kind: 'host';
  /** The file of a module, or a command line. */
  readonly code: string;
  readonly shared: readonly string[];
  readonly programs: readonly string[];
  readonly settings: AppSettings;
  /** The id of the app to upgrade. */
  readonly upgrades: string | undefined;
}

export interface CallCommand extends SiteFlagValues {
  readonly kind: 'call';
  readonly id: string;
  readonly credential: string | undefined;
  /** Undefined: each line of standard input. */
  readonly line: string | undefined;
  /** Send lines as strings, even if they look like JSON. */
  readonly sendsText: boolean;
  /** Print responses as JSON, even if they are strings. */
  readonly printsJson: boolean;
}

/** The number of arguments that each action takes after the app. */
const actions = { end: 0, restart: 0, grant: 1, revoke: 1 } as const;

interface OwnerAction {
  readonly action: keyof typeof actions;
  readonly id: string;
  /** The caller's name, for grant and revoke. */
  readonly name: string;
  readonly restart: RestartOptions;
}

export interface AppsCommand extends SiteFlagValues {
  readonly kind: 'apps';
  readonly change?: OwnerAction;
}

export type AppCommand = HostCommand | CallCommand | AppsCommand;

/** A link also selects the site, unless --url is given. */
function parseAppReference(
  app: string,
  invocation: Invocation,
): SiteFlagValues & { readonly id: string } {
  const site = parseSiteFlags(invocation);
  const [, origin, id] =
    /^(?:(https?:\/\/[^/]+)\/apps\/)?([0-9a-f]{64})(?:[?#].*)?$/.exec(app) ?? [];
  if (id === undefined)
    throw new UsageError(
      'Missing or invalid app: expected an id of 64 hex digits, or the link to its page.',
    );
  checkPageLink(app, site);
  const namesSite =
    origin !== undefined &&
    !invocation.flags.has('url') &&
    (origin !== new URL(site.url ?? defaultSiteUrl).origin ||
      parseInvite(new URL(app).hash) !== undefined);
  return { ...site, id, url: namesSite ? siteUrlOf(app) : site.url };
}

const host: CommandDefinition<HostCommand> = {
  name: 'host',
  usage: '<module or command>',
  summary: "Host an app in donors' tabs and print its id",
  details:
    'A module must export onCall(call, state). A command runs a compiled program that responds to each line of its input.',
  examples: [
    'lull host poll.mjs --replicas 5 --access anybody',
    "lull host 'sqlite3 notes.db'",
    'lull host poll.mjs --upgrade $APP',
  ],
  flags: {
    App: {
      ...flagHelpOf(appSettings),
      '--invited': 'The same as --access invited.',
      '--args <json>': appSettings.args.description,
      ...sharedFlag,
      ...programFlag,
      '--upgrade <app>': 'Replace the code of an existing app, keeping its state.',
    },
    Site: siteFlags,
  },
  parse(invocation) {
    const { words, flags } = invocation;
    const [code, more] = words;
    if (code === undefined || more !== undefined)
      throw new UsageError(
        "Expected one module, or one command in quotes: lull host app.mjs, lull host 'sqlite3 notes.db'",
      );
    const [upgraded, args] = [flags.last('upgrade'), flags.json('args')];
    const { id: upgrades, ...site } =
      upgraded === undefined
        ? { ...parseSiteFlags(invocation), id: undefined }
        : parseAppReference(upgraded, invocation);
    const settings = {
      ...parseOptionFlags(appSettings, flags),
      ...(flags.has('invited') && { access: 'invited' as const }),
      ...(args !== undefined && { args: parseJson(args) }),
    };
    return {
      kind: 'host',
      ...site,
      code,
      shared: flags.all('shared'),
      programs: flags.all('program'),
      settings,
      upgrades,
    };
  },
};

const call: CommandDefinition<CallCommand> = {
  name: 'call',
  usage: '<app> [line]',
  summary: 'Call an app and print its response',
  details:
    '<app> is an id or a link. Without [line], each line of standard input is a call. If its owner has invited you, set LULL_CREDENTIAL to your credential.',
  examples: ["lull call $APP 'select count(*) from notes'", 'lull call $APP --json < calls.ndjson'],
  flags: {
    Calls: {
      '--lines': 'Send each line as a string, even if it is valid JSON.',
      '--json': 'Print one line of JSON per call; {"error": …} if it failed.',
    },
    Site: siteFlags,
  },
  parse(invocation) {
    const { words, flags, env } = invocation;
    const [app, line, more] = words;
    if (app === undefined || more !== undefined)
      throw new UsageError(
        "Expected an app and at most one call, in quotes: lull call <app> 'select 1'",
      );
    const credential = credentialIn(app) ?? (env['LULL_CREDENTIAL'] || undefined);
    return {
      kind: 'call',
      ...parseAppReference(app, invocation),
      credential,
      line,
      sendsText: flags.has('lines'),
      printsJson: flags.has('json'),
    };
  },
};

const apps: CommandDefinition<AppsCommand> = {
  name: 'apps',
  usage: '[action app [name]]',
  summary: 'List apps as JSON Lines, or manage one of your apps',
  details:
    'The actions are end <app>, restart <app>, grant <app> <name> and revoke <app> <name>. grant prints a credential for the caller. Use restart if keepers are permanently gone: calls that only they have are lost.',
  examples: ['lull apps', 'lull apps grant $APP Ada', 'lull apps end $APP'],
  flags: { Restart: flagHelpOf(restartOptions), Site: siteFlags },
  parse(invocation) {
    const [first, ...rest] = invocation.words;
    const restart = parseOptionFlags(restartOptions, invocation.flags);
    if (first !== 'restart' && Object.keys(restart).length > 0)
      throw new UsageError('--from-snapshot and --history work only with "lull apps restart".');
    if (first === undefined) return { kind: 'apps', ...parseSiteFlags(invocation) };
    const [app = '', name = ''] = rest;
    const action = first as OwnerAction['action'];
    if (rest.length - 1 !== actions[action])
      throw new UsageError(
        'Invalid action for "lull apps". Expected end <app>, restart <app>, grant <app> <name> or revoke <app> <name>.',
      );
    const { id, ...site } = parseAppReference(app, invocation);
    return { kind: 'apps', ...site, change: { action, id, name, restart } };
  },
};

export const appCommands = [host, call, apps];
