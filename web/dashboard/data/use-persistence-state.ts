import { useSyncExternalStore } from 'react';
import { useDeps } from '../shell/deps.ts';
import type { PersistenceState } from './storage-messages.ts';

export function usePersistenceState(): PersistenceState {
  const { durable } = useDeps();
  return useSyncExternalStore(durable.subscribe, durable.state);
}
