// Pyodide's lock file: the packages that fit this Python, and where they are published.

/** The version in it is that of `pyodide-packages` (python-packages.test.ts). */
export const officialPackagesUrl = 'https://cdn.jsdelivr.net/pyodide/v314.0.3/full/';

/** Where a site serves the lock file and the packages. */
export const packagesPath = '/engines/packages/';
export const lockFileName = 'pyodide-lock.json';
/** After a wheel's address, it gives the wheel's METADATA file, as in PEP 658. */
export const metadataSuffix = '.metadata';

/** The Python that wheels have to fit. */
export interface PythonBuild {
  readonly abi_version: string;
  readonly python: string;
}

export interface LockedPackage {
  readonly name: string;
  /** An operator's own lock file may omit it. */
  readonly version?: string;
  readonly file_name: string;
  readonly sha256: string;
  readonly imports: readonly string[];
  readonly depends: readonly string[];
  /** Lull's addition: its folder, if it belongs to another release than the lock file. */
  readonly release_url?: string;
}

/** A package of the site, as clients see it. */
export interface ListedPackage {
  readonly name: string;
  /** Empty if it is unknown. */
  readonly version: string;
  readonly compiled: boolean;
  /** The modules that it provides. */
  readonly imports: readonly string[];
  readonly depends: readonly string[];
}

/** `folderUrl` is a mirror's, or that of the lock file's own release. */
export const packageFolderUrl = (
  { release_url: own }: Pick<LockedPackage, 'release_url'>,
  folderUrl = officialPackagesUrl,
): string => (folderUrl === officialPackagesUrl ? (own ?? folderUrl) : folderUrl);

export interface LockFile {
  readonly info: PythonBuild;
  readonly packages: Readonly<Record<string, LockedPackage>>;
}

/**
 * The JSON body with which a site responds when it cannot send a package: retry later, or why its
 * download failed.
 */
export type PackageDelay = { readonly downloading: true } | PackageProblem;

export interface PackageProblem {
  readonly problem: string;
  /** The mirror stalled or broke off. Otherwise it lacks the file, or the site has no route to it. */
  readonly transient?: true;
}
