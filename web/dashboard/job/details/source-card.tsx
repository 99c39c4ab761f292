import { useState } from 'react';
import { defaultRuntime, type Runtime } from '../../../kernel/lib/jobs/runtimes.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../../kernel/protocol/jobs/job-manifest.ts';
import type { Job } from '../../../client/api/types.ts';
import { pathOfObject, objectDisplayName } from '../../formatting/object-names.ts';
import { Skeleton } from '../../components/widgets.tsx';
import { userMessageOf } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { Link } from '../../shell/router.tsx';
import { bytes, formatMultiline } from '../../../data/text/format.ts';

type Source =
  | { readonly code: string; readonly reduce: string | null }
  | { readonly message: string };

const summaries: Readonly<Record<Runtime, string>> = {
  js: 'Code and arguments',
  python: 'Python code and arguments',
  wasi: 'Command and programs',
};
const roles: readonly (readonly [SharedFile['role'], string])[] = [
  ['program', 'Programs'],
  ['package', 'Python packages'],
  ['data', 'Shared files'],
  ['listing', 'List of packed files'],
  ['pack', 'Packed files'],
];

/**
 * The job's code, for its submitter and for donors to review. Rendered as text, so none of it runs
 * here.
 */
export function SourceCard({ job, manifest }: { job: Job; manifest: JobManifest | undefined }) {
  const [source, setSource] = useState<Source | null>(null);
  const read = () => {
    if (source !== null && !('message' in source)) return;
    job.source().then(setSource, (error: unknown) => setSource({ message: userMessageOf(error) }));
  };
  const { args } = job;
  const comparator = manifest && manifest.comparator;
  return (
    <details className="card fold" onToggle={(event) => event.currentTarget.open && read()}>
      <summary>{summaries[manifest?.runtime ?? defaultRuntime]}</summary>
      {source === null ? (
        <Skeleton lines={5} label="The code is being fetched" />
      ) : 'message' in source ? (
        <Notice tone="coral">{source.message}</Notice>
      ) : (
        <div className="stack">
          <pre tabIndex={0} aria-label="Code">
            {source.code}
          </pre>
          <SharedFiles files={manifest === undefined ? [] : sharedFilesOf(manifest)} />
          {args === null || args === undefined ? null : (
            <>
              <h3>Arguments</h3>
              <pre tabIndex={0} aria-label="Arguments">
                {formatMultiline(args)}
              </pre>
            </>
          )}
          {comparator === undefined ? null : (
            <>
              <h3>Comparison function</h3>
              <pre tabIndex={0} aria-label="Comparison">
                {comparator}
              </pre>
            </>
          )}
          {source.reduce === null ? null : (
            <>
              <h3>Reduce step</h3>
              <pre tabIndex={0} aria-label="Reduce step">
                {source.reduce}
              </pre>
            </>
          )}
        </div>
      )}
    </details>
  );
}

function SharedFiles({ files }: { files: readonly SharedFile[] }) {
  return roles.map(([role, title]) => {
    const shown = files.filter((file) => file.role === role);
    return shown.length === 0 ? null : (
      <div key={role}>
        <h3>{title}</h3>
        <ul className="plain">
          {shown.map(({ path, object, bytes: size }) => (
            <li key={path}>
              <Link to={pathOfObject(object)}>{objectDisplayName(path, object)}</Link>{' '}
              <span className="mute sm">{bytes(size)}</span>
            </li>
          ))}
        </ul>
      </div>
    );
  });
}
