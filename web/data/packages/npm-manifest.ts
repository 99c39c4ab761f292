// Reads what a package.json says about dependencies. Its scripts are never run.
import * as v from 'valibot';
import { badArchive, type PackageFiles } from './unpack-tarball.ts';

export interface Dependency {
  /** A version, a range, a tag, an alias such as `npm:other@1`, or an address. */
  readonly range: string;
  readonly isPeer: boolean;
  readonly isOptional: boolean;
}

/** Old packages have lists and other oddities in these fields. */
const fieldOf = <T>(value: v.GenericSchema<unknown, T>) =>
  v.fallback(v.record(v.string(), value), {});
const ranges = fieldOf(v.fallback(v.string(), '*'));

const manifestSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    dependencies: ranges,
    optionalDependencies: ranges,
    peerDependencies: ranges,
    peerDependenciesMeta: fieldOf(
      v.fallback(v.object({ optional: v.boolean() }), { optional: false }),
    ),
  }),
);

/** @throws PackageError */
export function dependenciesOf(title: string, files: PackageFiles): Map<string, Dependency> {
  const parsed = v.safeParse(manifestSchema, new TextDecoder().decode(files.get('package.json')));
  if (!parsed.success) throw badArchive(title, 'it has no valid package.json');
  const manifest = parsed.output;
  const all = new Map<string, Dependency>();
  // A later field overrides an earlier one, as in npm.
  for (const [name, range] of Object.entries(manifest.peerDependencies)) {
    const isOptional = manifest.peerDependenciesMeta[name]?.optional === true;
    all.set(name, { range, isPeer: true, isOptional });
  }
  for (const [name, range] of Object.entries(manifest.dependencies))
    all.set(name, { range, isPeer: false, isOptional: false });
  for (const [name, range] of Object.entries(manifest.optionalDependencies))
    all.set(name, { range, isPeer: false, isOptional: true });
  return all;
}
