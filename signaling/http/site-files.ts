// The built site, read into memory once. A request is only a look-up in a map, so no requested path
// ever reaches the disk.
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';

export interface SiteFile {
  readonly bytes: Buffer;
  /** The Brotli version, if the build produced one. */
  readonly brotli?: Buffer;
  readonly type: string;
  readonly etag: string;
  /**
   * The file's name contains a hash of its content (Vite's assets/, and engines/), so the content
   * never changes.
   */
  readonly immutable: boolean;
}

export interface BuiltSite {
  /** The key is the URL path, such as '/index.html' or '/assets/main-3fd2.js'. */
  readonly files: ReadonlyMap<string, SiteFile>;
  /** The first 16 hex digits of a SHA-256 over all paths and contents. */
  readonly version: string;
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.mjs': 'text/javascript; charset=utf-8',
  '.ts': 'application/typescript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.py': 'text/x-python; charset=utf-8',
  '.json': 'application/json; charset=utf-8',
  '.map': 'application/json; charset=utf-8',
  '.webmanifest': 'application/manifest+json',
  '.xml': 'application/xml; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.jpg': 'image/jpeg',
  '.webp': 'image/webp',
  '.ico': 'image/x-icon',
  '.woff2': 'font/woff2',
  '.wasm': 'application/wasm',
};
const hashedName = /^\/(?:assets|engines)\/.+-[\w-]{8,}\.[a-z0-9]+$/;

export const siteFileOf = (url: string, bytes: Buffer): SiteFile => ({
  bytes,
  type: types[extname(url).toLowerCase()] ?? 'application/octet-stream',
  etag: `"${createHash('sha256').update(bytes).digest('hex').slice(0, 24)}"`,
  immutable: hashedName.test(url),
});

/**
 * @throws Error with a one-line message for the user, if there is no built site or it is too large
 */
export async function loadSite(directory: string, bytesMax: number): Promise<BuiltSite> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true }).catch(
    () => [],
  );
  const paths = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const files = new Map<string, SiteFile>();
  const siteHash = createHash('sha256');
  let total = 0;
  for (const path of paths.filter((each) => !each.endsWith('.br'))) {
    const bytes = await readFile(path);
    total += bytes.length;
    if (total > bytesMax)
      throw new Error(`The site in ${directory} is larger than ${bytesMax} bytes.`);
    const url = path.slice(directory.length).replaceAll('\\', '/');
    const file = siteFileOf(url, bytes);
    siteHash.update(`${url}\0${file.etag}\0`);
    files.set(url, {
      ...file,
      ...(paths.includes(`${path}.br`) && { brotli: await readFile(`${path}.br`) }),
    });
  }
  if (!files.has('/index.html'))
    throw new Error(`There is no built site in ${directory}. Run "npm start", which builds it.`);
  return { files, version: siteHash.digest('hex').slice(0, 16) };
}

/** The version stays, because peers with different bindings work together. */
export function withBootDocument(site: BuiltSite, text: string | undefined): BuiltSite {
  if (text === undefined) return site;
  const path = '/boot.xml';
  return { ...site, files: new Map(site.files).set(path, siteFileOf(path, Buffer.from(text))) };
}

/**
 * Adds the hashed files of each earlier site in `directory`, which tabs and gateways of those
 * versions load on demand.
 */
export async function withPreviousSites(
  site: BuiltSite,
  directory: string,
  bytesMax: number,
  report: (message: string) => void,
): Promise<BuiltSite> {
  const files = new Map(site.files);
  for (const name of await readdir(directory).catch(() => [])) {
    try {
      const previous = await loadSite(join(directory, name), bytesMax);
      for (const [path, file] of previous.files)
        if (file.immutable && !files.has(path)) files.set(path, file);
    } catch {
      report(
        `PREVIOUS_SITES: ignoring ${join(directory, name)}, which is not a readable copy of dist/site.`,
      );
    }
  }
  return { ...site, files };
}
