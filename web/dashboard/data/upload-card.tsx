// Upload controls: the button, the drop target, the progress list, and the field for opening an
// object link.
import { useEffect, useId, useRef, useState } from 'react';
import { ChooseFiles } from '../components/choose-files.tsx';
import { SegmentedBar } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link, navigate } from '../shell/router.tsx';
import { CopyLinkButton } from './copy-link-button.tsx';
import { LineForm } from '../components/line-form.tsx';
import { pathOfObject, findObjectId, objectDisplayName } from '../formatting/object-names.ts';
import { uploads, useUploads, type Upload } from './upload-queue.ts';

/**
 * Uploads chosen or dropped files. Call it during the user's gesture, so that persistent storage
 * can be requested.
 */
function useUploadFiles(): (files: readonly File[]) => void {
  const { lull, durable } = useDeps();
  const allowed = useSnapshot((snapshot) => snapshot.storageUsage?.allowedBytes ?? null);
  return (files) => {
    if (files.length === 0) return;
    void durable.ask();
    uploads.add(lull, files, allowed);
  };
}

export function UploadButton() {
  const put = useUploadFiles();
  return (
    <ChooseFiles
      words="Upload a file"
      label="Upload a file"
      className="btn"
      onFiles={(chosen) => put(chosen.map(({ file }) => file))}
    />
  );
}

const hasFiles = (event: DragEvent) => event.dataTransfer?.types.includes('Files') ?? false;

/** Makes the whole page a drop target, with a frame while files hover over it. */
export function DropTarget() {
  const put = useUploadFiles();
  const latest = useRef(put);
  useEffect(() => {
    latest.current = put;
  });
  const [over, setOver] = useState(false);
  useEffect(() => {
    // Every nested element fires enter and leave, so count the depth.
    let depth = 0;
    const enter = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      event.preventDefault();
      depth++;
      setOver(true);
    };
    const leave = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      depth = Math.max(0, depth - 1);
      if (depth === 0) setOver(false);
    };
    const hover = (event: DragEvent) => {
      if (!hasFiles(event)) return;
      event.preventDefault();
      if (event.dataTransfer !== null) event.dataTransfer.dropEffect = 'copy';
    };
    const drop = (event: DragEvent) => {
      depth = 0;
      setOver(false);
      if (!hasFiles(event)) return;
      event.preventDefault();
      latest.current([...(event.dataTransfer?.files ?? [])]);
    };
    const listeners = { dragenter: enter, dragleave: leave, dragover: hover, drop } as const;
    for (const [name, listener] of Object.entries(listeners))
      document.addEventListener(name as 'drop', listener);
    return () => {
      for (const [name, listener] of Object.entries(listeners))
        document.removeEventListener(name as 'drop', listener);
    };
  }, []);
  return over ? (
    <div className="drop-over" aria-hidden="true">
      <p>Drop to upload</p>
    </div>
  ) : null;
}

export function UploadCard() {
  const all = useUploads();
  const ended = all.some(({ step }) => step.kind === 'put' || step.kind === 'failed');
  return (
    <section className="card stack put-card" aria-label="Upload and open">
      {all.length === 0 ? (
        <div className="drop-zone">
          <svg className="wide-only" viewBox="0 0 48 30" width={64} height={40} aria-hidden="true">
            <path d="M24 2v15M18 12l6 6 6-6" />
            <path
              className="wave"
              d="M3 23c3.500-3 7-3 10.500 0s7 3 10.500 0 7-3 10.500 0 7 3 10.500 0"
            />
          </svg>
          <p className="wide-only">Drop files anywhere on this page</p>
          <p className="mute sm">
            Each file gets a link, and is stored for 14 days, and then while there is room.
          </p>
        </div>
      ) : (
        <div className="uploads">
          <div className="between">
            <h2>
              {all.some(({ step }) => step.kind === 'waiting' || step.kind === 'putting')
                ? 'Uploading'
                : 'Recent uploads'}
            </h2>
            {ended ? (
              <button type="button" className="link sm" onClick={() => uploads.clear()}>
                Clear finished
              </button>
            ) : null}
          </div>
          <ul>
            {all.map((upload) => (
              <UploadRow key={upload.key} upload={upload} />
            ))}
          </ul>
        </div>
      )}
      <OpenReference />
    </section>
  );
}

function UploadRow({ upload: { key, name, size, step } }: { upload: Upload }) {
  const id = useId();
  switch (step.kind) {
    case 'waiting':
    case 'putting':
      return (
        <li>
          <span id={id} className="upload-name">
            {name}
          </span>
          {step.kind === 'waiting' ? (
            <span className="mute sm">queued</span>
          ) : (
            <span className="upload-bar">
              <SegmentedBar
                label={`${name}, upload progress`}
                value={size === 0 ? 0 : step.doneBytes / size}
              />
              <span className="mute sm">{step.status}</span>
            </span>
          )}
          <button
            type="button"
            className="btn ghost small"
            aria-describedby={id}
            onClick={() => uploads.cancel(key)}
          >
            Cancel
          </button>
        </li>
      );
    case 'put':
      return (
        <li>
          <Link to={pathOfObject(step.id)} id={id} className="upload-name">
            {objectDisplayName(name, step.id)}
          </Link>
          <span className="sm good" role="status">
            uploaded
          </span>
          <CopyLinkButton object={step.id} describedBy={id} />
        </li>
      );
    case 'failed':
      return (
        <li className="failed">
          <span className="sm wrong" role="alert">
            {step.message.startsWith(name) ? step.message : `${name}: ${step.message}`}
          </span>
        </li>
      );
  }
}

export function OpenReference() {
  const [text, setText] = useState('');
  const open = () => {
    const reference = findObjectId(text);
    if (reference === null)
      throw new Error('No reference found. Paste a link to this site, or an object’s 64-digit ID.');
    navigate(pathOfObject(reference));
  };
  return (
    <LineForm
      label="Open a reference"
      placeholder="a link or ID"
      spellCheck={false}
      value={text}
      onChange={setText}
      action="Open"
      isReady={text.trim() !== ''}
      run={open}
    />
  );
}
