// Builds the server, site and command line of a past release from its commit.
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { cachedBuild } from './build-cache.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const install = ['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund'];

/** The commit of 0.6.0. Replace it when `wireVersion` first rises after a later release. */
export const lastRelease = '2277b811';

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
  unpack(commit, folder);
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

/** Writes the commit's files to the folder: those below `paths`, or else all. */
export function unpack(commit: string, folder: string, ...paths: string[]): void {
  execFileSync('tar', ['-x', '-C', folder], { input: archiveOf(commit, paths) });
}

function archiveOf(commit: string, paths: readonly string[]): Buffer {
  try {
    return execFileSync('git', ['archive', '--format=tar', commit, ...paths], {
      cwd: root,
      maxBuffer: 256 << 20,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  } catch (cause) {
    throw new Error(
      `The release ${commit} is taken from the repository's history, which is not all here: run "git fetch --unshallow".`,
      {
        cause,
      },
    );
  }
}
