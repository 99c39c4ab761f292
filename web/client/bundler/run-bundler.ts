// One run of the engine, with the settings for the sandbox.
import { badInput } from '../sdk/errors.ts';
import { injectedGlobals } from './assigned-globals.ts';
import { builds } from './builds.ts';
import { EngineError, host, type Chunk } from './host.ts';
import { relative } from './paths.ts';
import type { Plugin } from './plugin.ts';
import { base } from './shims/files.ts';

export interface BundlerSettings {
  /** Paths in the source map are relative to it. */
  readonly folder: string;
  readonly build: keyof typeof builds;
  readonly plugins: readonly Plugin[];
}

const define = {
  'process.env.NODE_ENV': '"production"',
  global: 'globalThis',
  'import.meta.url': JSON.stringify(base),
  // Code that tests for Node must take its path for browsers.
  'typeof process': '"undefined"',
  'typeof setImmediate': '"undefined"',
};

/** @throws LullError 'bad-input' */
export async function runBundler(
  input: string,
  { folder, build, plugins }: BundlerSettings,
): Promise<Chunk> {
  const resolution = builds[build];
  try {
    return await host.bundle({
      input,
      folder,
      plugins,
      resolution,
      define,
      inject: injectedGlobals,
    });
  } catch (error) {
    throw error instanceof EngineError ? badInput(describeFailure(error)) : error;
  }
}

function describeFailure({ message, id, place }: EngineError): string {
  if (id === undefined || id.startsWith('\0')) return message;
  const position = place === undefined ? '' : `:${place.line}:${place.column + 1}`;
  return `${relative(host.workingFolder(), id)}${position}: ${message}`;
}
