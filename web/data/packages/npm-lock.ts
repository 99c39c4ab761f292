// The exact versions and hashes of a script's npm packages. A lock may come from a stranger's link,
// so it holds no address, and can only choose a version of the package that an import names.
import * as v from 'valibot';
import { integritySchema, isNpmName, isNpmVersion } from './registry-protocol.ts';

export interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

export const idOf = ({ name, version }: PackageVersion): string => `${name}@${version}`;

function parseId(id: string): PackageVersion {
  const at = id.lastIndexOf('@');
  return { name: id.slice(0, Math.max(at, 0)), version: id.slice(at + 1) };
}

const idSchema = v.pipe(
  v.string(),
  v.check((id) => isNpmName(parseId(id).name) && isNpmVersion(parseId(id).version)),
);

export const lockSchema = v.object({
  /** What the script asks for, such as `lodash` or `lodash@^4`, and the package that it gets. */
  imports: v.record(v.string(), idSchema),
  /** Each package's hash, and the packages that its own imports get. */
  packages: v.record(
    idSchema,
    v.object({ integrity: integritySchema, imports: v.optional(v.record(v.string(), idSchema)) }),
  ),
});
export type Lock = v.InferOutput<typeof lockSchema>;

export const emptyLock: Lock = { imports: {}, packages: {} };

/** Lists the script's own packages first, and then their dependencies. */
export const packagesIn = ({ imports, packages }: Lock): PackageVersion[] =>
  [...new Set([...Object.values(imports), ...Object.keys(packages)])].map(parseId);

/** @param importer a package's id, or undefined for the script */
export function lockedImport(
  lock: Lock,
  importer: string | undefined,
  key: string,
): PackageVersion | undefined {
  const imports = (importer === undefined ? lock : lock.packages[importer])?.imports ?? {};
  const id = Object.hasOwn(imports, key) ? imports[key]! : undefined;
  return id !== undefined && id in lock.packages ? parseId(id) : undefined;
}
