// Builds the server, site and command line of a past release from its commit.
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { cachedBuild } from './build-cache.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const install = ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund'];

/** The commits whose installed clients CI tests against the current site. */
export const releasesInCi = {
  '0.1.0': 'f0c8a37',
  '0.2.0': '851ad735',
  'wire 4': '6de6c55c',
  'wire 10': '77b6a7af',
} as const;

/** The soak tests them all. Add each new release at the end. */
export const releases = {
  '0.0.1': '8334c88',
  ...releasesInCi,
  '0.4.0': 'a7f4a54a',
  '0.5.0': '14d5c3e6',
  '0.6.0': '2277b811',
} as const;
export type ReleaseName = keyof typeof releases;

export interface BuiltRelease {
  readonly server: string;
  readonly site: string;
  /** What the release's installed `lull` command runs. */
  readonly cli: string;
}

/** It is built with the packages of its own lock file, and runs with them. */
export async function builtRelease(commit: string): Promise<BuiltRelease> {
  const folder = await cachedBuild(`release-${commit}`, [commit, ...install], (into) =>
    build(commit, into),
  );
  const dist = join(folder, 'dist');
  return {
    server: join(dist, 'server', 'main.js'),
    site: join(dist, 'site'),
    cli: join(dist, 'terminal', 'main.js'),
  };
}

async function build(commit: string, folder: string): Promise<void> {
  execFileSync('tar', ['-x', '-C', folder], { input: sourcesOf(commit) });
  const run = (program: string, args: readonly string[]) =>
    promisify(execFile)(program, args, { cwd: folder });
  await run('npm', install);
  const vite = join(folder, 'node_modules', 'vite', 'bin', 'vite.js');
  const configs = [
    'vite.config.ts',
    'signaling/vite.config.ts',
    'web/terminal/vite.config.ts',
    'web/dev/build/terminal.config.ts',
  ];
  for (const config of configs.filter((path) => existsSync(join(folder, path))))
    await run(process.execPath, [vite, 'build', '-c', config, '--logLevel', 'error']);
}

function sourcesOf(commit: string): Buffer {
  try {
    return execFileSync('git', ['archive', '--format=tar', commit], {
      cwd: root,
      maxBuffer: 256 << 20,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  } catch (cause) {
    throw new Error(
      `The release ${commit} is built from the repository's history, which is not all here: run "git fetch --unshallow".`,
      {
        cause,
      },
    );
  }
}
