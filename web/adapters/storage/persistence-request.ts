// Requests persistent storage, so that the browser does not evict this site's data when the disk is
// nearly full. The request is made only after a user action that explains it, never on page load.
// Firefox prompts the user; Chromium and Safari decide by themselves.

/** 'unknown': the browser does not support persistent storage. */
export type Durability = 'unknown' | 'not-asked' | 'refused' | 'kept';

/** Subset of StorageManager. */
export interface PersistentStorage {
  persisted(): Promise<boolean>;
  persist(): Promise<boolean>;
}

export interface DurableStorage {
  state(): Durability;
  subscribe(listener: () => void): () => void;
  /**
   * Must be called during a user gesture. Requests at most once per page load, unless `again` is
   * set by an explicit button. Never rejects.
   */
  ask(again?: boolean): Promise<void>;
}

export function durableStorage(
  storage: PersistentStorage | undefined = storageOf(),
): DurableStorage {
  let state: Durability = storage === undefined ? 'unknown' : 'not-asked';
  let requested = false;
  const listeners = new Set<() => void>();
  const setState = (next: Durability) => {
    if (next === state) return;
    state = next;
    for (const listener of listeners) listener();
  };
  // Querying an earlier grant does not prompt the user.
  const initialCheck = storage?.persisted().then(
    (granted) => granted && setState('kept'),
    () => setState('unknown'),
  );
  return {
    state: () => state,
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    async ask(again = false) {
      if (storage === undefined || state === 'kept' || (requested && !again)) return;
      requested = true;
      try {
        // Requested first, because user activation expires quickly. An earlier grant is simply
        // granted again.
        const granted = await storage.persist();
        await initialCheck;
        setState(granted ? 'kept' : 'refused');
      } catch {
        setState('unknown');
      }
    },
  };
}

const storageOf = (): PersistentStorage | undefined =>
  typeof navigator !== 'undefined' && typeof navigator.storage?.persist === 'function'
    ? navigator.storage
    : undefined;
