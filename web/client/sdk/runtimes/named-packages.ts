// Finds the packages that a script names, and their dependencies. Each comes from the first source
// that has a fitting version: the job's own wheels, the site, or the index.
import { PackageError } from '../../../data/packages/package-error.ts';
import type { ProjectFile } from '../../../data/packages/registry-protocol.ts';
import type { LockedPackage } from '../../../data/values/python/pyodide-lock-file.ts';
import { releasesIn, versionOfFile, type Release } from './index-releases.ts';
import type { JobPackage } from './job-package.ts';
import { satisfies, seriesOf } from './python-version.ts';
import { extrasIn, readWheel, requirementsIn, WheelError } from './read-wheel.ts';
import {
  conflictOf,
  formatDemands,
  resolveRequirements,
  Unsatisfied,
  type Candidate,
  type Demand,
} from './resolve-requirements.ts';
import type { ScriptMetadata } from './script-metadata.ts';
import { remedyFor, type SitePackages, type UnavailablePackage } from './site-packages.ts';

/** The version of each package, by its normalised name. */
export type PythonVersions = Readonly<Record<string, string>>;

export interface NamedPackage extends Candidate {
  readonly source: 'given' | 'site' | 'index';
  file(): Promise<File>;
}

export interface NamedSources {
  readonly given: readonly JobPackage[];
  readonly site: SitePackages;
  /** Earlier choices, which stay as long as the requirements allow them. */
  readonly kept: PythonVersions;
  readonly fromJob: (one: JobPackage) => Promise<File>;
  readonly fromSite: (locked: LockedPackage) => Promise<File | UnavailablePackage>;
  /** These two reject with a `PackageError`. */
  readonly listIndex: (name: string) => Promise<readonly ProjectFile[]>;
  readonly fromIndex: (name: string, file: ProjectFile) => Promise<File>;
}

/** @throws WheelError */
export async function namedPackages(
  { requirements, hasOwnSources }: ScriptMetadata,
  { given, site, kept, fromJob, fromSite, listIndex, fromIndex }: NamedSources,
): Promise<NamedPackage[]> {
  const build = site.lock.info;

  async function* find(demands: readonly Demand[]): AsyncGenerator<NamedPackage> {
    const { name } = demands[0]!;
    const specifier = demands.map(({ versions }) => versions).join();
    const asked = formatDemands(demands);
    const locked = site.named(name);
    const candidate = (
      source: NamedPackage['source'],
      version: string,
      file: () => Promise<File>,
      isSitesBuild = source === 'site',
    ): NamedPackage => ({
      name,
      version,
      source,
      file,
      async requirements(extra) {
        // The site's builds are made to fit each other, whatever they declare.
        if (isSitesBuild && extra === undefined) return [];
        const { metadata } = await readWheel(await file(), build);
        if (extra === undefined || extrasIn(metadata).includes(extra))
          return requirementsIn(metadata, build, extra);
        // Libraries often ask for an extra that a later release has dropped, and pip allows that.
        if (!requirements.some((one) => one.name === name && one.extras.includes(extra))) return [];
        throw new WheelError(
          `${name} ${version} has no extra "${extra}". It has: ${extrasIn(metadata).join(', ') || 'none'}.`,
        );
      },
    });

    const own = given.find((one) => one.name === name);
    if (own !== undefined) {
      const version = versionOfFile(own.fileName);
      if (!satisfies(version, specifier))
        throw new Unsatisfied(
          `${asked}, but the job has ${own.fileName}. Remove that wheel, or name its version.`,
        );
      return yield candidate(
        'given',
        version,
        () => fromJob(own),
        own.fileName === locked?.file_name,
      );
    }
    if (demands.some(({ url }) => url !== undefined))
      throw new WheelError(
        `${asked} by its address, but Lull downloads only from PyPI. Add its wheel as a file.`,
      );

    const offered = async (versions: string, cause: string): Promise<Release[]> => {
      if (hasOwnSources)
        throw new WheelError(
          `${cause} The block's [tool.uv] names other sources than PyPI, where ${name} may be somebody else's package. Remove them, or add its wheel as a file.`,
        );
      try {
        return releasesIn(await listIndex(name), versions, build);
      } catch (error) {
        if (!(error instanceof PackageError)) throw error;
        // Some of the site's packages are published only by Pyodide.
        if (error.code === 'not-found' && locked !== undefined) return [];
        throw new WheelError(`${cause} ${error.message}`);
      }
    };
    const ofIndex = ({ version, wheel }: Release) =>
      candidate('index', version, () => fromIndex(name, wheel!));

    const siteVersion = locked && (locked.version ?? versionOfFile(locked.file_name));
    const keptVersion = Object.hasOwn(kept, name) ? kept[name]! : undefined;
    const isKept = keptVersion !== undefined && satisfies(keptVersion, specifier);
    if (isKept && keptVersion !== siteVersion) {
      const cause = `This job used ${name} ${keptVersion}.`;
      const [release] = await offered(`===${keptVersion}`, cause);
      if (release?.wheel === undefined || release.version !== keptVersion)
        throw new WheelError(`${cause} That version is no longer available. Update the versions.`);
      yield ofIndex(release);
    }

    let cause = `${asked}.`;
    let hasYielded = false;
    if (locked !== undefined && satisfies(siteVersion!, specifier)) {
      const file = await fromSite(locked);
      if (file instanceof File) {
        yield candidate('site', siteVersion!, async () => file);
        hasYielded = true;
      } else {
        cause = `${asked}, ${remedyFor(locked, file)}`;
        // A slow mirror must not decide which version a job gets.
        if (file.transient || !locked.file_name.endsWith('-any.whl')) throw new WheelError(cause);
        if (keptVersion === siteVersion)
          for (const one of await offered(`===${keptVersion}`, cause))
            if (one.wheel) yield ofIndex(one);
      }
    } else if (locked !== undefined) cause = `${asked}, but this site has ${name} ${siteVersion}.`;

    const releases = await offered(specifier, cause);
    const usable = releases.filter(({ wheel }) => wheel !== undefined);
    const [[newest], [best]] = [releases, usable];
    // A much older release would be a surprise, and some are only placeholders for the name.
    if (newest && best && seriesOf(best.version) === seriesOf(newest.version))
      return yield* usable.map(ofIndex);
    if (hasYielded) return;
    if (newest === undefined) {
      const all = await offered('', cause);
      const fitsAlone = ({ versions }: Demand) =>
        all.some((one) => satisfies(one.version, versions));
      if (demands.length > 1 && demands.every(fitsAlone)) throw conflictOf(demands);
      const latest = all[0] ? ` Its latest is ${all[0].version}.` : '';
      throw new Unsatisfied(`${cause} PyPI has no such version, or it was yanked.${latest}`);
    }
    const refusal = `${cause} On PyPI, ${name} ${newest.version} ${newest.problem}.`;
    if (locked !== undefined) throw new Unsatisfied(`${refusal} Allow the site's version.`);
    throw new WheelError(
      best
        ? `${refusal} To use an older release, name "${name}==${best.version}".`
        : `${refusal} Use another package, or add a wheel of it that is pure Python or built for Pyodide.`,
    );
  }

  return resolveRequirements(requirements, find);
}
