// What this browser's store holds, and which kind of store it is.
import { useCallback } from 'react';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { usePolled, type Polled } from '../shell/use-polled.ts';
import type { ObjectListing } from '../sources/object-source.ts';
import type { StoreKind } from './storage-messages.ts';

const storedObjectsMax = 5_000;
/** There may be thousands of results, and their totals need not be exact at every moment. */
const storedPollMs = 8_000;

/** A new `revision` reloads them at once. */
export function useStoredObjects(of: 'mine' | 'kept', revision = 0): Polled<ObjectListing> {
  const { objects, lull } = useDeps();
  const load = useCallback(async () => {
    await lull.ready;
    return objects.list(of, storedObjectsMax);
    // oxlint-disable-next-line react/exhaustive-deps -- a new revision triggers a refresh
  }, [objects, lull, of, revision]);
  return usePolled(load, storedPollMs);
}

export function useStoreKind(): StoreKind {
  const broken = useSnapshot(
    (snapshot) => snapshot.storageError !== '' || snapshot.storageClosed !== '',
  );
  const durable = useSnapshot((snapshot) => snapshot.storageUsage?.durable ?? true);
  return durable ? 'own' : broken ? 'none' : 'second';
}
