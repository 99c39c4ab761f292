// The JavaScript engine. Calls an ES module's default export for each item, or an app's `onCall`
// for each call.
import { LoadError } from '../item/describe-error.ts';
import { appOf, type AppModule } from './js-app.ts';
import { fixedSeedLine } from './detect-fixed-seed.ts';
import type { Engine, Program, EngineContext } from './engine.ts';

const fixedSeedWarning = (line: string) =>
  `Lull: \`${line.trim().slice(0, 80)}\` runs once in each worker, so items on different workers may draw the same numbers. Create the ` +
  'generator inside the function, seeded from the item. If it only makes constants, add `export const allowRandomAtLoad = true`.';

const NativeProxy = Proxy;

/** V8 inlines a small function into the item loop, where its own loops take 1.5 times as long. */
const withoutInlining = (run: Program['run']): Program['run'] =>
  new NativeProxy(run, Object.create(null) as ProxyHandler<Program['run']>);

/** A log belongs to an item, so the warning waits for the first one. */
function warningOnce(run: Program['run'], warn: () => void): Program['run'] {
  let hasWarned = false;
  return (item, task) => {
    if (!hasWarned) warn();
    hasWarned = true;
    return run(item, task);
  };
}

/**
 * For the `fetch` that the command line bundles with a job (web/client/node/bundler/shims). Unlike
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
    const { url, code, app, epochMs, seed, log } = context;
    const load = () =>
      import(/* @vite-ignore */ url) as Promise<
        { default?: unknown; allowRandomAtLoad?: unknown } & AppModule
      >;
    if (app) return appOf(load, { at: epochMs, chance: seed });
    provideSharedFiles(context);
    const module = await load();
    if (typeof module.default !== 'function')
      throw new LoadError(
        'The code has no default function: it must have `export default (item, task) => ...`.',
      );
    const run = withoutInlining(module.default as Program['run']);
    const allowRandomAtLoad = module.allowRandomAtLoad === true;
    const suspect = allowRandomAtLoad ? undefined : fixedSeedLine(code);
    return {
      run: suspect === undefined ? run : warningOnce(run, () => log(fixedSeedWarning(suspect))),
      allowRandomAtLoad,
      canPause: true,
    };
  },
};
