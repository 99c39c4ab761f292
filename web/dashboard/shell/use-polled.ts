import { useEffect, useState } from 'react';
import { userMessageOf, useSnapshot } from './deps.ts';

export interface Polled<T> {
  /** null until the first result; retained when a later poll fails. */
  readonly value: T | null;
  /** The last poll's error; '' if it succeeded. */
  readonly error: string;
}

/**
 * Calls `load` immediately, `everyMs` after each result, and whenever `load` changes (so memoise
 * it). A hidden page does not poll, and nor does one whose tab should go dormant.
 */
export function usePolled<T>(load: () => Promise<T>, everyMs: number): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>({ value: null, error: '' });
  const isNeeded = useSnapshot((snapshot) => snapshot.isNeeded);
  useEffect(() => {
    if (!isNeeded) return undefined;
    let active = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async () => {
      timer = undefined;
      if (document.hidden) return;
      try {
        const value = await load();
        if (active) setPolled({ value, error: '' });
      } catch (error) {
        if (active) setPolled((before) => ({ ...before, error: userMessageOf(error) }));
      }
      if (active) timer = setTimeout(() => void poll(), everyMs);
    };
    const onVisibilityChange = () => {
      if (!document.hidden && timer === undefined) void poll();
    };
    void poll();
    document.addEventListener('visibilitychange', onVisibilityChange);
    return () => {
      active = false;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibilityChange);
    };
  }, [load, everyMs, isNeeded]);
  return polled;
}
