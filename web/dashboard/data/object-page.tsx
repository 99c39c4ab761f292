import { useCallback } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { isHex64 } from '../../lib/ids.ts';
import { EmptyState, PeerName, Skeleton } from '../components/widgets.tsx';
import { fileDenialMessage } from '../moderation/deny-list-messages.ts';
import { usePageLink } from '../share/use-page-link.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { bytes } from '../../data/text/format.ts';
import { CopyButton } from '../components/copy-button.tsx';
import { otherNetworkHint } from '../formatting/network-names.ts';
import { useDownload } from './download-store.ts';
import { DownloadButton, DownloadOutcome, hasDownloadOutcome } from './download-button.tsx';
import { CellLegend, SliceCells, healthStatusOfObject } from './health-cells.tsx';
import { formatRetention, riskExplanation, formatRisk } from './object-health-status.ts';
import type { ObjectLookup } from '../sources/object-source.ts';
import { OpenReference } from './upload-card.tsx';
import { pathOfObject, objectDisplayName } from '../formatting/object-names.ts';
import { usePolled } from '../shell/use-polled.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { mediaTypeLabel } from './storage-messages.ts';

/** The page of one object, which need not be stored in this browser. */
export function ObjectPage({ id }: { id: string }) {
  const { objects, lull, profile } = useDeps();
  const load = useCallback(async () => {
    await lull.ready;
    return objects.look(id);
  }, [objects, lull, id]);
  const { value, error } = usePolled(load, 2_000);
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const isId = isHex64(id);
  const denial = useSnapshot(({ denied }) => fileDenialMessage(denied, id));
  if (denial !== undefined) return <RemovedFile heading="This file is denied" reason={denial} />;
  if (value !== null && 'deletedBy' in value)
    return (
      <RemovedFile
        heading="This file was deleted"
        reason={`It was deleted by ${value.deletedBy === own ? 'you' : nameOf(value.deletedBy)}.`}
      />
    );
  // After a failed lookup, the last one's health no longer holds.
  if (value !== null && error === '') return <ObjectDetails object={value} />;
  return (
    <>
      <div className="page-head">
        <Heading title="Data">
          {error === ''
            ? 'Looking for this object'
            : isId
              ? 'Object not found'
              : 'This is not a valid object link'}
        </Heading>
        <Link to="/data" className="btn ghost">
          All data
        </Link>
      </div>
      <section className="card stack" aria-label="Object">
        {error === '' ? (
          <Skeleton lines={4} label="Searching the network" />
        ) : (
          <>
            <EmptyState title={error}>
              <p className="mute sm">
                {isId
                  ? `The object may have been removed, or none of its holders is online. This page keeps looking. ${otherNetworkHint(profile.network)}`
                  : 'The link may have been cut off when it was copied.'}
              </p>
            </EmptyState>
            <OpenReference />
          </>
        )}
      </section>
    </>
  );
}

const RemovedFile = ({ heading, reason }: { heading: string; reason: string }) => (
  <>
    <div className="page-head">
      <Heading title="Data">{heading}</Heading>
      <Link to="/data" className="btn ghost">
        All data
      </Link>
    </div>
    <section className="card stack" aria-label="Object">
      <EmptyState title={reason}>
        <p className="mute sm">Nobody can download it from the network.</p>
      </EmptyState>
    </section>
  </>
);

function ObjectDetails({ object }: { object: ObjectLookup }) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const now = useWallClock();
  const name = objectDisplayName(object.name, object.id);
  const status = healthStatusOfObject(object);
  const { message, tone, short } = status;
  const target = { id: object.id, name, type: object.type, size: object.size };
  const download = useDownload(object.id);
  const link = usePageLink(pathOfObject(object.id));
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title={name}>{name}</Heading>
          <p className="mute">
            {mediaTypeLabel(object.type)}, {bytes(object.size)}, uploaded by{' '}
            <PeerName identity={object.by} self={own} />, {formatRetention(object, now)}
          </p>
        </div>
        <div className="actions">
          <Link to="/data" className="btn ghost">
            All data
          </Link>
          <DownloadButton object={target} small={false} />
        </div>
      </div>
      {hasDownloadOutcome(download) ? (
        <section className="card" aria-label="Download result">
          <DownloadOutcome object={target} />
        </section>
      ) : null}
      <section className="card stack" aria-label="Health">
        <div className="between">
          <h2>Online now</h2>
          <CellLegend />
        </div>
        <p className="object-health">
          <SliceCells health={object} />
          <b className={`health-short ${tone}`}>{short}</b>
        </p>
        <p>{message}</p>
        <p className="mute sm">
          {riskExplanation} Now: {formatRisk(status, object.lossEstimate)}.
        </p>
      </section>
      <section className="card stack" aria-label="Share">
        <h2>Share</h2>
        <Reference label="Link" text={link} copy="Copy link" />
        <Reference label="Reference" text={object.id} copy="Copy reference" />
      </section>
    </>
  );
}

const Reference = ({ label, text, copy }: { label: string; text: string; copy: string }) => (
  <div className="reference">
    <span className="h2">{label}</span>
    <code>{text}</code>
    <CopyButton label={copy} text={text} />
  </div>
);
