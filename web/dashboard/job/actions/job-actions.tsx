// The buttons at the top of a job's page: pause, resume, cancel, download, and the "More" menu.
import { useCallback, useEffect, useRef, useState } from 'react';
import { takesOption } from '../../../client/api/runtimes.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Job } from '../../../client/api/types.ts';
import { ConfirmButton } from '../../components/confirm-button.tsx';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { RerunWarning } from '../../components/rerun-warning.tsx';
import { useHeld } from '../../components/use-held.ts';
import { useCommand, useJobSummary } from '../../shell/deps.ts';
import { navigate } from '../../shell/router.tsx';
import { Notice } from '../../shell/shell.tsx';
import { hasReleasedResults, isJobOfCalls } from '../calls.ts';
import { downloadResults, isPartial, type DownloadKind } from '../results/download-results.ts';
import { jobNotifications, type NotifyState } from './job-notifications.ts';
import { PriorityField } from './priority-field.tsx';
import { canBeInput, ResultsAsInput } from './results-as-input.tsx';
import { ShareJob } from './share-job.tsx';
import { writtenFilesOf } from '../../../data/values/python/calls.ts';
import { useLoaded } from '../../shell/use-loaded.ts';

export function JobActions({ job, mine }: { job: Job; mine: boolean }) {
  const summary = useJobSummary(job.id);
  const manifest = summary?.manifest;
  const { run, busy, error } = useCommand();
  const { committed, failed } = job.progress;
  const usual = useKeepsFiles(job, manifest) ? 'zip' : defaultDownloadKind(manifest);
  const open = mine && !hasEnded(job);
  const isSubmitted = job.state !== 'uploading';
  const isPaused = job.state === 'paused';
  const mayPause = open && !(isPaused && job.activity.kind === 'suspended');
  const isReleased = hasReleasedResults(summary);
  const mayDownload = !busy && !isReleased && committed + failed > 0;
  // A button that no longer applies is disabled at once, but leaves only when the user has.
  const [layout, ref] = useHeld({
    open,
    mayPause,
    isReleased,
    isPartial: isPartial(job),
    canBeInput: canBeInput(job, summary),
  });
  const [message, setMessage] = useState('');
  const [isDeleting, setDeleting] = useState(false);
  const download = (kind: DownloadKind) =>
    run(async () => {
      let note = '';
      try {
        note = await downloadResults(job, kind, { manifest, reduce: mine, onProgress: setMessage });
      } finally {
        setMessage(note);
      }
    });
  return (
    <div className="job-actions">
      <div ref={ref} className="actions">
        {layout.mayPause ? (
          // One button that is never `disabled` while it works, so that it keeps the focus.
          <button
            type="button"
            className="btn ghost pause"
            disabled={!isSubmitted || !mayPause}
            aria-disabled={busy}
            onClick={() => busy || run(() => (isPaused ? job.resume() : job.pause()))}
          >
            {isPaused ? 'Resume' : 'Pause'}
          </button>
        ) : null}
        {layout.open ? (
          <ConfirmButton
            className="btn ghost"
            disabled={!isSubmitted || !open}
            question="Cancel this job?"
            consequence="It ends for good, and keeps the results that it has. A paused job can be resumed instead."
            action="Cancel job"
            no="Keep job"
            yes={() => job.cancel()}
          >
            Cancel
          </ConfirmButton>
        ) : null}
        <MoreMenu
          job={job}
          mine={mine}
          layout={layout}
          usual={usual}
          mayDownload={mayDownload}
          onDownload={download}
          onDelete={() => setDeleting(true)}
        />
        {layout.canBeInput ? <ResultsAsInput job={job} /> : null}
        {(layout.isReleased ? [] : mainKinds(usual)).map((kind) => (
          <button
            key={kind}
            type="button"
            className={kind === usual && hasEnded(job) ? 'btn' : 'btn ghost'}
            disabled={!mayDownload}
            title={`All results so far, as ${downloadDescriptions[kind]}`}
            aria-label={`Download ${labelOf(kind, layout)}`}
            onClick={() => download(kind)}
          >
            <span className="wide-only">Download </span>
            {labelOf(kind, layout)}
            <span className="phone-only"> ↓</span>
          </button>
        ))}
      </div>
      {message === '' ? null : <p className="mute sm">{message}</p>}
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      {isDeleting ? (
        <ConfirmDialog
          title="Delete this job?"
          action="Delete"
          yes={() => job.delete().then(() => navigate('/jobs'))}
          onNo={() => setDeleting(false)}
        >
          <p>
            Its input and results are deleted everywhere. This cannot be undone.{' '}
            <RerunWarning deleted={new Set([job.id])} />
          </p>
        </ConfirmDialog>
      ) : null}
    </div>
  );
}

