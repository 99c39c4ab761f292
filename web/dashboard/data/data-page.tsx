// The Data page: storage use, uploads, the user's objects, and the objects stored for others.
import { useCallback, useMemo } from 'react';
import { RingGauge } from './ring-gauge.tsx';
import { EmptyState, PeerName, Skeleton } from '../components/widgets.tsx';
import { DeleteSelected, useSelection } from '../components/deletion.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { bytes, count, plural } from '../../data/text/format.ts';
import { isFile } from '../../protocol/objects/object-manifest.ts';
import { usePersistenceState } from './use-persistence-state.ts';
import { CellLegend, healthStatusOfObject } from './health-cells.tsx';
import { dataPageHeading } from './object-health-status.ts';
import type { ObjectListing, ObjectInfo } from '../sources/object-source.ts';
import { ObjectTable } from './object-table.tsx';
import { OwnerTotals } from './owner-totals.tsx';
import { StoredForOthers } from './stored-for-others.tsx';
import { useStoredObjects, useStoreKind } from './use-stored-objects.ts';
import { DropTarget, UploadButton, UploadCard } from './upload-card.tsx';
import { useUploads } from './upload-queue.ts';
import { usePolled, type Polled } from '../shell/use-polled.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import {
  formatPersistence,
  formatForgery,
  storageRemedyOf,
  formatRepair,
  sumByOwner,
} from './storage-messages.ts';

const ownObjectsMax = 1_000;

export function DataPage() {
  const mine = useOwnObjects();
  const levels =
    mine.value === null
      ? null
      : mine.value.objects.map((object) => healthStatusOfObject(object).level);
  return (
    <>
      <DropTarget />
      <div className="page-head">
        <div>
          <Heading title="Data">{dataPageHeading(levels)}</Heading>
          <p className="mute">
            Files are stored unencrypted in other people’s browsers. Anyone in this network can find
            and read them, even without a link, so upload nothing secret.
          </p>
        </div>
        <UploadButton />
      </div>
      <StoreNotice />
      <ForgerNotice />
      <div className="data-top">
        <SpaceCard />
        <UploadCard />
      </div>
      <MyObjects mine={mine} />
      <StoredForOthers />
    </>
  );
}

/**
 * The user's named objects, unreadable ones first, then the newest. Job results have no name and
 * are totalled separately.
 */
function useOwnObjects(): Polled<ObjectListing> {
  const { objects, lull } = useDeps();
  const put = useUploads().filter(({ step }) => step.kind === 'put').length;
  const load = useCallback(async () => {
    await lull.ready;
    const listed = await objects.list('mine', ownObjectsMax, true);
    const rank = (object: ObjectInfo) =>
      healthStatusOfObject(object).level === 'unreadable' ? 0 : 1;
    // Nearly all objects have the same lifetime, so the latest expiry is the latest upload.
    return {
      ...listed,
      objects: listed.objects.toSorted(
        (a, b) => rank(a) - rank(b) || b.expires - a.expires || (a.id < b.id ? -1 : 1),
      ),
    };
    // oxlint-disable-next-line react/exhaustive-deps -- a finished upload triggers a refresh
  }, [objects, lull, put]);
  return usePolled(load, 1_500);
}

/** Reports a full disk or storage that the browser refuses, with the remedy. */
function StoreNotice() {
  const storageUsage = useSnapshot((snapshot) => snapshot.storageUsage);
  const limitMiB = useSnapshot((snapshot) => snapshot.resources?.value.limits.storageMiB ?? 0);
  // The shell already reports a closed store.
  const closed = useSnapshot((snapshot) => snapshot.storageClosed !== '');
  if (storageUsage === null || storageUsage.problem === '' || closed) return null;
  const remedy = storageRemedyOf(storageUsage, limitMiB * 2 ** 20);
  return (
    <Notice tone="dusk">
      {storageUsage.problem}{' '}
      {remedy === 'disk' ? 'Free some disk space: the browser allows Lull no more storage.' : null}
      {remedy === 'limit' ? (
        <>
          <Link to="/">Allow more on the Donate page</Link>, or delete jobs or files.
        </>
      ) : null}
    </Notice>
  );
}

function ForgerNotice() {
  const forgers = useSnapshot((snapshot) => snapshot.storageUsage?.forgers);
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const now = useWallClock();
  const last = forgers?.at(-1);
  if (forgers === undefined || last === undefined) return null;
  const others = new Set(forgers.map(({ identity }) => identity)).size - 1;
  return (
    <Notice tone="coral">
      <b>
        <PeerName identity={last.identity} self={own} />
      </b>{' '}
      sent forged data ({formatForgery(last.what, now - last.at)}). The data was discarded and
      fetched from others, and that peer is no longer tried first.
      {others > 0 ? ` ${plural(others, 'other holder did', 'other holders did')} the same.` : ''}
    </Notice>
  );
}

