// The JavaScript engine. Calls an ES module's default export for each item, or an app's `onCall`
// for each call.
import { callableOf } from '../../web/data/text/code/task-passing.ts';
import { LoadError } from '../item/describe-error.ts';
import { appOf, type AppModule } from './js-app.ts';
import type { Engine, Program, EngineContext } from './engine.ts';

const NativeProxy = Proxy;

/** V8 inlines a small function into the item loop, where its own loops take 1.5 times as long. */
const withoutInlining = (run: Program['run']): Program['run'] =>
  new NativeProxy(run, Object.create(null) as ProxyHandler<Program['run']>);

/**
 * For the `fetch` that the command line bundles with a job (web/client/bundler/shims). Unlike
 * `task.read`, it works while the code loads.
 */
function provideSharedFiles({ shared, packed, read }: EngineContext): void {
  const readSharedFile = (path: unknown) => {
    const packedFile = packed?.find(path);
    if (packedFile !== undefined) return packed!.read(packedFile);
    const index = shared.findIndex((file) => file.role === 'data' && file.path === path);
    if (index < 0) return undefined;
    const { bytes } = shared[index]!;
    return bytes === 0 ? Promise.resolve(new Uint8Array(0)) : read(index, 0, bytes);
  };
  Object.defineProperty(globalThis, Symbol.for('lull.readSharedFile'), {
    value: readSharedFile,
    configurable: true,
  });
}

export const js: Engine = {
  async open(context) {
    const { url, app, epochMs, seed } = context;
    const load = () =>
      import(/* @vite-ignore */ url) as Promise<
        { default?: unknown; allowRandomAtLoad?: unknown; lullWithoutTask?: unknown } & AppModule
      >;
    if (app) return appOf(load, { at: epochMs, chance: seed });
    provideSharedFiles(context);
    const module = await load();
    if (typeof module.default !== 'function')
      throw new LoadError(
        'The code has no default function: it must have `export default (item, task) => ...`.',
      );
    return {
      run: callableOf(withoutInlining(module.default as Program['run']), module),
      allowRandomAtLoad: module.allowRandomAtLoad === true,
      canPause: true,
    };
  },
};
