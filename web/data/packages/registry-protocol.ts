// The four routes on which a site passes on the packages of npm and PyPI. A client names a package
// and a version or file, but never an address.
import * as v from 'valibot';

export const registryPath = '/registry/';

/** Every request needs this header, which a browser does not let another site's page send. */
export const registryHeader = 'Lull-Registry';

export type RegistryName = 'npm' | 'pypi';

/** Old packages may have capitals. No part starts with a dot, so none can leave its folder. */
export const isNpmName = (name: string): boolean =>
  name.length <= 214 && /^(?:@[\w~-][\w.~-]*\/[\w~-]|[a-z\d])[\w.~-]*$/i.test(name);

export const isNpmVersion = (version: string): boolean =>
  /^\d{1,16}\.\d{1,16}\.\d{1,16}(?:[-+][a-z\d.+-]{1,200})?$/i.test(version);

/** Accepts only names in the normal form of PEP 503. */
export const isProjectName = (name: string): boolean =>
  name.length <= 214 && /^[a-z\d]+(?:-[a-z\d]+)*$/.test(name);

export const isWheelName = (name: string): boolean => /^\w[\w.+!-]{0,250}\.whl$/.test(name);

/** A hash in the form of Subresource Integrity. Some old npm packages have only a SHA-1. */
export const integritySchema = v.pipe(
  v.string(),
  v.regex(/^(?:sha512-[a-z\d+/]{86}==|sha1-[a-z\d+/]{27}=)$/i),
);

/** Dependencies are left out. They are read from the tarball, whose hash covers them. */
export const npmPackageSchema = v.object({
  'dist-tags': v.record(v.string(), v.string()),
  versions: v.record(
    v.string(),
    v.object({ integrity: integritySchema, deprecated: v.optional(v.boolean()) }),
  ),
});
export type NpmPackage = v.InferOutput<typeof npmPackageSchema>;

/** A file as in PEP 691, without its address. Source archives are listed, but not passed on. */
export const projectFileSchema = v.object({
  filename: v.string(),
  hashes: v.object({ sha256: v.pipe(v.string(), v.regex(/^[a-f\d]{64}$/)) }),
  'requires-python': v.nullish(v.string()),
  yanked: v.nullish(v.union([v.boolean(), v.string()])),
  size: v.nullish(v.number()),
});
export type ProjectFile = v.InferOutput<typeof projectFileSchema>;

export const pythonProjectSchema = v.object({ files: v.array(projectFileSchema) });
export type PythonProject = v.InferOutput<typeof pythonProjectSchema>;

/** The body of a response with an error status. After `downloading`, the client asks again. */
export const refusalSchema = v.object({
  code: v.picklist([
    'downloading',
    'off',
    'forbidden',
    'rate-limited',
    'bad-name',
    'not-found',
    'too-large',
    'wrong-hash',
    'unreachable',
    'bad-registry',
  ]),
  /** A clause, such as "the registry stopped responding". */
  problem: v.string(),
});
export type Refusal = v.InferOutput<typeof refusalSchema>;

export interface Route {
  readonly registry: RegistryName;
  readonly name: string;
  /** An npm version, or a wheel's file name. A route without one asks for the package's metadata. */
  readonly file?: string | undefined;
}

/** Valid names need no escapes, which some proxies would undo. */
export const pathOf = ({ registry, name, file }: Route): string =>
  `${registryPath}${registry}/${name}${file === undefined ? '' : `/-/${file}`}`;

export const isValidRoute = ({ registry, name, file }: Route): boolean =>
  registry === 'npm'
    ? isNpmName(name) && (file === undefined || isNpmVersion(file))
    : isProjectName(name) && (file === undefined || isWheelName(file));

/** Returns undefined unless every part of the path is valid. */
export function routeOf(path: string): Route | undefined {
  const [, registry, name, file] =
    /^(npm|pypi)\/((?:@[^/]+\/)?[^/]+)(?:\/-\/([^/]+))?$/.exec(path.slice(registryPath.length)) ??
    [];
  if (name === undefined) return undefined;
  const route = { registry: registry as RegistryName, name, file };
  return isValidRoute(route) ? route : undefined;
}
