// The methods of an app that every front end forwards. /sdk.js includes this table, so it holds only plain data.
import type { AppCopy, AppInfo, AppSource, Upgraded } from '../sdk/app-types.ts';
import type { Finding } from '../sdk/usage-types.ts';
import type { AppSettings, RestartOptions, UpgradeOptions } from './app-spec.ts';
import type { Method } from './method.ts';

export interface AppMethods {
  /** Searches the network for it, without calling it. Rejects with 'not-found'. */
  find(): Promise<AppInfo>;
  /** Each call is done once, in the order in which this page makes them. Rejects with what the app throws, or with why nobody answers. */
  call(value: unknown): Promise<unknown>;
  /** Calls that deviate from those before, as far as this page has watched them. */
  findings(): Promise<Finding[]>;
  /** By its owner: replaces the code between two calls. Rejects if the new version does not start; the old one then goes on. */
  upgrade(code: AppSource, options?: UpgradeOptions): Promise<Upgraded>;
  /** By its owner. The state stays. */
  configure(settings: AppSettings): Promise<void>;
  /** By its owner: a new credential, which replaces any of that name. It is stored nowhere. */
  grant(name: string): Promise<string>;
  /** By its owner: lets this identity call without a credential. */
  allow(name: string, identity: string): Promise<void>;
  /** By its owner: takes back what `grant` or `allow` gave. */
  revoke(name: string): Promise<void>;
  /** By its owner: another tab takes over, after the app was copied there while it ran. */
  move(to?: string): Promise<{ readonly to: string }>;
  /** By its owner: the copies that run, the primary first. */
  copies(): Promise<AppCopy[]>;
  /** By its owner: it is forgotten everywhere. */
  end(): Promise<void>;
  /**
   * By its owner, when most of its keepers are gone for good: begins a new history from the best log that is online, without the calls that
   * only the others have. Rejects if there is none.
   */
  restart(options?: RestartOptions): Promise<void>;
}

export type AppMethod = keyof AppMethods;

const callerName = { type: 'string', description: "The caller's name." };

export const appMethods: Readonly<Record<AppMethod, Method>> = {
  find: { costly: true },
  call: { arity: 1 },
  findings: { costly: true },
  upgrade: { arity: 2, costly: true },
  configure: { arity: 1, costly: true, http: { summary: 'Changes its settings', body: 'AppSettings' } },
  grant: {
    arity: 1,
    costly: true,
    http: { summary: 'Invites a caller', body: callerName, returns: { type: 'string', description: 'Their credential, shown only once.' } },
  },
  allow: { arity: 2, costly: true },
  revoke: { arity: 1, costly: true, http: { summary: 'Revokes an invitation', body: callerName } },
  move: { arity: 1, costly: true },
  copies: { costly: true, http: { verb: 'get', summary: 'The running replicas, the primary first', returns: { type: 'array' } } },
  restart: {
    arity: 1,
    costly: true,
    http: { summary: 'Continues from the best log online, when most replicas are gone for good', body: 'AppRestart', bodyIsOptional: true },
  },
  end: { costly: true, http: { summary: 'Ends it and deletes its data' } },
};
