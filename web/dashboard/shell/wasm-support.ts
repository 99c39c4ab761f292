// Tells whether Safari runs Python and compiled programs for others, and what the pages say if it
// does not.
import { useCallback, useEffect, useSyncExternalStore } from 'react';
import { useDeps } from './deps.ts';
import { isMobile } from './is-mobile.ts';

export type WasmSupport = 'off' | 'testing' | 'on' | 'failed';

/**
 * Returns the state of WebAssembly in WebKit, and undefined in other browsers. It starts the
 * self-test, unless WebAssembly is off anyway.
 */
export function useWasmSupport(network?: string): WasmSupport | undefined {
  const { wasm } = useDeps();
  const subscribe = useCallback(
    (listener: () => void) => wasm?.subscribe(listener) ?? (() => undefined),
    [wasm],
  );
  const support = useSyncExternalStore(subscribe, (): WasmSupport | undefined => {
    if (wasm === undefined) return undefined;
    const method = wasm.knownStopMethod();
    if (method === 'none') return 'failed';
    if (!wasm.isAllowed(network)) return 'off';
    return method === undefined ? 'testing' : 'on';
  });
  useEffect(() => {
    if (support === 'testing') void wasm?.stopMethod();
  }, [support, wasm]);
  return support;
}

/**
 * Names the browsers that run all jobs. On a phone it recommends a computer, because every browser
 * on an iPhone is WebKit.
 */
export const betterBrowsers = (): string =>
  isMobile()
    ? 'A computer with Chrome, Edge or Firefox runs all jobs.'
    : 'Chrome, Edge and Firefox run all jobs.';