function SpaceCard() {
  const storageUsage = useSnapshot((snapshot) => snapshot.storageUsage);
  const { durable } = useDeps();
  const durability = usePersistenceState();
  const store = useStoreKind();
  if (storageUsage === null) {
    return (
      <section className="card space-card" aria-label="Space">
        <Skeleton lines={6} label="Loading storage" />
      </section>
    );
  }
  const { usedBytes, allowedBytes } = storageUsage;
  const share = allowedBytes === 0 ? 0 : usedBytes / allowedBytes;
  const repair = formatRepair(storageUsage.repair);
  return (
    <section className="card space-card" aria-label="Space">
      <RingGauge
        share={share}
        text={bytes(usedBytes)}
        below={store === 'own' ? `of ${bytes(allowedBytes)} allowed` : 'while this tab is open'}
        tone={share >= 0.95 ? 'dusk' : 'tide'}
      />
      <dl className="facts">
        <div>
          <dt>Space</dt>
          <dd>
            {formatPersistence(durability, store)}{' '}
            {store === 'own' && (durability === 'not-asked' || durability === 'refused') ? (
              <button type="button" className="link" onClick={() => void durable.ask(true)}>
                {durability === 'refused' ? 'Ask again' : 'Ask to keep it'}
              </button>
            ) : null}
          </dd>
          {store === 'own' ? (
            <dd>
              {storageUsage.objects === 0
                ? ''
                : `Parts of ${plural(storageUsage.objects, 'object')}. `}
              <Link to="/">Change the limit</Link>
            </dd>
          ) : null}
        </div>
        <div>
          <dt>Repair</dt>
          <dd className={repair.active ? 'active' : undefined}>{repair.text}</dd>
          <dd className="mute sm">{repair.detail}</dd>
        </div>
      </dl>
    </section>
  );
}

function MyObjects({ mine: { value, error } }: { mine: Polled<ObjectListing> }) {
  const ofJobs = value?.objects.filter((object) => !isFile(object)) ?? [];
  const files = value?.objects.filter(isFile) ?? [];
  return (
    <section className="card stack" aria-label="My objects">
      <div className="between">
        <h2>My objects</h2>
        {value === null || value.objects.length === 0 ? null : <CellLegend />}
      </div>
      {error === '' ? null : <p className="sm wrong">Could not list the objects: {error}</p>}
      {value === null ? (
        error === '' ? (
          <Skeleton lines={3} label="Loading your objects" />
        ) : null
      ) : value.objects.length === 0 ? (
        <EmptyState title="Drop a file on this page, or press “Upload a file”.">
          <p className="mute sm">It appears here with its health and a link that you can share.</p>
        </EmptyState>
      ) : (
        <>
          {files.length === 0 ? null : <MyFiles files={files} />}
          {value.more ? (
            <p className="mute sm">The first {count(ownObjectsMax)} are shown.</p>
          ) : null}
          {ofJobs.length === 0 ? null : (
            <details className="fold">
              <summary>
                Code and input of my jobs <span className="mute">{count(ofJobs.length)}</span>
              </summary>
              <ObjectTable objects={ofJobs} label="Code and input of my jobs" />
            </details>
          )}
        </>
      )}
      <MyResults />
    </section>
  );
}

function MyFiles({ files }: { files: readonly ObjectInfo[] }) {
  const { lull } = useDeps();
  const selection = useSelection(files);
  const total = files.reduce((sum, { size }) => sum + size, 0);
  return (
    <>
      <ObjectTable objects={files} label="My objects" selection={selection} />
      <div className="table-tools">
        <span className="mute sm">
          {plural(files.length, 'file')}, {bytes(total)} in all.
        </span>
        <DeleteSelected selection={selection} noun="file" remove={(id) => lull.deleteFile(id)}>
          All copies are deleted, and links to them stop working. This cannot be undone.
        </DeleteSelected>
      </div>
    </>
  );
}

/**
 * Totals for the results that this browser computed; a result belongs to the donor that computed
 * it.
 */
function MyResults() {
  const { value } = useStoredObjects('mine');
  const sums = useMemo(
    () => sumByOwner(value?.objects.filter(({ name }) => name === '') ?? []),
    [value],
  );
  return sums.length === 0 ? null : <OwnerTotals sums={sums} heading="Job results from" />;
}
