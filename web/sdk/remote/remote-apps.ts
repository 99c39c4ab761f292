// The apps API over a port. Functions are serialised here; the site's frame validates and does
// everything else.
import { appMethods, type AppMethod, type AppMethods } from '../../api/app-methods.ts';
import { isHex64 } from '../../kernel/lib/ids.ts';
import { appSourceOf } from '../apps/serialize-app-code.ts';
import { pipelineCalls } from '../apps/pipeline-calls.ts';
import type { App, AppInfo, Apps, AppSource, HostOptions } from '../app-types.ts';
import { badInput } from '../errors.ts';
import { isObjectRef } from '../inputs/list-shared-files.ts';
import { checkOptions } from '../argument-checks.ts';
import type { PortCalls } from './port-calls.ts';

/** `take` receives the list of apps from each state update. */
export function remoteApps(calls: PortCalls): {
  readonly apps: Apps;
  take(told: readonly AppInfo[]): void;
} {
  let infos: readonly AppInfo[] = [];
  const listeners = new Set<(apps: AppInfo[]) => void>();
  const alive = () => infos.filter(({ ended }) => !ended);

  const app: Apps['app'] = (id, options) => {
    if (!isHex64(id)) throw badInput('An app id must be 64 hex digits.');
    checkOptions(options);
    const target = { id, credential: options?.credential };
    const request = (
      method: AppMethod,
      args: readonly unknown[],
      onStatus?: HostOptions['onStatus'],
    ) => calls.call('app', [target, method, args], { onStatus });
    const forwarded = Object.fromEntries(
      (Object.keys(appMethods) as AppMethod[]).map((method) => {
        const { arity: length = 0 } = appMethods[method];
        return [
          method,
          (...args: unknown[]) =>
            request(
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
        return infos.find((each) => each.id === id);
      },
      stream: (values) => pipelineCalls(forwarded.call, values),
      upgrade: async (code, raw) =>
        request('upgrade', sendable(code, raw), raw?.onStatus) as ReturnType<App['upgrade']>,
    };
  };

  return {
    apps: {
      host: async (code, raw) =>
        app(
          (await calls.call('host', sendable(code, raw), {
            onStatus: raw?.onStatus,
          })) as string,
        ),
      app,
      apps: alive,
      findApps: async () =>
        calls.supports('findApps') ? (calls.call('findApps', []) as Promise<AppInfo[]>) : alive(),
      onApps(listener) {
        listener(alive());
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
    },
    take(told) {
      infos = told;
      for (const listener of listeners) listener(alive());
    },
  };
}

function sendable(code: AppSource, raw: HostOptions | undefined): unknown[] {
  checkOptions(raw);
  const { onStatus: _, ...options } = raw ?? {};
  return [isObjectRef(code) ? code : appSourceOf(code), options];
}
