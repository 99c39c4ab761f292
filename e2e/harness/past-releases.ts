// Builds the server and site of a past release from its commit.
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * The commits whose data, tabs and clients must keep working. `first` writes job manifests of
 * version 1, `last` up to version 2.
 */
export const releases = { first: '8334c88', firstWithApps: '5abd921', last: 'f0c8a37' } as const;

/** The path of the server of `commit`, which finds its site beside it. */
export const releasedServer = async (commit: string): Promise<string> =>
  join(await builtRelease(commit), 'dist', 'server', 'main.js');

/** The folder with the sources and the build of `commit`, cached in node_modules. */
export async function builtRelease(commit: string): Promise<string> {
  const folder = join(root, 'node_modules', '.cache', 'lull-releases', commit);
  if (existsSync(folder)) return folder;
  const building = `${folder}.${process.pid}`;
  await rm(building, { recursive: true, force: true });
  await mkdir(building, { recursive: true });
  const archive = `${building}.tar`;
  await writeFile(archive, sourcesOf(commit));
  execFileSync('tar', ['-xf', archive, '-C', building]);
  await rm(archive);
  await symlink(join(root, 'node_modules'), join(building, 'node_modules'), 'junction');
  const vite = join(root, 'node_modules', 'vite', 'bin', 'vite.js');
  const configs = ['vite.config.ts', 'signaling/vite.config.ts', 'web/terminal/vite.config.ts'];
  for (const config of configs.filter((path) => existsSync(join(building, path))))
    await promisify(execFile)(
      process.execPath,
      [vite, 'build', '-c', config, '--logLevel', 'error'],
      { cwd: building },
    );
  await rename(building, folder).catch((error: unknown) => {
    // A parallel test may have built it first, and be using it.
    if (!existsSync(folder)) throw error;
    return rm(building, { recursive: true });
  });
  return folder;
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
