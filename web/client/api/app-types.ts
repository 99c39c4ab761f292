// The public types of apps: long-running programs that several donors replicate.
import type { AppMethods } from './app-methods.ts';
import type { HostOptions } from './app-spec.ts';
import type { AppInfo, AppSource } from './app-data.ts';

export type * from './app-data.ts';
export type { AppSettings, HostOptions, RestartOptions, UpgradeOptions } from './app-spec.ts';

export interface App<Answer = unknown> extends AppMethods<Answer> {
  readonly id: string;
  /** Undefined until this tab has learned of the app. */
  readonly info: AppInfo | undefined;
  /**
   * Sends the calls without waiting for each response, and yields the responses in order. Throws at
   * the first failed call.
   */
  stream(calls: Iterable<unknown> | AsyncIterable<unknown>): AsyncIterable<Answer>;
}

export interface Apps {
  /**
   * Runs an app, replicated in the tabs of several donors. Resolves when a donor keeps it. On the
   * site's own pages, large files may still be on their way: see `App.uploaded`.
   */
  host<Answer = unknown, Args = unknown>(
    code: AppSource<Answer, Args>,
    options?: HostOptions & { readonly args?: Args },
  ): Promise<App<Awaited<Answer>>>;
  app(id: string, options?: { readonly credential?: string | undefined }): App;
  /** The apps known so far: this group's, your own, and those that this page has opened. */
  apps(): AppInfo[];
  /** Like `apps`, after searching the whole network for your own. */
  findApps(): Promise<AppInfo[]>;
  /**
   * Calls the listener immediately and after each change, until the returned function is called.
   */
  onApps(listener: (apps: AppInfo[]) => void): () => void;
}
