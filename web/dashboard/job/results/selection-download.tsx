import { useState } from 'react';
import type { Job } from '../../../client/api/types.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { useCommand, useJobSummary } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { downloadResults, type DownloadKind } from './download-results.ts';

const kinds = ['csv', 'xlsx', 'json', 'zip'] as const;

/** Saves the rows that the results card shows, with their whole values. */
export function SelectionDownload({
  job,
  items,
  isReady,
}: {
  job: Job;
  items: DecidedRows;
  isReady: boolean;
}) {
  const manifest = useJobSummary(job.id)?.manifest;
  const { run, busy, error } = useCommand();
  const [message, setMessage] = useState('');
  const isDisabled = busy || !isReady || items.count === 0;
  const download = (kind: DownloadKind) =>
    run(async () => {
      let note = '';
      try {
        note = await downloadResults(job, kind, { manifest, items, onProgress: setMessage });
      } finally {
        setMessage(note);
      }
    });
  return (
    <>
      <div className="results-download sm">
        <span className="mute">Download these rows</span>
        {kinds.map((kind) => (
          <button
            key={kind}
            type="button"
            className="btn ghost small"
            aria-label={`Download these rows as ${kind.toUpperCase()}`}
            disabled={isDisabled}
            onClick={() => download(kind)}
          >
            {kind.toUpperCase()}
          </button>
        ))}
      </div>
      {message === '' ? null : <p className="mute sm">{message}</p>}
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </>
  );
}
