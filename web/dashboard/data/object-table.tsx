import { useId } from 'react';
import { ErrorMessage } from '../components/form-fields.tsx';
import { fileDenialMessage } from '../moderation/deny-list-messages.ts';
import { useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { bytes } from '../../data/text/format.ts';
import { CopyLinkButton } from './copy-link-button.tsx';
import { Selectable, type Selection } from '../components/deletion.tsx';
import { usePager } from '../components/pager.tsx';
import { useDownload } from './download-store.ts';
import { DownloadButton, DownloadOutcome, hasDownloadOutcome } from './download-button.tsx';
import { HealthCells } from './health-cells.tsx';
import { formatRetention } from './object-health-status.ts';
import type { ObjectInfo } from '../sources/object-source.ts';
import { pathOfObject, objectDisplayName, splitName } from '../formatting/object-names.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { mediaTypeLabel } from './storage-messages.ts';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';

const pageRows = 10;

/** A paged table of objects. */
export function ObjectTable({
  objects,
  label,
  selection,
}: {
  objects: readonly ObjectInfo[];
  label: string;
  selection?: Selection;
}) {
  const now = useWallClock();
  const [rows, ref, classOf] = useHeldRows(objects, ({ id }) => id);
  const { first, end, pager } = usePager(rows.length, pageRows);
  return (
    <>
      <table className="objects" aria-label={label}>
        <TableHead
          columns={[
            ['Name', 'object-name'],
            ['Size', 'num wide'],
            ['Online now', 'health-col'],
            ['Stays', 'wide expires-col'],
            { unseen: 'Actions', className: 'object-actions' },
          ]}
        />
        <tbody ref={ref}>
          {rows.slice(first, end).map((object) => (
            <Row
              key={object.id}
              className={classOf(object)}
              object={object}
              now={now}
              selection={selection}
            />
          ))}
        </tbody>
      </table>
      {pager}
    </>
  );
}

function Row({
  className,
  object,
  now,
  selection,
}: {
  className: string | undefined;
  object: ObjectInfo;
  now: number;
  selection: Selection | undefined;
}) {
  const id = useId();
  const download = useDownload(object.id);
  const denial = useSnapshot(({ denied }) => fileDenialMessage(denied, object.id));
  const name = objectDisplayName(object.name, object.id);
  const [start, end] = splitName(name);
  const target = { id: object.id, name, type: object.type, size: object.size };
  return (
    <>
      <tr className={className}>
        <td className="object-name">
          <Selectable
            id={object.id}
            name={name}
            isSelected={selection?.ids.has(object.id) ?? false}
            select={selection?.select}
          >
            <Link to={pathOfObject(object.id)} id={id} title={name} aria-label={name}>
              <span>{start}</span>
              <span>{end}</span>
            </Link>
            <span className="mute sm">
              {mediaTypeLabel(object.type)}
              <span className="narrow-only">
                {' · '}
                {bytes(object.size)}
                {' · '}
                {formatRetention(object, now)}
              </span>
            </span>
          </Selectable>
        </td>
        <td className="num wide">{bytes(object.size)}</td>
        <td className="health-cell">
          <HealthCells object={object} />
        </td>
        <td className="mute sm wide">{formatRetention(object, now)}</td>
        <td className="object-actions">
          <DownloadButton object={target} describedBy={id} />
          {/* The progress bar replaces both buttons, so that the columns do not shift. */}
          {download?.kind === 'getting' ? null : (
            <CopyLinkButton object={object.id} describedBy={id} />
          )}
        </td>
      </tr>
      {denial === undefined ? null : (
        <tr className="outcome">
          <td colSpan={5}>
            <ErrorMessage>{denial}</ErrorMessage>
          </td>
        </tr>
      )}
      {hasDownloadOutcome(download) ? (
        <tr className="outcome">
          <td colSpan={5}>
            <DownloadOutcome object={target} />
          </td>
        </tr>
      ) : null}
    </>
  );
}
