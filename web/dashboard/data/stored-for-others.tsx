// What this browser stores for others. A donor sees how much it is and whose, and can drop it. The
// names and contents of files are their owners' business, so they are not shown.
import { useMemo, useState } from 'react';
import { bytes } from '../../data/text/format.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { EmptyState, Skeleton } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { ownerOfObject } from '../sources/object-source.ts';
import { OwnerTotals } from './owner-totals.tsx';
import {
  formatStoredSummary,
  sumByOwner,
  type OwnerSum,
  type StoreKind,
} from './storage-messages.ts';
import { useStoredObjects, useStoreKind } from './use-stored-objects.ts';

export function StoredForOthers() {
  const store = useStoreKind();
  const [drops, setDrops] = useState(0);
  const { value, error } = useStoredObjects('kept', drops);
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  // Donors sign the results of this user's jobs, but those are not stored for others.
  const sums = useMemo(
    () =>
      sumByOwner(
        value?.objects.map((object) => ({ ...object, by: ownerOfObject(object) })) ?? [],
      ).filter(({ by }) => by !== self),
    [value, self],
  );
  const objects = sums.reduce((total, sum) => total + sum.objects, 0);
  const heldHereBytes = sums.reduce((total, sum) => total + sum.heldHereBytes, 0);
  return (
    <section className="card stack" aria-label="Stored for others">
      <div className="between">
        <h2>Stored for others</h2>
        {value === null || sums.length === 0 ? null : (
          <span className="sm mute">
            {formatStoredSummary(objects, value.more, sums.length, heldHereBytes)}
          </span>
        )}
      </div>
      {error === '' ? null : <p className="sm wrong">Could not list the objects: {error}</p>}
      {value === null ? (
        error === '' ? (
          <Skeleton lines={2} label="Loading stored objects" />
        ) : null
      ) : sums.length === 0 ? (
        <NothingStored store={store} />
      ) : (
        <>
          <OwnerTotals
            sums={sums}
            heading="Stored for"
            actionFor={(sum) => <DropButton sum={sum} onDropped={() => setDrops(drops + 1)} />}
          />
          <p className="sm mute">
            Data may stay until newer data needs the room, always within your storage limit.
          </p>
        </>
      )}
    </section>
  );
}

function DropButton({ sum, onDropped }: { sum: OwnerSum; onDropped: () => void }) {
  const { objects } = useDeps();
  const name = nameOf(sum.by);
  return (
    <ConfirmButton
      aria-label={`Drop the data of ${name}`}
      question={`Drop the data of ${name}?`}
      consequence={`This deletes ${bytes(sum.heldHereBytes)} from this browser, which refuses those objects until you reload. Other donors keep their copies, and what has no other copy is lost.`}
      action="Drop"
      yes={() => objects.dropAllOf(sum.by).then(onDropped)}
    >
      Drop
    </ConfirmButton>
  );
}

function NothingStored({ store }: { store: StoreKind }) {
  const donating = useSnapshot((snapshot) => snapshot.resources?.value.donating ?? false);
  if (store !== 'own') {
    return (
      <EmptyState
        title={
          store === 'second'
            ? 'Another tab of this browser stores the data.'
            : 'This window stores nothing for others.'
        }
      />
    );
  }
  return donating ? (
    <EmptyState title="Nothing yet.">
      <p className="mute sm">
        Slices of other people’s files and results are stored here as needed.
      </p>
    </EmptyState>
  ) : (
    <EmptyState title="This tab stores nothing for others while it is not donating.">
      <p className="mute sm">
        <Link to="/">Start donating</Link> to store slices of other people’s files and results.
      </p>
    </EmptyState>
  );
}
