import { useState } from 'react';

/**
 * Like `useState`, but the value belongs to the browser's history entry, so Back and a reload
 * restore it. Without a `name`, it is not kept.
 */
export function useHistoryState<T>(name: string | undefined, initial: T): [T, (value: T) => void] {
  const stored = () => history.state as Readonly<Record<string, T>> | null;
  const [value, setValue] = useState(() => (name ? stored()?.[name] : undefined) ?? initial);
  const change = (next: T) => {
    setValue(next);
    try {
      if (name) history.replaceState({ ...stored(), [name]: next }, '');
    } catch {
      // Safari refuses frequent changes. Back then restores an earlier value.
    }
  };
  return [value, change];
}
