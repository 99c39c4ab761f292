// Reads the metadata of npm and PyPI. Anybody can publish there, so only known fields are kept, and
// an entry that is malformed or has no hash is left out.
import * as v from 'valibot';
import { integrityFromHex } from '../../web/data/packages/integrity.ts';
import {
  integritySchema,
  isNpmVersion,
  isWheelName,
  projectFileSchema,
  type NpmPackage,
  type PythonProject,
  type RegistryName,
} from '../../web/data/packages/registry-protocol.ts';

export interface Listing {
  /** What clients get. */
  readonly metadata: NpmPackage | PythonProject;
  /** The files that clients may ask for, by the `file` of their route. */
  readonly files: Readonly<Record<string, { readonly url: string; readonly integrity: string }>>;
}

interface RegistryFormat {
  readonly accept: string;
  /** The path of a package's metadata, below the registry's address. */
  pathOf(name: string): string;
  /** @throws Error if the document is not of this format */
  read(document: unknown, name: string, registryUrl: string): Listing;
}

const npmDocumentSchema = v.object({
  'dist-tags': v.fallback(v.record(v.string(), v.string()), {}),
  // A package that was unpublished has no versions.
  versions: v.optional(v.record(v.string(), v.unknown()), {}),
});

const npmVersionSchema = v.object({
  deprecated: v.optional(v.unknown()),
  dist: v.object({
    integrity: v.fallback(v.string(), ''),
    shasum: v.fallback(v.pipe(v.string(), v.regex(/^[a-f\d]{40}$/)), ''),
  }),
});

const npm: RegistryFormat = {
  accept: 'application/vnd.npm.install-v1+json, application/json;q=0.8',
  pathOf: (name) => name.replace('/', '%2f'),
  read(document, name, registryUrl) {
    const listed = v.parse(npmDocumentSchema, document);
    const versions: NpmPackage['versions'] = {};
    const files: Record<string, Listing['files'][string]> = {};
    for (const [version, entry] of Object.entries(listed.versions)) {
      const parsed = v.safeParse(npmVersionSchema, entry);
      if (!parsed.success || !isNpmVersion(version)) continue;
      const { dist, deprecated } = parsed.output;
      // "sha512" sorts after "sha1".
      const integrity = [integrityFromHex('sha1', dist.shasum), ...dist.integrity.split(' ')]
        .toSorted()
        .findLast((one) => v.is(integritySchema, one));
      if (integrity === undefined) continue;
      versions[version] = { integrity, ...(Boolean(deprecated) && { deprecated: true }) };
      // A publisher may have chosen `dist.tarball`, so the conventional address is used instead.
      const url = `${registryUrl}${name}/-/${name.split('/').at(-1)}-${version}.tgz`;
      files[version] = { url, integrity };
    }
    return { metadata: { 'dist-tags': listed['dist-tags'], versions }, files };
  },
};

const pypiDocumentSchema = v.object({ files: v.array(v.unknown()) });
const pypiFileSchema = v.object({ ...projectFileSchema.entries, url: v.string() });

const isWebAddress = (url: string, base: string): boolean =>
  URL.canParse(url, base) && /^https?:$/.test(new URL(url, base).protocol);

const pypi: RegistryFormat = {
  accept: 'application/vnd.pypi.simple.v1+json',
  pathOf: (name) => `${name}/`,
  read(document, name, registryUrl) {
    const base = `${registryUrl}${name}/`;
    const listed: PythonProject['files'] = [];
    const files: Record<string, Listing['files'][string]> = {};
    for (const entry of v.parse(pypiDocumentSchema, document).files) {
      const parsed = v.safeParse(pypiFileSchema, entry);
      if (!parsed.success) continue;
      const { url, ...file } = parsed.output;
      listed.push(file);
      if (!isWheelName(file.filename) || !isWebAddress(url, base)) continue;
      // Only the folder is taken from the address, so it can name nothing but a wheel.
      files[file.filename] = {
        url: new URL(encodeURIComponent(file.filename), new URL(url, base)).href,
        integrity: integrityFromHex('sha256', file.hashes.sha256),
      };
    }
    return { metadata: { files: listed }, files };
  },
};

export const registryFormats: Readonly<Record<RegistryName, RegistryFormat>> = { npm, pypi };
