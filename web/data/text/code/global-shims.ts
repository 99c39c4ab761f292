// Finds the globals beyond the sandbox's that code uses, and that a bundle supplies.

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
