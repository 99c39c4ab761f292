import { useEffect, useRef, useState } from 'react';
import { takesOption } from '../../api/runtimes.ts';
import { hasEnded } from '../../kernel/lib/job-ends.ts';
import { columnsOf, type JobManifest } from '../../kernel/protocol/job-manifest.ts';
import type { Job } from '../../sdk/types.ts';
import { useCommand, useSnapshot } from '../shell/deps.ts';
import { navigate } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { downloadResults, type DownloadKind } from './download.ts';
import { telling, type Asked } from './notify.ts';
import { ShareJob } from './share-job.tsx';

export function Actions({ job, mine }: { job: Job; mine: boolean }) {
  const { run, busy, problem } = useCommand();
  const { committed, failed } = job.progress;
  const usual = useSnapshot((snapshot) => usualKind(snapshot.jobs?.find(({ id }) => id === job.id)?.manifest));
  const nothing = committed + failed === 0;
  const open = mine && !hasEnded(job);
  const handed = job.state !== 'uploading';
  const columns = useSnapshot((snapshot) => {
    const manifest = snapshot.jobs?.find(({ id }) => id === job.id)?.manifest;
    return columnsOf(manifest);
  });
  const download = (kind: DownloadKind) => run(() => downloadResults(job, kind, mine, columns));
  return (
    <div className="job-actions">
      <div className="actions">
        {open && job.state !== 'paused' ? (
          <button type="button" className="btn ghost" disabled={busy || !handed} onClick={() => run(() => job.pause())}>
            Pause
          </button>
        ) : null}
        {open && job.state === 'paused' && job.reason === '' ? (
          <button type="button" className="btn ghost" disabled={busy} onClick={() => run(() => job.resume())}>
            Resume
          </button>
        ) : null}
        {open ? (
          <button
            type="button"
            className="btn ghost"
            disabled={busy || !handed}
            title="Ends the job for good. Its results are not kept: download them first, or pause it"
            onClick={() => run(() => job.cancel())}
          >
            Cancel
          </button>
        ) : null}
        <More job={job} mine={mine} usual={usual} nothing={nothing} busy={busy} onDownload={download} />
        {mainKinds(usual).map((kind) => (
          <button
            key={kind}
            type="button"
            className={kind === usual && hasEnded(job) ? 'btn' : 'btn ghost'}
            disabled={busy || nothing}
            title={`All results so far, as ${said[kind]}`}
            aria-label={`Download ${kind.toUpperCase()}`}
            onClick={() => download(kind)}
          >
            <span className="wide-only">Download </span>
            {kind.toUpperCase()}
            <span className="phone-only"> ↓</span>
          </button>
        ))}
      </div>
      {problem === '' ? null : <Notice tone="coral">{problem}</Notice>}
    </div>
  );
}

const said: Readonly<Record<DownloadKind, string>> = {
  csv: 'a table for spreadsheets, R and pandas',
  json: 'JSON, with all that came',
  ndjson: 'JSON, one result a line',
  zip: 'text and files in a ZIP',
};
const kinds = ['csv', 'json', 'ndjson', 'zip'] as const;

/** Those with a button of their own. */
const mainKinds = (usual: DownloadKind): readonly DownloadKind[] => (usual === 'zip' ? ['zip'] : ['csv', 'json']);
const otherKinds = (usual: DownloadKind) => kinds.filter((kind) => !mainKinds(usual).includes(kind));

/** A table comes back as a table, and what programs print and write as text and files. */
const usualKind = (manifest: JobManifest | undefined): DownloadKind =>
  takesOption(manifest?.runtime, 'programs') ? 'zip' : columnsOf(manifest) !== undefined ? 'csv' : 'json';

const priorities = [
  [10, 'before my other jobs'],
  [0, 'in their order'],
  [-10, 'after my other jobs'],
] as const;

/** What is wanted less often, behind one button. */
function More({
  job,
  mine,
  usual,
  nothing,
  busy,
  onDownload,
}: {
  job: Job;
  mine: boolean;
  /** What the first button beside it downloads. */
  usual: DownloadKind;
  nothing: boolean;
  busy: boolean;
  onDownload: (kind: DownloadKind) => void;
}) {
  const menu = useRef<HTMLDetailsElement>(null);
  const priority = useSnapshot((snapshot) => snapshot.jobs?.find(({ id }) => id === job.id)?.priority ?? 0);
  const { run, problem } = useCommand();
  const [asked, setAsked] = useState<Asked>(() => telling.of(job.id));
  useEffect(() => {
    const close = (event: Event) => {
      const element = menu.current;
      if (element === null || !element.open) return;
      if (event instanceof KeyboardEvent ? event.key === 'Escape' : !element.contains(event.target as Node)) {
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
        {otherKinds(usual).map((kind) => (
          <button key={kind} type="button" className="menu-item" disabled={busy || nothing} onClick={() => onDownload(kind)}>
            Download {kind.toUpperCase()}
          </button>
        ))}
        <hr />
        <button type="button" className="menu-item" onClick={() => navigate(`/jobs/new?from=${job.id}`)}>
          Clone and edit
        </button>
        <ShareJob job={job} />
        {mine && !hasEnded(job) && asked !== 'impossible' ? (
          <label className="menu-item">
            <input
              type="checkbox"
              checked={asked === 'on'}
              disabled={asked === 'refused'}
              onChange={(event) => void telling.set(job.id, event.target.checked).then(setAsked)}
            />{' '}
            {asked === 'refused' ? 'This browser does not let the page notify you' : 'Tell me when it is done'}
          </label>
        ) : null}
        {mine && !hasEnded(job) ? (
          <label className="menu-item">
            It goes{' '}
            <select value={String(priority)} onChange={(event) => run(() => job.setPriority(Number(event.target.value)))}>
              {priorities.some(([value]) => value === priority) ? null : <option value={String(priority)}>with priority {priority}</option>}
              {priorities.map(([value, words]) => (
                <option key={value} value={String(value)}>
                  {words}
                </option>
              ))}
            </select>
          </label>
        ) : null}
        {problem === '' ? null : <p className="sm wrong">{problem}</p>}
      </div>
    </details>
  );
}
