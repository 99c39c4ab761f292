// The methods of an app that every front end forwards. /sdk.js includes this table, so it holds
// only plain data.
import type { AppCopy, AppInfo, AppSource, Upgraded } from './app-data.ts';
import type { Finding } from './usage-types.ts';
import type { AppSettings, RestartOptions, UpgradeOptions } from './app-spec.ts';
import type { MethodDescriptor } from './method.ts';

export interface AppMethods<Answer = unknown> {
  /** Searches the network for the app without calling it. Rejects with code 'not-found'. */
  find(): Promise<AppInfo>;
  /**
   * Each call runs exactly once, in the order in which this page makes them. Rejects with the app's
   * error, or with the reason why it does not respond.
   */
  call(value: unknown): Promise<Answer>;
  /**
   * Resolves when this page has sent the files of the app that it has hosted, and may be closed. The
   * app responds before that.
   */
  uploaded(): Promise<void>;
  /** Anomalies among the calls that this page has observed. */
  findings(): Promise<Finding[]>;
  /**
   * Owner only. Replaces the code between two calls. Rejects if the new version does not start; the
   * old one then keeps running.
   */
  upgrade<Args = unknown>(
    code: AppSource<unknown, Args>,
    options?: UpgradeOptions & { readonly args?: Args },
  ): Promise<Upgraded>;
  /** Owner only. Changes the settings and preserves the state. */
  configure(settings: AppSettings): Promise<void>;
  /**
   * Owner only. Returns a new credential, which is not stored anywhere. Rejects with code
   * 'conflict' if the name is in use.
   */
  grant(name: string): Promise<string>;
  /** Owner only. Lets this identity call without a credential. */
  allow(name: string, identity: string): Promise<void>;
  /** Owner only. Revokes the access given by `grant` or `allow`. */
  revoke(name: string): Promise<void>;
  /** Owner only. Copies the running app to another tab, which then takes over. */
  move(to?: string): Promise<{ readonly to: string }>;
  /** Owner only. Lists the running replicas, the primary first. */
  copies(): Promise<AppCopy[]>;
  /** Owner only. Ends the app and deletes its data everywhere. */
  end(): Promise<void>;
  /**
   * Owner only, for when most keepers are permanently gone. Starts a new history from the most
   * complete log that is online, and loses the calls that only other logs have. Rejects if no log
   * is online.
   */
  restart(options?: RestartOptions): Promise<void>;
}

export type AppMethod = keyof AppMethods;

const callerName = { type: 'string', description: "The caller's name." };

export const appMethods: Readonly<Record<AppMethod, MethodDescriptor>> = {
  find: { costly: true },
  call: { arity: 1 },
  uploaded: {},
  findings: { costly: true },
  upgrade: { arity: 2, costly: true },
  configure: {
    arity: 1,
    costly: true,
    http: { summary: "Changes the app's settings", body: 'AppSettings' },
  },
  grant: {
    arity: 1,
    costly: true,
    http: {
      summary: 'Invites a caller',
      body: callerName,
      returns: { type: 'string', description: 'The credential, shown only once.' },
    },
  },
  allow: { arity: 2, costly: true },
  revoke: { arity: 1, costly: true, http: { summary: 'Revokes an invitation', body: callerName } },
  move: { arity: 1, costly: true },
  copies: {
    costly: true,
    http: {
      verb: 'get',
      summary: 'The running replicas, the primary first',
      returns: { type: 'array' },
    },
  },
  restart: {
    arity: 1,
    costly: true,
    http: {
      summary: 'Restarts from the best log online, after most replicas are lost',
      body: 'AppRestart',
      bodyIsOptional: true,
    },
  },
  end: { costly: true, http: { summary: 'Ends the app and deletes its data' } },
};
