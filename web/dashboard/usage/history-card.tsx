// The donation history: one receipt per job, and a download of all of them.
import { useState } from 'react';
import { save } from '../downloads/save-blob.ts';
import { EmptyState, PeerName, Skeleton } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { bytes, count, duration, plural } from '../../data/text/format.ts';
import { JobDialog } from '../moderation/job-dialog.tsx';
import { receiptsFile, receiptsSummary, formatVerdicts } from './receipt-format.ts';
import { useReceipts } from '../shell/use-receipts.ts';

const rowsShown = 6;

export function HistoryCard() {
  const self = useSnapshot((snapshot) => snapshot.self?.identity);
  const { value, error } = useReceipts();
  const receipts = value?.receipts ?? null;
  const [all, setAll] = useState(false);
  const jobs = useSnapshot((snapshot) => snapshot.jobs);
  const [viewedId, setViewedId] = useState<string | null>(null);
  const viewedJob = jobs?.find((each) => each.id === viewedId);
  const download = () => {
    const file = receiptsFile(receipts ?? [], { identity: self ?? '', writtenAt: Date.now() });
    save(new Blob([file], { type: 'application/json' }), 'lull-receipts.json');
  };
  const [rows, ref, classOf] = useHeldRows(receipts ?? [], ({ job }) => job);
  const shown = all ? rows : rows.slice(0, rowsShown);
  return (
    <section className="card stack" aria-label="Donation history">
      <div className="between">
        <h2>Donation history</h2>
        {receipts === null || receipts.length === 0 ? null : (
          <span className="sm">
            <span className="mute">{receiptsSummary(receipts)} </span>
            <button type="button" className="link" onClick={download}>
              Download receipts
            </button>
          </span>
        )}
      </div>
      {error === '' ? null : <Notice tone="dusk">{error}</Notice>}
      {receipts === null ? (
        <Skeleton lines={3} label="Loading receipts" />
      ) : receipts.length === 0 ? (
        <EmptyState title="Nothing yet.">
          <p className="mute sm">
            Each job leaves a receipt here: what ran, for whom, for how long, and how it ended.
          </p>
        </EmptyState>
      ) : (
        <div className="scroll">
          <table className="compact">
            <TableHead
              columns={[
                'Job',
                ['For', 'wide'],
                ['Parts', 'num wide'],
                ['Time donated', 'num'],
                ['Results', 'num wide'],
                ['How your parts ended', 'wide'],
                { unseen: 'More' },
              ]}
            />
            <tbody ref={ref}>
              {shown.map((receipt) => (
                <tr key={receipt.job} className={classOf(receipt)}>
                  <td className="job-cell" title={`${receipt.name}, code ${receipt.codeHash}`}>
                    <Link to={`/jobs/${receipt.job}`}>{receipt.name}</Link>
                  </td>
                  <td className="mute nowrap wide">
                    {receipt.submitter === self ? 'you' : <PeerName identity={receipt.submitter} />}
                  </td>
                  <td className="num wide">{count(receipt.parts)}</td>
                  <td className="num">{duration(receipt.cpuMs)}</td>
                  <td className="num wide">{bytes(receipt.bytes)}</td>
                  <td className="sm wide">{formatVerdicts(receipt)}</td>
                  <td className="num">
                    {jobs?.some(({ id }) => id === receipt.job) === true ? (
                      <button
                        type="button"
                        className="link sm"
                        aria-label={`View ${receipt.name}`}
                        onClick={() => setViewedId(receipt.job)}
                      >
                        View
                      </button>
                    ) : null}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          {receipts.length > rowsShown ? (
            <button
              type="button"
              className="link sm"
              aria-expanded={all}
              onClick={() => setAll(!all)}
            >
              {all
                ? 'Show fewer'
                : `Show ${plural(receipts.length - rowsShown, 'more job', 'more jobs')}`}
            </button>
          ) : null}
        </div>
      )}
      {viewedJob === undefined ? null : (
        <JobDialog key={viewedJob.id} job={viewedJob} onClose={() => setViewedId(null)} />
      )}
    </section>
  );
}
