// What a bundle can have beyond the sandbox's globals: Node's pure modules, and some of a Worker's
// APIs. They come from Lull's own dependencies and from shims/.
import * as posix from 'pathe';
import { host } from './host.ts';
import type { Plugin } from './plugin.ts';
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
      ? this.resolve(source, host.shimImporter, options)
      : undefined;
  },
  load(id) {
    if (id === ownProcess)
      return facadeOf('process', `${ofShim('own-process')}(${environmentName}())`);
    const name = id.slice(facadePrefix.length);
    // Packages probe `process` in too many ways to be given refusals.
    if (id === `${facadePrefix}process`) return `module.exports = ${nodeModules[name]};`;
    if (id.startsWith(facadePrefix)) return facadeOf(name, nodeModules[name]!);
    return id.startsWith(shimPrefix)
      ? { code: shimSource(id.slice(shimPrefix.length)), moduleType: 'ts' }
      : undefined;
  },
};
