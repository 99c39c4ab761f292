// The bundler's host in Node: rolldown, its parser, and the packages that the user has installed.
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import type { Program } from 'acorn';
import { parseSync } from 'rolldown/utils';
import type { BundlerHost, Files } from '../../bundler/host.ts';
import { bundleWithRolldown } from './rolldown-engine.ts';

const disk: Files = {
  read: (file) => readFile(file),
  async stat(file) {
    const stats = await stat(file).catch(() => undefined);
    return stats && { isFile: stats.isFile(), size: stats.size };
  },
  async list(folder) {
    const files: string[] = [];
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      if (entry.name.startsWith('.') || entry.name === 'node_modules') continue;
      if (entry.isDirectory()) files.push(...(await disk.list(path.join(folder, entry.name))));
      else if (entry.isFile()) files.push(path.join(folder, entry.name));
    }
    return files.toSorted();
  },
  async findPackage(name, importer) {
    const parent = path.dirname(importer);
    if (parent === importer) return undefined;
    const folder = path.join(parent, 'node_modules', name);
    return (await disk.stat(path.join(folder, 'package.json')))?.isFile
      ? realpath(folder)
      : disk.findPackage(name, parent);
  },
  async resolveRequire(name, importer) {
    try {
      return createRequire(importer).resolve(name);
    } catch {
      return undefined;
    }
  },
};

export const nodeHost: BundlerHost = {
  bundle: bundleWithRolldown,
  parse: (code, extension) =>
    parseSync(`module${extension}`, code, { preserveParens: false, range: true })
      .program as unknown as Program,
  isClassicScript(text) {
    try {
      compileFunction(`'use strict';${text}`);
      return true;
    } catch {
      return false;
    }
  },
  files: disk,
  paths: path,
  workingFolder: () => process.cwd(),
  shimImporter: fileURLToPath(import.meta.url),
  variables: () => process.env,
  howToInstall: (specifier) =>
    specifier === undefined ? 'install it with npm.' : `run "npm install ${specifier}".`,
};
