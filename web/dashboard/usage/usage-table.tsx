// Renders a usage statement as a table, with CSV and JSON downloads.
import { useState } from 'react';
import type { Amounts, Usage, UsageRow } from '../../client/api/usage-types.ts';
import { PeerName } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { formatDateTime } from '../formatting/date-time.ts';
import { useSnapshot } from '../shell/deps.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { Link } from '../shell/router.tsx';
import { bytes, count } from '../../data/text/format.ts';
import { save } from '../downloads/save-blob.ts';
import {
  formatUsageCell,
  usageColumnsOf,
  usageNotesOf,
  usageRowTitles,
  usageCsv,
  usageJson,
} from '../../client/api/statement-format.ts';

const rowsAtFirst = 12;
const rowsMore = 100;

export function UsageTable({ usage }: { usage: Usage }) {
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  const now = useWallClock();
  const [shown, setShown] = useState(rowsAtFirst);
  const { by, rows, total, files = [] } = usage;
  if (rows.length === 0)
    return (
      <p className="mute sm">
        {usage.complete && !usage.outdated
          ? 'Nothing has been counted here yet.'
          : 'No peer with these figures is responding.'}
      </p>
    );
  const columns = usageColumnsOf(usage);
  const cells = (amounts: Amounts) =>
    columns.map((column) => (
      <td key={column.title} className="num">
        {formatUsageCell(column, amounts)}
      </td>
    ));
  return (
    <>
      <div className="scroll" role="group" aria-label="Usage by resource" tabIndex={0}>
        <table className="compact statement">
          <TableHead
            columns={[usageRowTitles[by], ...columns.map(({ title }) => [title, 'num'] as const)]}
          />
          <tbody>
            {rows.slice(0, shown).map((row) => (
              <tr key={row.id}>
                <td>
                  {by === 'donor' || by === 'submitter' ? (
                    <PeerName identity={row.id} self={self} />
                  ) : by === 'job' ? (
                    <JobLabel row={row} now={now} />
                  ) : (
                    <bdi title={row.name}>{row.name}</bdi>
                  )}
                </td>
                {cells(row)}
              </tr>
            ))}
          </tbody>
          <tfoot>
            <tr>
              <td>Total</td>
              {cells(total)}
            </tr>
          </tfoot>
        </table>
      </div>
      {rows.length <= shown ? null : (
        <p>
          <button type="button" className="link sm" onClick={() => setShown(shown + rowsMore)}>
            Show {count(Math.min(rowsMore, rows.length - shown))} more
          </button>
        </p>
      )}
      {files.length === 0 ? null : <Files files={files} />}
      <div className="statement-bar">
        <p className="mute sm">{usageNotesOf(usage).join(' ')}</p>
        <span className="row-actions">
          <button
            type="button"
            className="btn ghost small"
            onClick={() =>
              save(new Blob([usageCsv(usage)], { type: 'text/csv' }), 'lull-usage.csv')
            }
          >
            Save as CSV
          </button>
          <button
            type="button"
            className="btn ghost small"
            onClick={() =>
              save(new Blob([usageJson(usage)], { type: 'application/json' }), 'lull-usage.json')
            }
          >
            Save as JSON
          </button>
        </span>
      </div>
    </>
  );
}

/** Jobs may share a name, so the date tells them apart. */
const JobLabel = ({ row: { id, name, kind, createdAt }, now }: { row: UsageRow; now: number }) => (
  <>
    <Link to={kind === 'app' ? `/apps/${id}` : `/jobs/${id}`} title={name}>
      <bdi>{name}</bdi>
    </Link>
    {createdAt === undefined ? null : (
      <div className="mute sm">{formatDateTime(Math.min(createdAt, now), now)}</div>
    )}
  </>
);

const Files = ({ files }: { files: NonNullable<Usage['files']> }) => (
  <div className="scroll statement-files" role="group" aria-label="Usage by file" tabIndex={0}>
    <table className="compact statement">
      <TableHead columns={['File', ['Opened', 'num'], ['Read', 'num'], ['Written', 'num']]} />
      <tbody>
        {files.map(({ path, opened, readBytes, writtenBytes }) => (
          <tr key={path}>
            <td>
              <bdi title={path}>{path}</bdi>
            </td>
            <td className="num">{count(opened)}</td>
            <td className="num">{bytes(readBytes)}</td>
            <td className="num">{bytes(writtenBytes)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  </div>
);
