// The apps API over a port. Functions are serialised here; the site's frame validates and does everything else.
import { appMethods, type AppMethod, type AppMethods } from '../../api/app-methods.ts';
import { isHex64 } from '../../kernel/lib/ids.ts';
import { sourceOf } from '../app-source.ts';
import { streamOf } from '../app-stream.ts';
import type { App, AppInfo, Apps, AppSource, HostOptions } from '../app-types.ts';
import { badInput } from '../errors.ts';
import { isRef } from '../given-files.ts';
import { checkOptions } from '../argument-checks.ts';
import type { PortCalls } from './port-calls.ts';

/** `take` receives the list of apps from each state update. */
export function remoteApps(calls: PortCalls): { readonly apps: Apps; take(told: readonly AppInfo[]): void } {
  let known: readonly AppInfo[] = [];
  const listeners = new Set<(apps: AppInfo[]) => void>();
  const alive = () => known.filter(({ ended }) => !ended);

  const app: Apps['app'] = (id, options) => {
    if (!isHex64(id)) throw badInput('An app id must be 64 hex digits.');
    checkOptions(options);
    const target = { id, credential: options?.credential };
    const ask = (method: AppMethod, args: readonly unknown[], onStatus?: HostOptions['onStatus']) =>
      calls.call('app', [target, method, args], { onStatus });
    const forwarded = Object.fromEntries(
      (Object.keys(appMethods) as AppMethod[]).map((method) => {
        const { arity: length = 0 } = appMethods[method];
        return [
          method,
          (...args: unknown[]) =>
            ask(
              method,
              Array.from({ length }, (_, at) => args[at]),
            ),
        ];
      }),
    ) as unknown as AppMethods;
    return {
      ...forwarded,
      id,
      get info() {
        return known.find((each) => each.id === id);
      },
      stream: (values) => streamOf(forwarded.call, values),
      upgrade: async (code, given) => ask('upgrade', sendable(code, given), given?.onStatus) as ReturnType<App['upgrade']>,
    };
  };

  return {
    apps: {
      host: async (code, given) => app((await calls.call('host', sendable(code, given), { onStatus: given?.onStatus })) as string),
      app,
      apps: alive,
      findApps: async () => (calls.supports('findApps') ? (calls.call('findApps', []) as Promise<AppInfo[]>) : alive()),
      onApps(listener) {
        listener(alive());
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
    },
    take(told) {
      known = told;
      for (const listener of listeners) listener(alive());
    },
  };
}

function sendable(code: AppSource, given: HostOptions | undefined): unknown[] {
  checkOptions(given);
  const { onStatus: _, ...options } = given ?? {};
  return [isRef(code) ? code : sourceOf(code), options];
}
