// What a bundle can have beyond the sandbox's globals: Node's pure modules, and some of a Worker's
// APIs. They come from Lull's own dependencies and from shims/.
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'rolldown';
import { environmentName } from './environment.ts';
import { shimSource } from './shim-sources.ts';

export const shimPrefix = '\0lull:shim:';
const facadePrefix = '\0lull:node:';
const ownProcess = '\0lull:own-process';

const ofShim = (name: string) => `require('${shimPrefix}node/${name}.ts').default`;

/** Each of Node's modules, as an expression. */
export const nodeModules: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    'assert buffer crypto events fs module os path process readline string_decoder timers url util zlib'
      .split(' ')
      .map((name) => [name, ofShim(name)]),
  ),
  'assert/strict': "require('node:assert').strict",
  'fs/promises': `${ofShim('fs')}.promises`,
  'path/posix': ofShim('path'),
  perf_hooks: '{ performance }',
  querystring: "require('unenv/node/querystring').default",
  stream: "require('readable-stream/lib/stream.js')",
  'stream/promises': "require('node:stream').promises",
  'stream/web': `require('${shimPrefix}streams.ts').default`,
  'timers/promises': `${ofShim('timers')}.promises`,
  tty: '{ isatty: () => false }',
  'util/types': `${ofShim('util')}.types`,
};

/** Node's globals, which are imported where they are used (assigned-globals.ts). */
export const nodeGlobals: Record<string, [module: string, name: string]> = {
  Buffer: ['node:buffer', 'Buffer'],
  process: ['node:process', 'default'],
  setImmediate: ['node:timers', 'setImmediate'],
  clearImmediate: ['node:timers', 'clearImmediate'],
};

/** The shims that define globals, and the names for which a bundle gets them. */
const globalShims: Readonly<Record<string, string>> = {
  'fetch.ts': 'fetch|XMLHttpRequest',
  'fetch-classes.ts': 'Headers|Request|Response',
  'streams.ts':
    '(?:Readable|Writable|Transform|TextDecoder|TextEncoder|Compression|Decompression)Stream',
  'worker-scope.ts': 'navigator',
  'dom-matrix.ts': 'DOMMatrix',
};

const usesGlobal = (code: string, names: string) =>
  new RegExp(`(?:(?<![\\w$.'"\`-])|\\.{3}|\\b(?:globalThis|self)\\.)(?:${names})\\b`).test(code);

export function globalShimsFor(code: string): string[] {
  const shims = Object.keys(globalShims).filter((shim) => usesGlobal(code, globalShims[shim]!));
  if (/\.stream\(\)/.test(code)) shims.push('streams.ts');
  // Code that tests for Workers can do without them.
  if (/\bnew Worker\(/.test(code) && !/\btypeof Worker\b/.test(code)) shims.push('worker.ts');
  return shims;
}

/** Other than a constant one, by which a module finds its files. */
export const parsesUrls = (code: string): boolean =>
  /\bnew URL\((?!\s*(['"])[^'"]*\1\s*,\s*import\.meta\b)|\bURL\.(?:canParse|parse)\b/.test(code);

/** Whether a module without imports may still need a polyfill. */
export const mayNeedPolyfills = (code: string): boolean =>
  globalShimsFor(code).length > 0 || usesGlobal(code, Object.keys(nodeGlobals).join('|'));

const nameOf = (source: string) => source.replace(/^node:/, '');

/**
 * The id of the polyfill for one of Node's modules.
 * @param canReadFiles false for code without shared files, such as an app
 * @param isOwn whether the importer is a file of the user's
 */
export function polyfillOf(
  source: string,
  canReadFiles: boolean,
  isOwn: boolean,
): string | undefined {
  const name = nameOf(source);
  if (name === 'process' && isOwn) return ownProcess;
  const exists = Object.hasOwn(nodeModules, name) && (canReadFiles || !/^fs\b/.test(name));
  return exists ? facadePrefix + name : undefined;
}

/** What the packages `assert` and `readable-stream` get in place of their own dependencies. */
const substitutes = new Map([
  ['./internal/util/comparisons', `${shimPrefix}node/comparisons.ts`],
  ['string_decoder/', `${facadePrefix}string_decoder`],
  ['util/', `${facadePrefix}util`],
]);

/** In CommonJS, so that a package can import a name that even Node lacks, and not use it. */
function facadeOf(name: string, exports: string): string {
  const refusing = `require('${shimPrefix}node/refusals.ts').withRefusals('${name}', ${exports})`;
  return `module.exports = ${refusing};`;
}

export const polyfillPlugin: Plugin = {
  name: 'lull:polyfills',
  resolveId(source, importer, options) {
    if (source.startsWith('\0lull:')) return source;
    if (source === 'process/') return `${facadePrefix}process`;
    const substitute =
      /[\\/]node_modules[\\/](?:assert|readable-stream)[\\/]/.test(importer ?? '') &&
      substitutes.get(source);
    if (substitute) return substitute;
    if (importer?.startsWith(shimPrefix) && source.startsWith('.'))
      return shimPrefix + posix.join(posix.dirname(importer.slice(shimPrefix.length)), source);
    const isOurs = [shimPrefix, facadePrefix].some((prefix) => importer?.startsWith(prefix));
    return isOurs && !/^(?:node|virtual):/.test(source)
      ? this.resolve(source, fileURLToPath(import.meta.url), options)
      : undefined;
  },
  async load(id) {
    if (id === ownProcess)
      return facadeOf('process', `${ofShim('own-process')}(${environmentName}())`);
    const name = id.slice(facadePrefix.length);
    // Packages probe `process` in too many ways to be given refusals.
    if (id === `${facadePrefix}process`) return `module.exports = ${nodeModules[name]};`;
    if (id.startsWith(facadePrefix)) return facadeOf(name, nodeModules[name]!);
    return id.startsWith(shimPrefix)
      ? { code: await shimSource(id.slice(shimPrefix.length)), moduleType: 'ts' }
      : undefined;
  },
};
