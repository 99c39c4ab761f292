// Describes the packages of a Python job, and sorts them for installation.
import type { LockedPackage } from '../../../data/values/python/pyodide-lock-file.ts';
import type { ObjectRef } from '../../api/types.ts';
import { checkWheelName, readWheel, type Wheel } from './read-wheel.ts';
import { packageName } from './requirement.ts';
import type { SitePackages } from './site-packages.ts';

export interface JobPackage extends Wheel {
  readonly file: File | ObjectRef;
  /** Dependencies that are added only if the site has them. */
  readonly recommends: readonly string[];
}

/** Pyodide publishes C libraries, such as OpenBLAS, as plain archives. */
const isLibrary = (fileName: string): boolean => fileName.endsWith('.zip');

export const lockedPackage = (locked: LockedPackage, file: File | ObjectRef): JobPackage => ({
  file,
  fileName: locked.file_name,
  name: packageName(locked.name),
  modules: locked.imports,
  requires: locked.depends.map(packageName),
  recommends: [],
});

/**
 * A stored compiled file that the lock file lists is identified by its name. A requirement of any
 * other stored wheel counts as optional, unless the lock file confirms it.
 * @throws WheelError
 */
export async function givenPackage(
  file: File | ObjectRef,
  site: SitePackages,
  read: (ref: ObjectRef) => Promise<Uint8Array>,
): Promise<JobPackage> {
  const { info, packages } = site.lock;
  const listed = Object.values(packages).find((one) => one.file_name === file.name);
  // A pure wheel may come from the submitter's Python, which lacks what only the lock file asks for.
  const isStoredAndCompiled = !(file instanceof Blob) && !file.name.endsWith('-any.whl');
  if (listed !== undefined && (isLibrary(file.name) || isStoredAndCompiled))
    return lockedPackage(listed, file);
  // A job that is submitted again may hold a library of another release.
  const library = /^(lib[a-z]+)-[\w.]+\.zip$/.exec(file.name)?.[1];
  if (library !== undefined)
    return { file, fileName: file.name, name: library, modules: [], requires: [], recommends: [] };
  // Only the lock file names the C libraries that a wheel links to.
  const locked = site.named(checkWheelName(file.name, info));
  const recommends = locked?.depends.map(packageName) ?? [];
  if (file instanceof Blob) return { ...(await readWheel(file, info)), file, recommends };
  const wheel = await readWheel(new File([(await read(file)) as BlobPart], file.name), info);
  return {
    ...wheel,
    file,
    modules: [...(locked?.imports ?? [wheel.name.replaceAll('-', '_')]), ...wheel.modules],
    requires:
      listed === undefined ? [] : wheel.requires.filter((name) => recommends.includes(name)),
    recommends: [...recommends, ...wheel.requires],
  };
}

/**
 * Dependencies come first, because Pyodide links a package's compiled modules as it installs them.
 * So do C libraries, which wheels do not declare. Otherwise the order is kept.
 */
export function inInstallOrder(packages: readonly JobPackage[]): JobPackage[] {
  const visited = new Set<JobPackage>();
  const visit = (one: JobPackage): JobPackage[] => {
    if (visited.has(one)) return [];
    visited.add(one);
    const needed = new Set([...one.requires, ...one.recommends]);
    return [...packages.filter(({ name }) => needed.has(name)).flatMap(visit), one];
  };
  return [...packages.filter(({ fileName }) => isLibrary(fileName)), ...packages].flatMap(visit);
}
