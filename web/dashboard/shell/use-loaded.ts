import { useEffect, useState } from 'react';
import { userMessageOf } from './deps.ts';
import type { Polled } from './use-polled.ts';

/** Calls `load` at once, and again whenever it changes (so memoise it). */
export function useLoaded<T>(load: () => Promise<T>): Polled<T> {
  const [loaded, setLoaded] = useState<Polled<T>>({ value: null, error: '' });
  useEffect(() => {
    let isActive = true;
    load().then(
      (value) => isActive && setLoaded({ value, error: '' }),
      (error: unknown) => isActive && setLoaded({ value: null, error: userMessageOf(error) }),
    );
    return () => {
      isActive = false;
    };
  }, [load]);
  return loaded;
}
