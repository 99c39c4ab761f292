import { useEffect, useState } from 'react';
import { sentenceOf } from '../shell/deps.ts';

export interface Polled<T> {
  /** null until the first result; retained when a later poll fails. */
  readonly value: T | null;
  /** The last poll's error; '' if it succeeded. */
  readonly problem: string;
}

/** Calls `load` immediately, `everyMs` after each result, and whenever `load` changes (so memoise it). A hidden page does not poll. */
export function usePolled<T>(ask: () => Promise<T>, everyMs: number): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>({ value: null, problem: '' });
  useEffect(() => {
    let wanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const turn = async () => {
      timer = undefined;
      if (document.hidden) return;
      try {
        const value = await ask();
        if (wanted) setPolled({ value, problem: '' });
      } catch (error) {
        if (wanted) setPolled((before) => ({ ...before, problem: sentenceOf(error) }));
      }
      if (wanted) timer = setTimeout(() => void turn(), everyMs);
    };
    const shown = () => {
      if (!document.hidden && timer === undefined) void turn();
    };
    void turn();
    document.addEventListener('visibilitychange', shown);
    return () => {
      wanted = false;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', shown);
    };
  }, [ask, everyMs]);
  return polled;
}
