// The bundler's host in a page's Worker: esbuild, and files in memory.
import * as paths from 'pathe';
import type { NpmInstaller } from '../../../data/packages/npm-installer.ts';
import type { BundlerHost } from '../host.ts';
import { EsbuildEngine, type Build } from './esbuild-engine.ts';
import type { MemoryFiles } from './memory-files.ts';
import { ModuleResolver } from './module-resolver.ts';
import { PackageFolders, scriptFolder, shimFolder } from './package-folders.ts';
import { isClassicScript, parseSource } from './parse-source.ts';

/** The host serves one bundle. It adds the packages to `files`. */
export function pageHost(build: Build, files: MemoryFiles, installer: NpmInstaller): BundlerHost {
  const folders = new PackageFolders(files, installer);
  const resolver = new ModuleResolver(files, (source, importer) => folders.find(source, importer));
  const engine = new EsbuildEngine(build, files, resolver);
  return {
    bundle: (run) => engine.bundle(run),
    parse: (code, extension) => parseSource(code, extension).program,
    isClassicScript,
    files: {
      read: async (file) => files.read(file),
      stat: async (path) => files.stat(path),
      list: async (folder) => files.list(folder),
      findPackage: (name, importer, version) =>
        folders.find(version ? `${name}@${version}` : name, importer),
      resolveRequire: (name, importer) => resolver.resolveRequire(name, importer),
    },
    paths,
    workingFolder: () => scriptFolder,
    shimImporter: `${shimFolder}/shims.js`,
    variables: () => ({}),
    howToInstall: (specifier) =>
      specifier === undefined
        ? 'import the package by its name.'
        : `check its name, or import "${specifier}" in the script.`,
  };
}
