// The command lines of `lull host`, `lull call` and `lull apps`, as data.
import { parseInvite } from '../kernel/lib/invite.ts';
import type { AppSettings } from '../sdk/app-types.ts';
import { credentialIn } from '../text/app-link.ts';
import { jsonOf, siteOf, UsageError, wholeOf } from './argument-values.ts';
import type { OfSite, Values } from './arguments.ts';

export interface HostCommand extends OfSite {
  readonly kind: 'host';
  /** The file of a module, or a command line. */
  readonly code: string;
  readonly shared: readonly string[];
  readonly programs: readonly string[];
  readonly settings: AppSettings;
  /** The app of which this is the next version. */
  readonly upgrades: string | undefined;
}

export interface CallCommand extends OfSite {
  readonly kind: 'call';
  readonly id: string;
  readonly credential: string | undefined;
  /** Undefined: each line of standard input. */
  readonly line: string | undefined;
  /** Lines are texts, even if they look like JSON. */
  readonly sendsText: boolean;
  /** Answers are JSON, even if they are texts. */
  readonly printsJson: boolean;
}

/** With the number of words that follow the app. */
const actions = { end: 0, restart: 0, grant: 1, revoke: 1 } as const;

export interface OwnerAction {
  readonly action: keyof typeof actions;
  readonly id: string;
  /** Of a caller. */
  readonly name: string;
}

export type AppCommand = HostCommand | CallCommand | (OfSite & { readonly kind: 'apps'; readonly change?: OwnerAction });

/** @throws UsageError */
export function appCommandOf(
  kind: AppCommand['kind'],
  words: readonly string[],
  values: Values,
  site: OfSite,
  env: Readonly<Record<string, string | undefined>>,
): AppCommand {
  /** A link also says which site it is, unless --url does. */
  const named = (app: string) => {
    const [, origin, id] = /^(?:(https?:\/\/[^/]+)\/apps\/)?([0-9a-f]{64})(?:#.*)?$/.exec(app) ?? [];
    if (id === undefined) throw new UsageError('An app is named by its id of 64 hex digits, or by the link to its page.');
    const saysSite =
      origin !== undefined &&
      values.url === undefined &&
      (origin !== new URL(site.url).origin || parseInvite(new URL(app).hash) !== undefined);
    return { id, url: saysSite ? siteOf(app.replace(/#credential=.*/, '')) : site.url };
  };
  const [first, ...rest] = words;
  switch (kind) {
    case 'host': {
      if (first === undefined || rest.length > 0)
        throw new UsageError("Name one module, or one command in quotes: lull host app.mjs, lull host 'sqlite3 notes.db'");
      const { id: upgrades, url } = values.upgrade === undefined ? { id: undefined, url: site.url } : named(values.upgrade);
      return {
        ...site,
        url,
        kind,
        code: first,
        shared: values.shared ?? [],
        programs: values.program ?? [],
        settings: settingsOf(values),
        upgrades,
      };
    }
    case 'call': {
      if (first === undefined || rest.length > 1) throw new UsageError("Name the app, and one call in quotes: lull call <app> 'select 1'");
      const credential = credentialIn(first) ?? (env['LULL_CREDENTIAL'] || undefined);
      return {
        ...site,
        ...named(first),
        kind,
        credential,
        line: rest[0],
        sendsText: values.lines === true,
        printsJson: values.json === true,
      };
    }
    case 'apps': {
      if (first === undefined) return { ...site, kind };
      const [app = '', name = ''] = rest;
      const action = first as OwnerAction['action'];
      if (rest.length - 1 !== actions[action])
        throw new UsageError('After "lull apps" comes nothing, or: end <app>, restart <app>, grant <app> <name>, revoke <app> <name>.');
      const { id, url } = named(app);
      return { ...site, url, kind, change: { action, id, name } };
    }
  }
}

const settingsOf = ({ name, replicas, 'call-seconds': seconds, memory, args, invited }: Values): AppSettings => ({
  ...(name !== undefined && { name }),
  ...(replicas !== undefined && { replicas: wholeOf('--replicas', replicas, 1) }),
  ...(seconds !== undefined && { callMs: 1_000 * wholeOf('--call-seconds', seconds, 1) }),
  ...(memory !== undefined && { memoryMiB: wholeOf('--memory', memory, 1) }),
  ...(args !== undefined && { args: jsonOf(args) }),
  ...(invited === true && { access: 'invited' }),
});
