// Shows all the code that a job runs to its submitter and its donors. It is rendered as text, so
// none of it runs here.
import { useCallback, useMemo, useState, type ReactNode } from 'react';
import { descriptorOf, type Runtime } from '../../client/api/runtimes.ts';
import type { ObjectId, JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { sharedFilesOf, type SharedFile } from '../../protocol/jobs/job-manifest.ts';
import { bytes } from '../../data/text/format.ts';
import { objectDisplayName, pathOfObject } from '../formatting/object-names.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { useLoaded } from '../shell/use-loaded.ts';
import { usePolled } from '../shell/use-polled.ts';
import { CodeText } from './code-text.tsx';
import { ModuleCode } from './module-code.tsx';
import { Skeleton } from './widgets.tsx';

const pollMs = 2_000;
const sourceFile = /\.(py|[cm]?js)$/;
const roles: readonly (readonly [SharedFile['role'], string])[] = [
  ['program', 'Programs'],
  ['package', 'Python packages'],
  ['data', 'Shared files'],
  ['listing', 'List of packed files'],
  ['pack', 'Packed files'],
];

export function JobCode({ job }: { job: JobSummary }) {
  const { manifest } = job;
  const isAuthor = useSnapshot((snapshot) => snapshot.self?.identity === manifest.submitter);
  const view = (label: string, runtime: Runtime) => (code: string) =>
    runtime === 'js' ? (
      <ModuleCode label={label} code={code} isAuthor={isAuthor} />
    ) : (
      <CodeText label={label} text={code} />
    );
  return (
    <>
      <StoredCode object={manifest.code} view={view('Code', manifest.runtime)} />
      {manifest.runtime === 'python' && manifest.open ? (
        <CodeOfCalls job={job.id} isReleased={(job.release?.received?.length ?? 0) > 0} />
      ) : null}
      <SharedFiles files={sharedFilesOf(manifest)} />
      {manifest.comparator === undefined ? null : (
        <>
          <h3>Comparison function</h3>
          <ModuleCode label="Comparison" code={manifest.comparator} isAuthor={isAuthor} />
        </>
      )}
      {manifest.reduce === null ? null : (
        <>
          <h3>Reduce step</h3>
          <StoredCode
            object={manifest.reduce}
            view={view('Reduce step', descriptorOf(manifest.runtime).reducesIn)}
          />
        </>
      )}
    </>
  );
}

function StoredCode({ object, view }: { object: ObjectId; view: (code: string) => ReactNode }) {
  const { lull } = useDeps();
  const { value, error } = useLoaded(
    useCallback(async () => (await lull.get(object)).text(), [lull, object]),
  );
  if (error !== '') return <p className="wrong sm">Could not load the code: {error}</p>;
  if (value === null) return <Skeleton lines={5} label="The code is being fetched" />;
  return view(value);
}

/** Shows the further functions that a pool has sent with the calls that need them. */
function CodeOfCalls({ job, isReleased }: { job: JobId; isReleased: boolean }) {
  const { donor } = useDeps();
  const { value, error } = usePolled(
    useMemo(() => donor.codeOfCalls(job), [donor, job]),
    pollMs,
  );
  const isPartial = error !== '' || value?.isPartial === true;
  return (
    <>
      <h3>Code that came with later calls</h3>
      {value === null && error === '' ? <Skeleton lines={2} /> : null}
      {value?.texts.length ? (
        <CodeText label="Code of later calls" text={value.texts.join('\n\n')} />
      ) : null}
      {isPartial ? (
        <p className="wrong sm">Some calls could not be read, so there may be more.</p>
      ) : value?.texts.length === 0 ? (
        <p className="mute sm">
          {isReleased
            ? 'None is stored. Calls are removed once their script has the results.'
            : 'None.'}
        </p>
      ) : null}
    </>
  );
}

function SharedFiles({ files }: { files: readonly SharedFile[] }) {
  return roles.map(([role, title]) => {
    const shown = files.filter((file) => file.role === role);
    return shown.length === 0 ? null : (
      <div key={role}>
        <h3>{title}</h3>
        <ul className="plain">
          {shown.map((file) => (
            <SharedFileRow key={file.path} file={file} />
          ))}
        </ul>
      </div>
    );
  });
}

function SharedFileRow({ file: { path, object, bytes: size } }: { file: SharedFile }) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <li>
      <Link to={pathOfObject(object)}>{objectDisplayName(path, object)}</Link>{' '}
      <span className="mute sm">{bytes(size)}</span>{' '}
      {sourceFile.test(path) ? (
        <button
          type="button"
          className="link sm"
          aria-expanded={isOpen}
          onClick={() => setIsOpen(!isOpen)}
        >
          {isOpen ? 'Hide' : 'Show'} its code
        </button>
      ) : null}
      {isOpen ? (
        <StoredCode object={object} view={(code) => <CodeText label={path} text={code} />} />
      ) : null}
    </li>
  );
}
