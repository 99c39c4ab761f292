// Gives each package a folder in memory when it is first imported.
import { dirname, join, relative } from 'pathe';
import { shimPackages } from 'virtual:shim-packages';
import type { InstalledPackage, NpmInstaller } from '../../../data/packages/npm-installer.ts';
import { parseSpecifier } from '../../../data/packages/npm-specifier.ts';
import { PackageError } from '../../../data/packages/package-error.ts';
import { isBuiltin } from '../node-builtins.ts';
import type { MemoryFiles } from './memory-files.ts';

/** The script's own files are here. */
export const scriptFolder = '/job';
/** The packages of the shims are below it, apart from the script's. */
export const shimFolder = '/lull';

/** As in pnpm's layout, a file's path ends like that in any installation, and shows its version. */
const storePattern = new RegExp(`^${scriptFolder}/node_modules/\\.store/[^/]+`);

/** Shortens the paths of packages' files in a text for the user, who has never seen the store. */
export const withoutStore = (text: string): string =>
  text.replaceAll(
    /node_modules\/\.store\/([^/]+)\/node_modules\/(?:@[^/]+\/)?[^/]+/g,
    (_, id: string) => id.replace(/^(@[^+]+)\+/, '$1/'),
  );

export class PackageFolders {
  readonly #owners = new Map<string, InstalledPackage>();

  constructor(
    private readonly files: MemoryFiles,
    private readonly installer: NpmInstaller,
  ) {}

  /**
   * Returns the folder of the package that an import names, or nothing if the importer has none.
   * @throws PackageError
   */
  async find(specifier: string, importer: string): Promise<string | undefined> {
    const { name } = parseSpecifier(specifier) ?? {};
    if (name === undefined) return undefined;
    // A tarball may bring dependencies along.
    for (let folder = dirname(importer); folder !== '/'; folder = dirname(folder)) {
      const nested = join(folder, 'node_modules', name);
      if (this.files.isFolder(nested)) return nested;
    }
    if (importer.startsWith(`${shimFolder}/`)) return this.#ofShims(name);
    const owner = this.#owners.get(storePattern.exec(importer)?.[0] ?? '');
    if (isBuiltin(specifier) && !owner?.dependencies.has(name)) return undefined;
    const found = await this.installer.resolve(specifier, owner).catch((error: unknown) => {
      if (owner || !(error instanceof PackageError)) throw error;
      const subject = `${relative(scriptFolder, importer)} imports "${specifier}"`;
      throw new PackageError(error.code, `${subject}. ${error.message}`);
    });
    return found && this.#place(found.installed);
  }

  #place(installed: InstalledPackage): string {
    const home = `${scriptFolder}/node_modules/.store/${installed.id.replace('/', '+')}`;
    const folder = `${home}/node_modules/${installed.name}`;
    if (!this.#owners.has(home)) this.files.add(folder, installed.files);
    this.#owners.set(home, installed);
    return folder;
  }

  async #ofShims(name: string): Promise<string | undefined> {
    const download = shimPackages.get(name);
    if (download === undefined) return undefined;
    const { default: files } = await download().catch(() => {
      throw new Error("Node's modules could not be downloaded. Reload the page, and try again.");
    });
    const folder = `${shimFolder}/node_modules/${name}`;
    this.files.add(folder, Object.entries(files));
    return folder;
  }
}
