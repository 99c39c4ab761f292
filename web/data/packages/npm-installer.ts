// Installs npm packages in memory, each when it is first imported. None of their code runs. An
// installer serves one bundle, so its lock holds exactly what that bundle uses.
import { integrityOf } from './integrity.ts';
import { emptyLock, idOf, lockedImport, type Lock, type PackageVersion } from './npm-lock.ts';
import { dependenciesOf, type Dependency } from './npm-manifest.ts';
import { parseSpecifier, type Specifier } from './npm-specifier.ts';
import { chooseVersion, fits, isFromRegistry, isTag } from './npm-versions.ts';
import { PackageError } from './package-error.ts';
import type { RegistryClient } from './registry-client.ts';
import type { NpmPackage } from './registry-protocol.ts';
import { unpackTarball, type PackageFiles } from './unpack-tarball.ts';

export interface InstalledPackage extends PackageVersion {
  /** Such as `lodash@4.17.21`. An installer has one object for each id. */
  readonly id: string;
  readonly integrity: string;
  readonly files: PackageFiles;
  readonly dependencies: ReadonlyMap<string, Dependency>;
  readonly unpackedBytes: number;
}

export interface Resolution {
  readonly installed: InstalledPackage;
  /** It is empty, or starts with a slash. */
  readonly subpath: string;
}

export interface InstallProgress {
  /** The id of the package that has advanced. */
  readonly id: string;
  readonly doneBytes: number;
  /** It is 0 until the download has begun. */
  readonly totalBytes: number;
}

