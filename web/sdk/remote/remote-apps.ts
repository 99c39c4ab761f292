// Apps over a port. Functions become text here; everything else is checked and done in the site's frame.
import { isHex64 } from '../../kernel/lib/ids.ts';
import { sourceOf } from '../app-source.ts';
import { streamOf } from '../app-stream.ts';
import type { App, AppInfo, Apps, AppSource, HostOptions } from '../app-types.ts';
import { badInput } from '../errors.ts';
import { isRef } from '../given-files.ts';
import { checkOptions } from '../spec-checks.ts';
import type { PortCalls } from './port-calls.ts';
import type { AppMethod } from './port-protocol.ts';

/** `take` is given what the frame tells of them. */
export function remoteApps(calls: PortCalls): { readonly apps: Apps; take(told: readonly AppInfo[]): void } {
  let known: readonly AppInfo[] = [];
  const listeners = new Set<(apps: AppInfo[]) => void>();
  const alive = () => known.filter(({ ended }) => !ended);

  const app: Apps['app'] = (id, options) => {
    if (!isHex64(id)) throw badInput("An app's id has 64 hex digits.");
    checkOptions(options);
    const target = { id, credential: options?.credential };
    const ask = <Method extends AppMethod>(method: Method, args: readonly unknown[] = [], onStatus?: HostOptions['onStatus']) =>
      calls.call('app', [target, method, args], { onStatus }) as ReturnType<App[Method]>;
    const call: App['call'] = (value) => ask('call', [value]);
    return {
      id,
      get info() {
        return known.find((each) => each.id === id);
      },
      find: () => ask('find'),
      call,
      stream: (values) => streamOf(call, values),
      upgrade: async (code, given) => ask('upgrade', sendable(code, given), given?.onStatus),
      configure: (settings) => ask('configure', [settings]),
      grant: (name) => ask('grant', [name]),
      allow: (name, identity) => ask('allow', [name, identity]),
      revoke: (name) => ask('revoke', [name]),
      move: (to) => ask('move', [to]),
      copies: () => ask('copies'),
      restart: () => ask('restart'),
      end: () => ask('end'),
    };
  };

  return {
    apps: {
      host: async (code, given) => app((await calls.call('host', sendable(code, given), { onStatus: given?.onStatus })) as string),
      app,
      apps: alive,
      findApps: () => calls.call('findApps', []) as Promise<AppInfo[]>,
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
