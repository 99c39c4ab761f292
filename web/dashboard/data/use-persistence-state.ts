import { useSyncExternalStore } from 'react';
import { useDeps, type PersistenceState } from '../shell/deps.ts';

export function usePersistenceState(): PersistenceState {
  const { durable } = useDeps();
  return useSyncExternalStore(durable.subscribe, durable.state);
}
