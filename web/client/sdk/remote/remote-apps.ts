// The apps API over a port. Functions are serialised here; the site's frame validates and does
// everything else.
import { localSettings } from '../../../data/values/local-settings.ts';
import { appMethods, type AppMethod, type AppMethods } from '../../api/app-methods.ts';
import { linkedAppCode } from '../apps/serialize-app-code.ts';
import { pipelineCalls } from '../apps/pipeline-calls.ts';
import type { App, AppInfo, Apps, AppSource, HostOptions } from '../../api/app-types.ts';
import { checkOptions } from '../argument-checks.ts';
import { refuseUnsendable } from '../inputs/unsendable-item.ts';
import { snapshot } from '../lib/snapshot.ts';
import type { PortCalls } from './port-calls.ts';
import type { Preflight } from '../functions/preflight.ts';
import { checkAppTarget } from '../apps/check-app-target.ts';

/** `take` receives the list of apps from each state update. */
export function remoteApps(
  calls: PortCalls,
  preflight: Preflight,
): {
  readonly apps: Apps;
  take(told: readonly AppInfo[]): void;
} {
  let infos: readonly AppInfo[] = [];
  const listeners = new Set<(apps: AppInfo[]) => void>();
  const alive = () => infos.filter(({ ended }) => !ended);

  const app: Apps['app'] = (id, options) => {
    checkAppTarget(id, options);
    const target = { id, credential: options?.credential };
    const request = async (
      method: AppMethod,
      args: readonly unknown[],
      onStatus?: HostOptions['onStatus'],
    ) => {
      if (method === 'call') refuseUnsendable(args[0], 'The call');
      if (method === 'configure') refuseUnsendable(Object(args[0]).args, 'The arguments');
      return calls.call('app', [target, method, snapshot(args)], { onStatus });
    };
    const forwarded = Object.fromEntries(
      Object.entries(appMethods).map(([method, { arity: length = 0 }]) => {
        const fitted = (args: unknown[]) => Array.from({ length }, (_, at) => args[at]);
        return [method, (...args: unknown[]) => request(method as AppMethod, fitted(args))];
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
        request(
          'upgrade',
          await sendable(preflight, code as AppSource, raw),
          raw?.onStatus,
        ) as ReturnType<App['upgrade']>,
    };
  };

  return {
    apps: {
      async host(code, raw) {
        checkOptions(raw);
        const options = { ...raw, ...localSettings(raw) };
        const args = await sendable(preflight, code as AppSource, options);
        return app(
          (await calls.call('host', args, { onStatus: raw?.onStatus })) as string,
        ) as App<never>;
      },
      app,
      apps: alive,
      findApps: async () => calls.call('findApps', []) as Promise<AppInfo[]>,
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

async function sendable(
  preflight: Preflight,
  code: AppSource,
  raw: HostOptions | undefined,
): Promise<unknown[]> {
  checkOptions(raw);
  const { onStatus: _, ...options } = raw ?? {};
  refuseUnsendable(options.args, 'The arguments');
  const captured = snapshot(options);
  return [await linkedAppCode(preflight, code), captured];
}
