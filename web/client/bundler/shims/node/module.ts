// `node:module`. Calls of `require` with a constant name are bundled instead (source-edits.ts), and
// those of `require.resolve` replaced (resolved-names.ts).

export const cannotResolve = (name?: string): string =>
  `Jobs cannot resolve ${name === undefined ? 'a computed name' : `"${name}"`} at run time. ` +
  "Give resolve() the constant name of an installed package's file, or share the file and read it by its path.";

function refuseRequire(name: string): never {
  throw new Error(`Jobs cannot require "${name}" at run time. Import it instead.`);
}

function resolve(name: string): never {
  throw new Error(cannotResolve(name));
}

export default { createRequire: () => Object.assign(refuseRequire, { resolve }) };
