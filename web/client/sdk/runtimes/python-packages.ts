// Resolves the packages that a Python script needs, from the submitter's wheels, the site's, and the
// index. Only a package that the script names comes from the index, because anybody may publish one
// under the name of a private or mistyped module. Missing ones are reported before anything runs.
import type { LockedPackage } from '../../../data/values/python/pyodide-lock-file.ts';
import { PackageError } from '../../../data/packages/package-error.ts';
import { badInput } from '../errors.ts';
import { isObjectRef } from '../inputs/list-shared-files.ts';
import { importsOf, isForValues, type OwnPythonModules } from './scan-python-imports.ts';
import { remedyFor, SitePackages, type UnavailablePackage } from './site-packages.ts';
import type { JobSpec, ObjectRef, SharedData } from '../../api/types.ts';
import { givenPackage, inInstallOrder, lockedPackage, type JobPackage } from './job-package.ts';
import { namedPackages, type NamedPackage, type PythonVersions } from './named-packages.ts';
import { packageDownloads, type DownloadSources } from './package-downloads.ts';
import { satisfies } from './python-version.ts';
import { readWheel, requirementsIn, WheelError } from './read-wheel.ts';
import { formatRequirement, packageName, type Requirement } from './requirement.ts';
import { hasScriptMetadata, scriptMetadataOf, withDependency } from './script-metadata.ts';
import { likelyPackageOf } from './likely-package.ts';

export interface PythonPackages {
  /** For `JobSpec.packages`: the submitter's valid wheels and the site's, in install order. */
  readonly packages: readonly (File | ObjectRef)[];
  /** One message, with its remedy, for each problem that keeps the script from running. */
  readonly errors: readonly string[];
  /** What was chosen for the packages that the script names, and for their dependencies. */
  readonly versions?: PythonVersions;
  /** The packages that probably provide the unknown imports. Only the user may name them. */
  readonly suggestions?: readonly Suggestion[];
}

export interface Suggestion {
  readonly name: string;
  /** Returns the script with the package named in it. */
  addTo(code: string): string;
}

export interface PackageSources extends DownloadSources {
  /** The `versions` of an earlier result, which stay as long as the script allows them. */
  readonly kept?: PythonVersions;
}

/**
 * `shared` may contain the submitter's own modules. Invalid or missing packages are returned as
 * `errors`, never thrown.
 */
export async function pythonPackages(
  code: string,
  ownWheels: readonly (File | ObjectRef)[],
  shared: Readonly<Record<string, SharedData>>,
  sources: PackageSources,
): Promise<PythonPackages> {
  const { request, read, kept = {} } = sources;
  // The sandbox provides `lull` itself.
  const imports = (await importsOf(code, ownFilesIn(shared, read))).imports.filter(
    ({ module }) => module !== 'lull',
  );
  // Most scripts need none, and then nothing is fetched.
  if (imports.length === 0 && ownWheels.length === 0 && !hasScriptMetadata(code))
    return { packages: [], errors: [] };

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

  const downloads = packageDownloads(site, sources);
  let named: readonly NamedPackage[];
  try {
    const metadata = scriptMetadataOf(code, site.lock.info.python);
    named = await namedPackages(metadata, { ...downloads, given: wheels, site, kept });
    for (const one of named.filter(({ source }) => source === 'index'))
      wheels.push(await givenPackage(await one.file(), site, read));
  } catch (error) {
    if (!(error instanceof WheelError || error instanceof PackageError)) throw error;
    // Every import of these packages would be reported too.
    return { packages: [], errors: [...errors, error.message] };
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
  for (const { name } of named) addRequired(name, `The job needs ${name}`, false);
  const suggestions: Suggestion[] = [];
  for (const { module, optional, by = 'The code' } of imports) {
    if (wheels.some(({ modules }) => modules.includes(module))) continue;
    const name = site.providing(module)?.name;
    const reason = isForValues(code, module)
      ? `The items or variables hold ${module} values (.tolist() converts them), so the job needs ${module}`
      : `${by} imports ${module}`;
    // Any folder can be imported as a namespace package.
    const isFolder = Object.keys(shared).some((path) => path.startsWith(`${module}/`));
    if (name !== undefined && addRequired(name, reason, optional || isFolder)) continue;
    if (optional || isFolder) continue;
    const likely = likelyPackageOf(module);
    const isNew = likely !== undefined && !named.some((one) => one.name === likely);
    if (isNew) suggestions.push({ name: likely, addTo: (text) => withDependency(text, likely) });
    errors.push(
      `${by} imports ${module}, which is not part of Python. If it is a package on PyPI, name it in a "# /// script" block, as in # dependencies = ["${isNew ? likely : 'its-name'}"], or add its wheel to the job's packages. If it is your own module, add ${module}.py to the shared files.`,
    );
  }
  for (const { fileName, requires, recommends } of wheels) {
    for (const name of recommends) addRequired(name, `${fileName} needs ${name}`, true);
    for (const name of requires)
      if (!addRequired(name, `${fileName} needs ${name}`, false))
        errors.push(
          `${fileName} needs the package ${name}. Add its wheel too, or name it in a "# /// script" block if it is on PyPI.`,
        );
  }

  const files = new Map<LockedPackage, File | UnavailablePackage>();
  // The lock file omits many dependencies, so each wheel may add to the next round.
  while (files.size < required.size) {
    const round = [...required.keys()].filter((locked) => !files.has(locked));
    for (const [index, file] of (await Promise.all(round.map(downloads.fromSite))).entries()) {
      const locked = round[index]!;
      files.set(locked, file);
      for (const needed of file instanceof File ? await requirementsOf(file, site) : []) {
        addRequired(needed.name, `${locked.name} needs ${needed.name}`, true);
        const other = named.find(({ name, source }) => name === needed.name && source === 'index');
        if (other && !satisfies(other.version, needed.versions))
          errors.push(
            `This site's ${locked.name} needs ${formatRequirement(needed)}, but the script's packages lead to ${other.name} ${other.version}. Name a version that fits both.`,
          );
      }
    }
  }

  const fromSite: JobPackage[] = [];
  for (const [locked, { reason, optional }] of required) {
    const file = files.get(locked)!;
    if (file instanceof File) fromSite.push(lockedPackage(locked, file));
    // A slow mirror must not decide whether an optional import succeeds.
    else if (!optional || file.transient) errors.push(`${reason}, ${remedyFor(locked, file)}`);
  }
  const chosen = named.filter(({ source }) => source !== 'given');
  return {
    packages: inInstallOrder([...fromSite, ...wheels]).map(({ file }) => file),
    errors,
    ...(chosen.length > 0 && {
      versions: Object.fromEntries(chosen.map(({ name, version }) => [name, version])),
    }),
    ...(suggestions.length > 0 && { suggestions }),
  };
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
async function requirementsOf(file: File, site: SitePackages): Promise<readonly Requirement[]> {
  try {
    return requirementsIn((await readWheel(file, site.lock.info)).metadata, site.lock.info);
  } catch (error) {
    if (error instanceof WheelError) return [];
    throw error;
  }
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
