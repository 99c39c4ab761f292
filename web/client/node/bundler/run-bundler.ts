// One run of the bundler, with the settings for the sandbox.
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { rolldown, type InputOptions, type OutputChunk, type Plugin } from 'rolldown';
import { badInput } from '../../sdk/errors.ts';
import { injectedGlobals } from './assigned-globals.ts';
import { base } from './shims/files.ts';

/** Which of a package's builds to take. Neither is the one for Node. */
export const builds = {
  browser: { platform: 'browser', resolve: { conditionNames: ['worker', 'browser', 'module'] } },
  portable: {
    platform: 'neutral',
    resolve: { conditionNames: [], mainFields: ['module', 'main'] },
  },
} satisfies Record<string, InputOptions>;

export interface BundlerSettings {
  /** Paths in the source map are relative to it. */
  readonly folder: string;
  readonly build: keyof typeof builds;
  readonly plugins: readonly Plugin[];
}

/** @throws LullError 'bad-input' */
export async function runBundler(
  input: string,
  { folder, build, plugins }: BundlerSettings,
): Promise<OutputChunk> {
  let bundle;
  try {
    bundle = await rolldown({
      ...builds[build],
      input,
      cwd: folder,
      transform: {
        inject: injectedGlobals,
        define: {
          'process.env.NODE_ENV': '"production"',
          global: 'globalThis',
          'import.meta.url': JSON.stringify(base),
          // Code that tests for Node must take its path for browsers.
          'typeof process': '"undefined"',
          'typeof setImmediate': '"undefined"',
        },
      },
      plugins: [...plugins],
      // The comments would show donors the paths on this machine.
      experimental: { attachDebugInfo: 'none' },
      onLog: () => undefined,
    });
    const { output } = await bundle.generate({
      dir: folder,
      format: 'es',
      sourcemap: 'hidden',
      sourcemapExcludeSources: true,
      codeSplitting: false,
      comments: { legal: true, annotation: false, jsdoc: false },
    });
    return output[0];
  } catch (error) {
    throw badInput(describeFailure(error));
  } finally {
    await bundle?.close();
  }
}

function describeFailure(error: unknown): string {
  const [first = error] = (error as { errors?: readonly unknown[] }).errors ?? [];
  const { message, id, loc } = first as Error & {
    id?: string;
    loc?: { line: number; column: number };
  };
  const [firstLine = ''] = stripVTControlCharacters(message)
    .replace(/^\[\w+\] /, '')
    .split('\n');
  if (id === undefined || id.startsWith('\0')) return firstLine;
  return `${relative('', id)}${loc === undefined ? '' : `:${loc.line}:${loc.column + 1}`}: ${firstLine}`;
}
