// Picks from a project's files on the index (PyPI) the wheels that donors can use.
import type { ProjectFile } from '../../../data/packages/registry-protocol.ts';
import type { PythonBuild } from '../../../data/values/python/pyodide-lock-file.ts';
import {
  clausesOf,
  compareVersions,
  isPrerelease,
  isVersion,
  satisfies,
} from './python-version.ts';
import { checkWheelName } from './read-wheel.ts';

export interface Release {
  readonly version: string;
  /** Undefined if donors can use none of its files. */
  readonly wheel: ProjectFile | undefined;
  /** Why there would be no wheel, as the rest of a sentence that starts with the release. */
  readonly problem: string;
}

/** The name of a source archive may itself contain hyphens. */
export const versionOfFile = (fileName: string): string =>
  (fileName.endsWith('.whl')
    ? fileName.split('-')[1]
    : /-([^-]+)\.(?:tar\.\w+|tgz|zip)$/.exec(fileName)?.[1]) ?? '';

/**
 * The releases that fit `specifier`, newest first. As in pip, a yanked file counts only if its exact
 * version is named, and a pre-release only if one is named or nothing else fits.
 */
export function releasesIn(
  files: readonly ProjectFile[],
  specifier: string,
  build: PythonBuild,
): Release[] {
  const clauses = clausesOf(specifier) ?? [];
  const isExact = clauses.some(({ operator, isPrefix }) => operator.startsWith('==') && !isPrefix);
  const byVersion = new Map<string, ProjectFile[]>();
  for (const file of files) {
    const version = versionOfFile(file.filename);
    if (isVersion(version) && (isExact || (file.yanked ?? false) === false))
      byVersion.set(version, [...(byVersion.get(version) ?? []), file]);
  }
  const all = [...byVersion.keys()].filter((version) => satisfies(version, specifier));
  const finals = all.filter((version) => !isPrerelease(version));
  const namesPrerelease = clauses.some((one) => one.operator !== '!=' && isPrerelease(one.version));
  return (namesPrerelease || finals.length === 0 ? all : finals)
    .toSorted((a, b) => compareVersions(b, a))
    .map((version) => releaseOf(version, byVersion.get(version)!, build));
}

function releaseOf(version: string, files: readonly ProjectFile[], build: PythonBuild): Release {
  const fitting = files.filter((file) => satisfies(build.python, file['requires-python'] ?? ''));
  const wheels = fitting.filter(({ filename }) => isForDonors(filename, build));
  const problem =
    fitting.length === 0
      ? `requires Python ${files[0]!['requires-python']}, and donors run ${build.python}`
      : files.some(({ filename }) => filename.endsWith('.whl'))
        ? 'has no build for browsers'
        : 'is published only as source code, without a wheel';
  // The pure wheel of a compiled project is its slower or smaller fallback.
  const compiled = wheels.findLast(({ filename }) => !filename.endsWith('-any.whl'));
  return { version, wheel: compiled ?? wheels.at(-1), problem };
}

function isForDonors(fileName: string, build: PythonBuild): boolean {
  try {
    checkWheelName(fileName, build);
    return true;
  } catch {
    return false;
  }
}