export interface InstallerOptions {
  readonly registry: Pick<RegistryClient, 'npmPackage' | 'npmTarball'>;
  /** Imports that it lacks are resolved anew. */
  readonly lock?: Lock | undefined;
  /** The `installed` of an earlier bundle, which are then not downloaded again. */
  readonly reusable?: ReadonlyMap<string, InstalledPackage> | undefined;
  readonly onProgress?: ((progress: InstallProgress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly limits?: Partial<typeof defaultLimits>;
}

/** Both count all packages together. */
const defaultLimits = { unpackedBytesMax: 2 ** 30, packagesMax: 2_000 };

type Wanted = Pick<Specifier, 'name' | 'range'>;

interface Edge {
  /** A package's id, or undefined for the script. */
  readonly importer: string | undefined;
  readonly key: string;
  readonly id: string;
}

export class NpmInstaller {
  readonly #installed = new Map<string, InstalledPackage>();
  readonly #lock: Lock;
  readonly #limits: typeof defaultLimits;
  readonly #listings = new Map<string, Promise<NpmPackage>>();
  readonly #downloads = new Map<string, Promise<InstalledPackage>>();
  /** The keys are an importer's id and the name that it imports. */
  readonly #dependencies = new Map<string, Promise<InstalledPackage | undefined>>();
  /** The script's own imports, by their key in the lock. */
  readonly #scriptImports = new Map<string, Promise<InstalledPackage>>();
  /** Each package's first importer, which provides its peers. The script's packages have none. */
  readonly #parents = new Map<string, InstalledPackage | undefined>();
  readonly #edges: Edge[] = [];
  #unpackedBytes = 0;

  constructor(private readonly options: InstallerOptions) {
    this.#lock = options.lock ?? emptyLock;
    this.#limits = { ...defaultLimits, ...options.limits };
  }

  /** The packages so far, by id. */
  get installed(): ReadonlyMap<string, InstalledPackage> {
    return this.#installed;
  }

  /**
   * Installs the package that an import names. The caller has ruled out Node's own modules.
   * @param importer the package that imports, or undefined for the script and its files
   * @returns undefined if the specifier names no package, or one that the importer does not require
   * @throws PackageError, or the signal's reason
   */
  async resolve(specifier: string, importer?: InstalledPackage): Promise<Resolution | undefined> {
    const wanted = parseSpecifier(specifier);
    if (wanted === undefined) return undefined;
    const installed = await (importer === undefined
      ? this.#ofScript(wanted)
      : this.#ofPackage(importer, wanted.name));
    return installed && { installed, subpath: wanted.subpath };
  }

  /** It is sorted, so that equal installations have equal locks. */
  lock(): Lock {
    const importsOf = (id: string | undefined) =>
      sorted(this.#edges.filter(({ importer }) => importer === id).map((one) => [one.key, one.id]));
    const packages = [...this.#installed].map(([id, { integrity }]) => {
      const imports = importsOf(id);
      return [id, { integrity, ...(Object.keys(imports).length > 0 && { imports }) }] as const;
    });
    return { imports: importsOf(undefined), packages: sorted(packages) };
  }

  #ofScript({ name, range }: Wanted): Promise<InstalledPackage> {
    const key = range === '' ? name : `${name}@${range}`;
    return once(this.#scriptImports, key, async () => {
      const wanted = { name, range };
      const chosen = this.#locked(undefined, key, wanted) ?? (await this.#choose(wanted));
      return this.#link(undefined, key, await this.#install(chosen));
    });
  }

  async #ofPackage(importer: InstalledPackage, key: string): Promise<InstalledPackage | undefined> {
    if (key === importer.name && !importer.dependencies.has(key)) return importer;
    return once(this.#dependencies, `${importer.id} ${key}`, async () => {
      const found = await this.#dependency(importer, key);
      return found && this.#link(importer, key, found);
    });
  }

  /**
   * Optional dependencies are mostly native, and undeclared names could be anybody's package. So
   * both are used only if the script, or a package above the importer, provides them. An
   * undeclared name may also come from a package that the importer uses, as npm's flat folders allow.
   */
  async #dependency(
    importer: InstalledPackage,
    key: string,
  ): Promise<InstalledPackage | undefined> {
    const declared = importer.dependencies.get(key);
    const range = declared?.range ?? '';
    const wanted = (range.startsWith('npm:') && parseSpecifier(range)) || { name: key, range };
    const isShared = declared === undefined || declared.isPeer;
    const own = await this.#scriptImportOf(wanted, isShared);
    const locked = declared && this.#locked(importer.id, key, wanted);
    // An import that is new to the script overrides the lock, or a peer would exist twice.
    if (locked !== undefined && own?.isNew !== true) return this.#install(locked);
    const provider = isShared ? this.#providerOf(importer, key) : undefined;
    if (provider !== undefined) return this.#ofPackage(provider, key);
    if (own !== undefined || declared?.isOptional) return own?.installed;
    if (declared === undefined) {
      const used = this.#edges.filter((edge) => edge.importer === importer.id);
      const below = used
        .map(({ id }) => this.#installed.get(id)!)
        .find((one) => requires(one, key));
      return below && this.#ofPackage(below, key);
    }
    try {
      return await this.#install(await this.#choose(wanted));
    } catch (error) {
      if (!(error instanceof PackageError)) throw error;
      throw new PackageError(error.code, `${importer.id} needs ${key}. ${error.message}`);
    }
  }

  /** Returns the nearest package above `importer` that depends on `key` itself. */
  #providerOf(importer: InstalledPackage, key: string): InstalledPackage | undefined {
    const parent = this.#parents.get(importer.id);
    if (parent === undefined) return undefined;
    const provides = parent.dependencies.has(key) ? requires(parent, key) : parent.name === key;
    return provides ? parent : this.#providerOf(parent, key);
  }

  /** A peer gets the script's copy even if its version does not fit, because there must be one. */
  async #scriptImportOf(
    { name, range }: Wanted,
    isShared: boolean,
  ): Promise<{ installed: InstalledPackage; isNew: boolean } | undefined> {
    const keys = [...this.#scriptImports.keys()].filter(
      (key) => parseSpecifier(key)!.name === name,
    );
    const all = await Promise.all(
      keys.toSorted().map(async (key) => ({
        installed: await this.#scriptImports.get(key)!,
        isNew: lockedImport(this.#lock, undefined, key) === undefined,
      })),
    );
    return all.find((one) => fits(one.installed.version, range)) ?? (isShared ? all[0] : undefined);
  }

  #locked(importer: string | undefined, key: string, wanted: Wanted): PackageVersion | undefined {
    const locked = lockedImport(this.#lock, importer, key);
    if (locked?.name !== wanted.name) return undefined;
    return isTag(wanted.range) || fits(locked.version, wanted.range) ? locked : undefined;
  }

  async #choose({ name, range }: Wanted): Promise<PackageVersion> {
    if (!isFromRegistry(range))
      throw new PackageError(
        'unsupported',
        `"${range}" is not a version of ${name} on npm, and packages come only from there. Name a version, or open a bundle as a file.`,
      );
    return { name, version: chooseVersion(name, range, await this.#listing(name)) };
  }

  #listing(name: string): Promise<NpmPackage> {
    const { registry, signal } = this.options;
    return once(this.#listings, name, () => registry.npmPackage(name, { signal }));
  }

  #link(
    importer: InstalledPackage | undefined,
    key: string,
    installed: InstalledPackage,
  ): InstalledPackage {
    this.#edges.push({ importer: importer?.id, key, id: installed.id });
    if (!this.#parents.has(installed.id)) this.#parents.set(installed.id, importer);
    this.#installed.set(installed.id, installed);
    return installed;
  }

  #install({ name, version }: PackageVersion): Promise<InstalledPackage> {
    const { registry, reusable, onProgress, signal } = this.options;
    const id = idOf({ name, version });
    return once(this.#downloads, id, async () => {
      if (this.#downloads.size >= this.#limits.packagesMax)
        throw tooMuch(`${id} would make more than ${this.#limits.packagesMax} packages`);
      const expected = (this.#lock.packages[id] ?? (await this.#listing(name)).versions[version]!)
        .integrity;
      const earlier = reusable?.get(id);
      if (earlier?.integrity === expected) {
        this.#charge(id, earlier.unpackedBytes);
        return earlier;
      }
      onProgress?.({ id, doneBytes: 0, totalBytes: 0 });
      const tarball = await registry.npmTarball(name, version, expected, {
        signal,
        onProgress: (doneBytes, totalBytes) => onProgress?.({ id, doneBytes, totalBytes }),
      });
      // The lock has a strong hash even of an old package.
      const integrity = expected.startsWith('sha512-') ? expected : await integrityOf(tarball);
      const before = this.#unpackedBytes;
      const files = unpackTarball(id, tarball, (bytes) => this.#charge(id, bytes));
      const unpackedBytes = this.#unpackedBytes - before;
      const dependencies = dependenciesOf(id, files);
      return { id, name, version, integrity, files, dependencies, unpackedBytes };
    });
  }

  #charge(id: string, bytes: number): void {
    const { unpackedBytesMax } = this.#limits;
    if ((this.#unpackedBytes += bytes) > unpackedBytesMax)
      throw tooMuch(
        `${id} would make the unpacked packages exceed ${unpackedBytesMax / 2 ** 20} MiB`,
      );
  }
}

function requires({ dependencies }: InstalledPackage, key: string): boolean {
  const declared = dependencies.get(key);
  return declared !== undefined && !declared.isPeer && !declared.isOptional;
}

const tooMuch = (cause: string): PackageError =>
  new PackageError('too-large', `${cause}. Import fewer or smaller packages.`);

function once<T>(known: Map<string, Promise<T>>, key: string, make: () => Promise<T>): Promise<T> {
  if (!known.has(key)) known.set(key, make());
  return known.get(key)!;
}

const sorted = <T>(entries: readonly (readonly [string, T])[]): Record<string, T> =>
  Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
