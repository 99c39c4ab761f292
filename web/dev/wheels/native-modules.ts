// Gets another platform's native modules from npm, in the versions of package-lock.json, and places
// them where the wheel's command line looks.
import { execSync, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commandFolder, webRtcFolder } from '../build/python-wheel.ts';
import { platformName, type Platform } from './platforms.ts';

type Files = Record<string, Buffer>;

const lockFile = join(import.meta.dirname, '../../../package-lock.json');

export function webRtcModule(platform: Platform): Files {
  const name = platformName(platform);
  const files = download(`@node-datachannel/${name}`, ['package.json', 'node_datachannel.node']);
  return into(`${webRtcFolder}/${name}`, files);
}

export function lmdbModule({ os, cpu, abi }: Platform): Files {
  const libc = os !== 'linux' ? '' : abi === 'musl' ? '.musl' : '.glibc';
  const files = download(`@lmdb/lmdb-${os}-${cpu}`, [`node.napi${libc}.node`]);
  return into(`${commandFolder}/terminal/prebuilds/${os}-${cpu}`, files);
}

const into = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, bytes]) => [`${folder}/${name}`, bytes]));

/**
 * Downloads a package with `npm pack`, which uses the user's registry and cache, and takes packages
 * of any platform.
 */
function download(name: string, wanted: readonly string[]): Files {
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as {
    packages: Record<string, { version: string; integrity: string }>;
  };
  const { version, integrity } = packages[`node_modules/${name}`]!;
  const cwd = mkdtempSync(join(tmpdir(), 'lull-native-'));
  try {
    // On Windows, only a shell can run npm.
    const archive = execSync(`npm pack --loglevel=error --prefer-offline ${name}@${version}`, {
      cwd,
    })
      .toString()
      .trim();
    const digest = createHash('sha512').update(readFileSync(join(cwd, archive)));
    if (`sha512-${digest.digest('base64')}` !== integrity)
      throw new Error(`${name} differs from the package in package-lock.json.`);
    execFileSync('tar', ['-xzf', archive], { cwd });
    return Object.fromEntries(
      wanted.map((file) => [file, readFileSync(join(cwd, 'package', file))]),
    );
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
