// Serves the client wheels that `npm run wheels` has built, and the page from which pip chooses
// one.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { portableWheelName } from './package-paths.ts';
import { siteFileOf, type SiteFile } from './site-files.ts';

export const wheelsPath = '/wheels/';

export class PlatformWheels {
  readonly #files = new Map<string, Promise<SiteFile | undefined>>();

  /** Without `directory`, the page lists only the wheel for any platform. */
  constructor(
    private readonly directory: string | undefined,
    private readonly version: string,
  ) {}

  /** Returns the page or a wheel, by its path below `wheelsPath`. Never rejects. */
  async get(path: string): Promise<SiteFile | undefined> {
    const names = await this.#names();
    if (path === '') return pageOf([...names, `../${portableWheelName(this.version)}`]);
    // Only names from the folder's own listing reach the disk.
    const name = names.find((each) => each === path.replace(/%2B/i, '+'));
    if (name === undefined) return undefined;
    if (!this.#files.has(name))
      this.#files.set(
        name,
        readFile(join(this.directory!, name)).then(
          (bytes) => siteFileOf(name, bytes),
          () => void this.#files.delete(name),
        ),
      );
    return this.#files.get(name);
  }

  /** Lists this version's wheels. Those of other builds may not work with this site. */
  async #names(): Promise<string[]> {
    const names = this.directory === undefined ? [] : await readdir(this.directory).catch(() => []);
    const prefix = `lull-${this.version}-py3-none-`;
    return names.filter((name) => name.startsWith(prefix) && /^[\w.+-]+\.whl$/.test(name));
  }
}

function pageOf(links: readonly string[]): SiteFile {
  const items = links.map((link) => `<li><a href="${link}">${link.replace('../', '')}</a></li>`);
  const html = ['<!doctype html>', '<title>Wheels of Lull</title>', '<ul>', ...items, '</ul>\n'];
  return siteFileOf('/index.html', Buffer.from(html.join('\n')));
}
