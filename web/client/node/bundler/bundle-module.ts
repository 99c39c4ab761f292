// Bundles a module on disk with the packages that are installed beside it.
import { readFile, realpath, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import type { JobSpec, SharedData } from '../../api/types.ts';
import type { Builder, BundleOptions } from '../../bundler/build-bundle.ts';
import type { Bundle } from '../../bundler/bundle-on-host.ts';
import type { Assets } from '../../bundler/trial.ts';
import { mapStack } from '../../bundler/source-map.ts';
import { trialLoad, type FileReader } from './trial-load.ts';

/** More would outlast the trial, and compiling WebAssembly cannot be interrupted. */
const trialBytesMax = 12 * 2 ** 20;

export interface BundledModule extends Pick<Bundle, 'code' | 'assets' | 'jobCode'> {
  /** Maps a stack trace from the sandbox to the user's source files. */
  readonly mapStack: (stack: string) => string;
}

interface ModuleOptions extends Omit<BundleOptions, 'shared' | 'trialLoad'> {
  /** The job's shared files; absent for code that cannot read any. */
  readonly shared?: JobSpec['shared'] | undefined;
}

/**
 * `text` is the content of `file`, and is sent unchanged if it needs nothing else.
 * @throws LullError 'bad-input' for an import that cannot be resolved, or cannot work in the sandbox
 */
export async function bundleModule(
  file: string,
  text: string,
  { shared, programArguments = process.argv.slice(2), ...options }: ModuleOptions = {},
): Promise<BundledModule> {
  // Its parser would slow down the start of every command.
  const { bundleOnHost } = await import('../../bundler/bundle-on-host.ts');
  // A pipe has no real path.
  const entry = await realpath(file).catch(() => file);
  const { code, assets, jobCode, map } = await bundleOnHost(loadBuilder, entry, text, {
    ...options,
    programArguments,
    shared:
      shared &&
      Object.fromEntries(Object.entries(shared).map(([path, data]) => [path, sizeOf(data)])),
    trialLoad: (bundle, files) => trialLoad(bundle, readersOf(shared ?? {}, files)),
  });
  const inOwnText = (stack: string) =>
    stack.replaceAll(/\bcode(?=:\d+:\d+)/g, () => basename(file));
  return { code, assets, jobCode, mapStack: map ? (stack) => mapStack(stack, map) : inOwnText };
}

async function loadBuilder(): Promise<Builder> {
  const [{ builderOn }, { nodeHost }] = await Promise.all([
    import('../../bundler/build-bundle.ts'),
    import('./node-host.ts'),
  ]);
  return builderOn(nodeHost);
}

const sizeOf = (data: SharedData): number =>
  typeof data === 'string'
    ? Buffer.byteLength(data)
    : data instanceof Uint8Array
      ? data.length
      : data.size;

export function readersOf(
  shared: Readonly<Record<string, SharedData>>,
  assets: Assets,
): Map<string, FileReader> {
  let bytes = 0;
  const read = async (path: string) => {
    const asset = assets[path];
    const size =
      typeof asset === 'string' ? (await stat(asset)).size : sizeOf(asset ?? shared[path]!);
    bytes += size;
    if (bytes > trialBytesMax) return undefined;
    const data = typeof asset === 'string' ? await readFile(asset) : (asset ?? shared[path]!);
    if (typeof data === 'object' && 'object' in data) return undefined;
    return new Uint8Array(await new Blob([data as BlobPart]).arrayBuffer());
  };
  return new Map(Object.keys({ ...shared, ...assets }).map((path) => [path, () => read(path)]));
}
