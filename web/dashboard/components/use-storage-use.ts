import { useCallback } from 'react';
import type { StorageUse } from '../../client/api/types.ts';
import { useDeps } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';

/** Each poll asks other stores. */
const pollMs = 15_000;

/** What the user's data occupies; null until it is known, or unless it is wanted. */
export function useStorageUse(isWanted = true): StorageUse | null {
  const { lull } = useDeps();
  const load = useCallback(async () => (isWanted ? lull.storage() : null), [lull, isWanted]);
  return usePolled(load, pollMs).value;
}
