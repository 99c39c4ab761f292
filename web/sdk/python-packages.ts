// The packages that a Python script needs: what the submitter gave, and what the site has. Whatever is missing is said before anything runs,
// with the file to bring.
import { importsOf, isForValues, standardModules } from './python-imports.ts';
import { badInput } from './errors.ts';
import type { JobSpec, ObjectRef } from './types.ts';
import { checkWheelName, packageName, readWheel, WheelError, type PythonBuild, type Wheel } from './wheels.ts';

export interface PythonPackages {
  /** For `JobSpec.packages`: what was given and is right, and what the site adds. */
  readonly packages: readonly (File | ObjectRef)[];
  /** A sentence for each thing that keeps the script from running, with what to do about it. */
  readonly problems: readonly string[];
}

/** Of Pyodide's lock file: the packages that fit this Python. */
export interface LockFile {
  readonly info: PythonBuild;
  readonly packages: Readonly<Record<string, LockedPackage>>;
}
interface LockedPackage {
  readonly name: string;
  readonly file_name: string;
  readonly imports: readonly string[];
  readonly depends: readonly string[];
}

/** The site's folder of packages (`PYTHON_PACKAGES`). The lock file is there without it. */
export interface PackageFolder {
  lockFile(): Promise<LockFile>;
  /** undefined if the site does not have it. */
  file(name: string): Promise<Blob | undefined>;
}

const at = '/engines/packages/';
const folderOfSite = (request = (path: string) => fetch(path)): PackageFolder => ({
  async lockFile() {
    const answer = await request(`${at}pyodide-lock.json`);
    if (!answer.ok) throw new WheelError(`The site did not say which Python packages there are (${answer.status}).`);
    return (await answer.json()) as LockFile;
  },
  async file(name) {
    const answer = await request(at + encodeURIComponent(name));
    return answer.ok ? answer.blob() : undefined;
  },
});

/** `paths` are the job's shared files: modules of the submitter's own may be among them. Never rejects for what is wrong with a package. */
export async function pythonPackages(
  code: string,
  given: readonly (File | ObjectRef)[] = [],
  paths: readonly string[] = [],
  folder: PackageFolder = folderOfSite(),
): Promise<PythonPackages> {
  const own = new Set(paths.map((path) => path.replace(/\.py$/, '').split('/')[0]!));
  const imports = importsOf(code)
    // Browsers' Python has no time zone database of its own.
    .map((one) => (one.module === 'zoneinfo' ? { module: 'tzdata', optional: true } : one))
    .filter(({ module }) => !standardModules.has(module) && !own.has(module));
  // Most scripts need none, and then nothing is fetched.
  if (imports.length === 0 && given.length === 0) return { packages: [], problems: [] };

  const lock = await folder.lockFile();
  const problems: string[] = [];
  const packages: (File | ObjectRef)[] = [];
  const wheels: Wheel[] = [];
  for (const one of given) {
    try {
      wheels.push(one instanceof Blob ? await readWheel(one, lock.info) : storedWheel(one, lock));
      packages.push(one);
    } catch (error) {
      if (!(error instanceof WheelError)) throw error;
      problems.push(error.message);
    }
  }

  const has = new Set(wheels.map(({ name }) => name));
  const byModule = new Map(Object.values(lock.packages).flatMap((one) => one.imports.map((module) => [module, one.name] as const)));
  /** Which packages are to come from the site, and for what. */
  const wanted = new Map<string, { readonly why: string; readonly optional: boolean }>();
  // The lock file spells one package in several ways, such as Jinja2 and jinja2.
  const byName = new Map(Object.values(lock.packages).map((one) => [packageName(one.name), one]));
  const want = (spelling: string, why: string, optional: boolean): boolean => {
    const name = packageName(spelling);
    if (has.has(name) || wanted.get(name)?.optional === false) return true;
    const locked = byName.get(name);
    if (locked === undefined) return false;
    wanted.set(name, { why, optional });
    for (const needed of locked.depends) want(needed, `${name} needs ${needed}`, optional);
    return true;
  };
  for (const { module, optional } of imports) {
    if (wheels.some(({ modules }) => modules.includes(module))) continue;
    const name = byModule.get(module);
    const why = isForValues(code, module)
      ? `The items or variables hold ${module} values (.tolist() converts them), so the job needs ${module}`
      : `The code imports ${module}`;
    if ((name === undefined || !want(name, why, optional)) && !optional)
      problems.push(
        `The code imports ${module}, which is not part of Python. Add its wheel to the job's packages: \`pip download --no-deps ${module}\` gets the file. If it is your own module, add ${module}.py to the shared files.`,
      );
  }
  for (const { fileName, requires } of wheels) {
    for (const name of requires)
      if (!want(name, `${fileName} needs ${name}`, false))
        problems.push(`${fileName} needs the package ${name}. Add its wheel too: \`pip download --no-deps ${name}\` gets the file.`);
  }

  const files = await Promise.all([...wanted.keys()].map((name) => folder.file(byName.get(name)!.file_name)));
  for (const [place, [name, { why, optional }]] of [...wanted].entries()) {
    const { file_name: fileName } = byName.get(name)!;
    const file = files[place];
    if (file !== undefined) packages.push(new File([file], fileName));
    else if (!optional)
      problems.push(`${why}, and this site does not have it. Download ${addressOf(fileName)} and add it to the job's packages.`);
  }
  return { packages, problems };
}

/** @throws LullError 'bad-input' with all that keeps the script from running */
export async function withPythonPackages(spec: JobSpec, request?: (path: string) => Promise<Response>): Promise<JobSpec> {
  // A reduce step may need packages of its own. Code that is stored already is not read again.
  const code = [spec.code, spec.reduce].filter((text) => typeof text === 'string').join('\n');
  const { packages, problems } = await pythonPackages(code, spec.packages, Object.keys(spec.shared ?? {}), folderOfSite(request));
  if (problems.length > 0) throw badInput(problems.join('\n'));
  return packages.length === 0 ? spec : { ...spec, packages };
}

/** The version in it is that of the `pyodide` package (python-packages.test.ts). */
const addressOf = (fileName: string) => `https://cdn.jsdelivr.net/pyodide/v314.0.8/full/${fileName}`;

/** What is stored already is known by its name alone. */
function storedWheel({ name: fileName }: ObjectRef, lock: LockFile): Wheel {
  const name = checkWheelName(fileName, lock.info);
  const locked = Object.values(lock.packages).find((one) => packageName(one.name) === name);
  return { fileName, name, modules: locked?.imports ?? [name.replaceAll('-', '_')], requires: locked?.depends ?? [] };
}
