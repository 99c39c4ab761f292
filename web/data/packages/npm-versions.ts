// Chooses among a package's versions by npm's rules.
import rcompare from 'semver/functions/rcompare.js';
import satisfies from 'semver/functions/satisfies.js';
import validRange from 'semver/ranges/valid.js';
import { PackageError } from './package-error.ts';
import type { NpmPackage } from './registry-protocol.ts';

/** Old packages have ranges such as `>= 1.0.0beta`. */
const loose = { loose: true };

export const isTag = (range: string): boolean =>
  /^[\w.-]+$/.test(range) && validRange(range, loose) === null;

/** False for the address of a repository, a tarball or a folder. */
export const isFromRegistry = (range: string): boolean =>
  isTag(range) || (!/[:/]/.test(range) && validRange(range, loose) !== null);

/** Even a prerelease fits if no version is named, because a package may have nothing else. */
export const fits = (version: string, range: string): boolean =>
  range === '' || range === '*' || satisfies(version, range, loose);

/**
 * Prefers the tag `latest`, and then the highest version that is not deprecated.
 * @throws PackageError
 */
export function chooseVersion(name: string, range: string, listed: NpmPackage): string {
  const { 'dist-tags': tags, versions } = listed;
  const all = Object.keys(versions);
  const latest = all.find((version) => version === tags['latest']);
  const matching = all
    .filter((one) => (isTag(range) ? one === tags[range] : satisfies(one, range, loose)))
    .toSorted((a, b) => rcompare(a, b, loose));
  if (latest !== undefined && fits(latest, range)) matching.unshift(latest);
  const chosen = matching.find((version) => !versions[version]!.deprecated) ?? matching[0];
  if (chosen !== undefined) return chosen;
  throw new PackageError(
    'no-version',
    all.length === 0
      ? `${name} has no published version. Use another package.`
      : `No version of ${name} matches "${range}". Name another one, such as ${name}@${latest ?? all.at(-1)}.`,
  );
}
