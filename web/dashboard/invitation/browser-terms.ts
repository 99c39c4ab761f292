// Adds to the terms of a consent what Safari can run, and which browser would do better.
import { betterBrowsers, useWasmSupport, type WasmSupport } from '../shell/wasm-support.ts';
import type { Terms } from './terms.ts';

const runs: Readonly<Record<WasmSupport, () => string>> = {
  testing: () => 'JavaScript. Checking whether this browser can also run Python …',
  on: () =>
    'JavaScript, Python and compiled programs. The last two are experimental in Safari, and slower than in Chrome, Edge or Firefox.',
  off: () => `Only JavaScript, until you allow Python on the Donate page. ${betterBrowsers()}`,
  failed: () => `Only JavaScript, because this browser cannot stop Python. ${betterBrowsers()}`,
};

export function useBrowserTerms(network: string, terms: Terms): Terms {
  const support = useWasmSupport(network);
  if (support === undefined) return terms;
  const downloadsPython = support === 'on' || support === 'testing';
  return [
    ['Runs', runs[support]()],
    ...terms.filter(([subject]) => downloadsPython || subject !== 'Download'),
  ];
}
