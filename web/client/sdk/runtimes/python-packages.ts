// Resolves the packages that a Python script needs, from the submitter's wheels and the site's.
// Missing ones are reported before anything runs, with the file to add.
import {
  packageFolderUrl,
  type LockedPackage,
} from '../../../data/values/python/pyodide-lock-file.ts';
import { badInput } from '../errors.ts';
import { isObjectRef } from '../inputs/list-shared-files.ts';
import { importsOf, isForValues, type OwnPythonModules } from './scan-python-imports.ts';
import { untracked, type TrackTransfer } from '../storage/transfers.ts';
import {
  offlineRemedy,
  SitePackages,
  type SiteRequest,
  type UnavailablePackage,
} from './site-packages.ts';
import type { JobSpec, ObjectRef, SharedData } from '../../api/types.ts';
import { givenPackage, inInstallOrder, lockedPackage, type JobPackage } from './job-package.ts';
import { packageName, readWheel, WheelError } from './read-wheel.ts';

export interface PythonPackages {
  /** For `JobSpec.packages`: the submitter's valid wheels and the site's, in install order. */
  readonly packages: readonly (File | ObjectRef)[];
  /** One message, with its remedy, for each problem that keeps the script from running. */
  readonly errors: readonly string[];
}

export interface PackageSources {
  /** Default: `fetch`. */
  readonly request?: SiteRequest | undefined;
  /** Follows the downloads from the site. */
  readonly track?: TrackTransfer;
  /** Names the packages whose first byte has yet to arrive, whenever they change. */
  readonly onWait?: (names: readonly string[]) => void;
  readonly read: (ref: ObjectRef) => Promise<Uint8Array>;
}

/**
 * `shared` may contain the submitter's own modules. Invalid or missing packages are returned as
 * `errors`, never thrown.
 */
export async function pythonPackages(
  code: string,
  ownWheels: readonly (File | ObjectRef)[],
  shared: Readonly<Record<string, SharedData>>,
  { request, read, track = untracked, onWait }: PackageSources,
): Promise<PythonPackages> {
  // The sandbox provides `lull` itself.
  const imports = (await importsOf(code, ownFilesIn(shared, read))).imports.filter(
    ({ module }) => module !== 'lull',
  );
  // Most scripts need none, and then nothing is fetched.
  if (imports.length === 0 && ownWheels.length === 0) return { packages: [], errors: [] };

  const site = await SitePackages.open(request);
  const errors: string[] = [];
  const wheels: JobPackage[] = [];
  for (const one of ownWheels) {
    try {
      wheels.push(await givenPackage(one, site, read));
    } catch (error) {
      if (!(error instanceof WheelError)) throw error;
      errors.push(error.message);
    }
  }

  const has = new Set(wheels.map(({ name }) => name));
  /** The packages to fetch from the site, each with the reason. */
  const required = new Map<
    LockedPackage,
    { readonly reason: string; readonly optional: boolean }
  >();
  const addRequired = (spelling: string, reason: string, optional: boolean): boolean => {
    const name = packageName(spelling);
    if (has.has(name)) return true;
    const locked = site.named(name);
    if (locked === undefined) return false;
    const before = required.get(locked)?.optional;
    if (before === false || before === optional) return true;
    required.set(locked, { reason, optional });
    for (const needed of locked.depends) addRequired(needed, `${name} needs ${needed}`, optional);
    return true;
  };
  for (const { module, optional, by = 'The code' } of imports) {
    if (wheels.some(({ modules }) => modules.includes(module))) continue;
    const name = site.providing(module)?.name;
    const reason = isForValues(code, module)
      ? `The items or variables hold ${module} values (.tolist() converts them), so the job needs ${module}`
      : `${by} imports ${module}`;
    // Any folder can be imported as a namespace package.
    const isFolder = Object.keys(shared).some((path) => path.startsWith(`${module}/`));
    if (
      (name === undefined || !addRequired(name, reason, optional || isFolder)) &&
      !optional &&
      !isFolder
    )
      errors.push(
        `${by} imports ${module}, which is not part of Python. Add its wheel to the job's packages: \`pip download --no-deps ${module}\` gets the file if it is pure Python; a compiled package must be built for Pyodide. If it is your own module, add ${module}.py to the shared files.`,
      );
  }
  for (const { fileName, requires, recommends } of wheels) {
    for (const name of recommends) addRequired(name, `${fileName} needs ${name}`, true);
    for (const name of requires)
      if (!addRequired(name, `${fileName} needs ${name}`, false))
        errors.push(
          `${fileName} needs the package ${name}. Add its wheel too: \`pip download --no-deps ${name}\` gets the file.`,
        );
  }

  const awaited = new Set<string>();
  const download = async (locked: LockedPackage) => {
    onWait?.([...awaited.add(locked.name)]);
    const arrived = () => void (awaited.delete(locked.name) && onWait?.([...awaited]));
    return track((report) =>
      site.file(locked, (...progress) => (arrived(), report(...progress))),
    ).finally(arrived);
  };
  const files = new Map<LockedPackage, File | UnavailablePackage>();
  // The lock file omits many dependencies, so each wheel may add to the next round.
  while (files.size < required.size) {
    const round = [...required.keys()].filter((locked) => !files.has(locked));
    for (const [index, file] of (await Promise.all(round.map(download))).entries()) {
      const locked = round[index]!;
      files.set(locked, file);
      for (const name of file instanceof File ? await requirementsOf(file, site) : [])
        addRequired(name, `${locked.name} needs ${name}`, true);
    }
  }

  const fromSite: JobPackage[] = [];
  for (const [locked, { reason, optional }] of required) {
    const file = files.get(locked)!;
    if (file instanceof File) fromSite.push(lockedPackage(locked, file));
    // A slow mirror must not decide whether an optional import succeeds.
    else if (!optional || file.transient) errors.push(`${reason}, ${remedyFor(locked, file)}`);
  }
  return { packages: inInstallOrder([...fromSite, ...wheels]).map(({ file }) => file), errors };
}

