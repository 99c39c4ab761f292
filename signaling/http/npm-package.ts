// Lull's npm package, packed from the clone or the installed package that this server runs from.
// The build cannot put it in the site, because the package contains the site.
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import manifest from '../../package.json' with { type: 'json' };
import { siteFileOf, type SiteFile } from './site-files.ts';
import { tar, type TarEntry } from './tar.ts';

/** Packs once, at the first call. Resolves with undefined if that failed. */
export type NpmPackage = () => Promise<SiteFile | undefined>;

export async function openNpmPackage(
  directory: string,
  version: string,
  report: (message: string) => void,
): Promise<NpmPackage> {
  const buildAtStart = await buildOf(directory);
  const pack = async () => {
    const bytes = await pipeline(tar(packageEntries(directory, version)), createGzip(), buffer);
    // The package could be half built, or too new for the site that is being served.
    if ((await buildOf(directory)) !== buildAtStart)
      throw new Error('Lull was rebuilt or reinstalled. Restart the server.');
    return siteFileOf('/lull.tgz', bytes);
  };
  let packed: ReturnType<NpmPackage> | undefined;
  return () =>
    (packed ??= pack().catch((error: Error) => {
      report(`Could not pack the npm package: ${error.message}`);
      return undefined;
    }));
}

/** Changes as soon as a build writes anything, because the site is built first. */
const buildOf = (directory: string): Promise<number | undefined> =>
  stat(join(directory, 'dist/site/index.html')).then(
    ({ mtimeMs }) => mtimeMs,
    () => undefined,
  );

async function* packageEntries(directory: string, version: string): AsyncGenerator<TarEntry> {
  // npm names the file that it saves after this version.
  const fields = JSON.parse(await readFile(join(directory, 'package.json'), 'utf8')) as object;
  const bytes = Buffer.from(`${JSON.stringify({ ...fields, version }, null, 2)}\n`);
  yield { path: 'package/package.json', mode: 0o644, bytes };
  yield* entriesOf(directory, ['LICENSE', manifest.bin.lull, ...manifest.files]);
}

async function* entriesOf(directory: string, paths: readonly string[]): AsyncGenerator<TarEntry> {
  for (const path of paths) {
    const file = join(directory, path);
    if ((await stat(file)).isDirectory()) {
      const children = (await readdir(file)).toSorted().map((name) => `${path}/${name}`);
      yield* entriesOf(directory, children);
    } else {
      const mode = path === manifest.bin.lull ? 0o755 : 0o644;
      yield { path: `package/${path}`, mode, bytes: await readFile(file) };
    }
  }
}
