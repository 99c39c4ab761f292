import { useSyncExternalStore } from 'react';
import { useDeps } from '../shell/deps.ts';
import type { PersistenceState } from './storage-messages.ts';

/** The browser's persistent storage permission. Request it during a user gesture. */
export interface StoragePersistence {
  state(): PersistenceState;
  subscribe(listener: () => void): () => void;
  ask(again?: boolean): Promise<void>;
}

export function usePersistenceState(): PersistenceState {
  const { durable } = useDeps();
  return useSyncExternalStore(durable.subscribe, durable.state);
}