/** @throws LullError 'bad-input' that lists every problem */
export async function withPythonPackages(spec: JobSpec, sources: PackageSources): Promise<JobSpec> {
  // A reduce step may need packages of its own. Code that is already stored is not scanned.
  const code = [spec.code, spec.reduce].filter((text) => typeof text === 'string').join('\n');
  const { packages, errors } = await pythonPackages(
    code,
    spec.packages ?? [],
    spec.shared ?? {},
    sources,
  );
  if (errors.length > 0) throw badInput(errors.join('\n'));
  return packages.length === 0 ? spec : { ...spec, packages };
}

/** Whether `test` holds for the job's code, or for a shared module that it imports. */
export async function someModule(
  { code, shared = {} }: JobSpec,
  { read }: PackageSources,
  test: (code: string) => Promise<boolean>,
): Promise<boolean> {
  if (typeof code !== 'string') return false;
  const own = ownFilesIn(shared, read);
  for (const path of (await importsOf(code, own)).files)
    if (await test(await own.text(path))) return true;
  return test(code);
}

/** None for a C library, which is no wheel. */
async function requirementsOf(file: File, site: SitePackages): Promise<readonly string[]> {
  try {
    return (await readWheel(file, site.lock.info)).requires;
  } catch (error) {
    if (error instanceof WheelError) return [];
    throw error;
  }
}

function remedyFor(locked: LockedPackage, { problem }: UnavailablePackage): string {
  const download = `${packageFolderUrl(locked)}${locked.file_name} and add it to the job's packages`;
  return problem === undefined
    ? `and this site does not have it. Download ${download}.`
    : `and this site could not download it: ${problem}. Try again later, or download ${download}. ${offlineRemedy}`;
}

function ownFilesIn(
  shared: Readonly<Record<string, SharedData>>,
  read: PackageSources['read'],
): OwnPythonModules {
  return {
    has: (path) => Object.hasOwn(shared, path),
    async text(path) {
      const data = shared[path]!;
      return new Blob([(isObjectRef(data) ? await read(data) : data) as BlobPart]).text();
    },
  };
}