/** What decides which controls there are, and how wide. */
interface Layout {
  readonly open: boolean;
  readonly isReleased: boolean;
  readonly isPartial: boolean;
}

const labelOf = (kind: DownloadKind, layout: Layout) =>
  `${kind.toUpperCase()}${layout.isPartial ? ' (partial)' : ''}`;

const downloadDescriptions: Readonly<Record<DownloadKind, string>> = {
  csv: 'a table for spreadsheets, R and pandas',
  xlsx: 'a workbook, in which text stays exactly as it is',
  json: 'JSON, with all fields',
  ndjson: 'JSON, one result per line',
  zip: 'text and files in a ZIP',
};
const kinds = ['csv', 'json', 'xlsx', 'ndjson', 'zip'] as const;

/** Whether a Python job from the form has ended with files, to judge by its first item. */
function useKeepsFiles(job: Job, manifest: JobManifest | undefined): boolean {
  const isKnowable = manifest?.keepFiles === true && hasEnded(job) && job.progress.committed > 0;
  const read = useCallback(async () => {
    const results = isKnowable ? await job.peek(0, 1) : [];
    return results.some((result) => 'value' in result && writtenFilesOf(result.value).length > 0);
  }, [job, isKnowable]);
  return useLoaded(read).value === true;
}

/** The formats that have their own button. */
const mainKinds = (usual: DownloadKind): readonly DownloadKind[] =>
  usual === 'zip' ? ['zip'] : ['csv', 'json'];
const otherKinds = (usual: DownloadKind) =>
  kinds.filter((kind) => !mainKinds(usual).includes(kind));

/** ZIP for the output of programs, CSV for jobs over a table, otherwise JSON. */
const defaultDownloadKind = (manifest: JobManifest | undefined): DownloadKind =>
  takesOption(manifest?.runtime, 'programs')
    ? 'zip'
    : manifest?.columns !== undefined
      ? 'csv'
      : 'json';

/** The less common actions. */
function MoreMenu({
  job,
  mine,
  layout,
  usual,
  mayDownload,
  onDownload,
  onDelete,
}: {
  job: Job;
  mine: boolean;
  layout: Layout;
  /** The job's default download format. */
  usual: DownloadKind;
  mayDownload: boolean;
  onDownload: (kind: DownloadKind) => void;
  onDelete: () => void;
}) {
  const menu = useRef<HTMLDetailsElement>(null);
  const summary = useJobSummary(job.id);
  const downloads = layout.isReleased ? [] : otherKinds(usual);
  const [notifyState, setNotifyState] = useState<NotifyState>(() => jobNotifications.of(job.id));
  useEffect(() => {
    const close = (event: Event) => {
      const element = menu.current;
      if (element === null || !element.open) return;
      if (
        event instanceof KeyboardEvent
          ? event.key === 'Escape'
          : !element.contains(event.target as Node)
      ) {
        if (event instanceof KeyboardEvent) element.querySelector('summary')?.focus();
        element.open = false;
      }
    };
    document.addEventListener('pointerdown', close);
    document.addEventListener('keydown', close);
    return () => {
      document.removeEventListener('pointerdown', close);
      document.removeEventListener('keydown', close);
    };
  }, []);
  return (
    <details ref={menu} className="menu">
      <summary className="btn ghost">More</summary>
      <div className="menu-body">
        {downloads.map((kind) => (
          <button
            key={kind}
            type="button"
            className="menu-item"
            disabled={!mayDownload}
            onClick={() => onDownload(kind)}
          >
            Download {labelOf(kind, layout)}
          </button>
        ))}
        {downloads.length === 0 ? null : <hr />}
        {isJobOfCalls(summary) ? null : (
          <button
            type="button"
            className="menu-item"
            onClick={() => navigate(`/jobs/new?from=${job.id}`)}
          >
            Clone and edit
          </button>
        )}
        <ShareJob job={job} />
        {layout.open && notifyState !== 'impossible' ? (
          <label className="menu-item">
            <input
              type="checkbox"
              checked={notifyState === 'on'}
              disabled={notifyState === 'refused' || hasEnded(job)}
              onChange={(event) =>
                void jobNotifications.set(job.id, event.target.checked).then(setNotifyState)
              }
            />{' '}
            {notifyState === 'refused'
              ? 'Notifications are blocked in this browser'
              : 'Notify me when the job ends or stalls'}
          </label>
        ) : null}
        {layout.open ? <PriorityField job={job} /> : null}
        {mine ? (
          <button type="button" className="menu-item" onClick={onDelete}>
            Delete job
          </button>
        ) : null}
      </div>
    </details>
  );
}
