import { SegmentedBar } from '../components/widgets.tsx';
import { useDeps } from '../shell/deps.ts';
import { percent } from '../../data/text/format.ts';
import { downloads, useDownload, type DownloadTarget } from './download-store.ts';

/** For less, the line with the rate would only flicker. */
const describedBytesMin = 1024 * 1024;

/** A download button that turns into a progress bar. */
export function DownloadButton({
  object,
  describedBy,
  small = true,
}: {
  object: DownloadTarget;
  describedBy?: string;
  small?: boolean;
}) {
  const { lull } = useDeps();
  const download = useDownload(object.id);
  if (download?.kind === 'getting') {
    const share = object.size === 0 ? 0 : download.doneBytes / object.size;
    return (
      <span className={small ? 'getting' : 'getting large'}>
        <SegmentedBar label={`${object.name}, download progress`} value={share} />
        <span className="sm nowrap mute" aria-hidden="true">
          {percent(share)}
        </span>
        <button type="button" className="link sm" onClick={() => downloads.stop(object.id)}>
          Stop
        </button>
      </span>
    );
  }
  return (
    <button
      type="button"
      className={small ? 'btn ghost small' : 'btn'}
      aria-describedby={describedBy}
      onClick={() => void downloads.start(lull, object)}
    >
      Save
    </button>
  );
}

export function hasDownloadOutcome(download: ReturnType<typeof useDownload>): boolean {
  if (download?.kind === 'getting') return download.doneBytes > describedBytesMin;
  return download?.kind === 'failed' || (download?.kind === 'got' && download.preview !== null);
}

/** A download's rate, its error, or a preview of a small image or text. Nothing in a preview can run. */
export function DownloadOutcome({ object }: { object: DownloadTarget }) {
  const download = useDownload(object.id);
  if (download === undefined) return null;
  if (download.kind === 'getting') return <p className="mute sm">Downloading {download.status}.</p>;
  const hide = (
    <button type="button" className="link sm" onClick={() => downloads.forget(object.id)}>
      Hide
    </button>
  );
  if (download.kind === 'failed') {
    return (
      <p className="between sm wrong" role="alert">
        <span>
          Could not download {object.name}: {download.message}
        </span>
        {hide}
      </p>
    );
  }
  if (download.preview === null) return null;
  return (
    <figure className="preview" aria-label={`Preview of ${object.name}`}>
      {download.preview.kind === 'image' ? (
        <img src={download.preview.url} alt={object.name} />
      ) : (
        <pre>
          {download.preview.text}
          {download.preview.cut ? '…' : ''}
        </pre>
      )}
      <figcaption className="between mute sm">
        <span>
          {download.preview.kind === 'text' && download.preview.cut
            ? 'Partial preview. The full file was saved.'
            : 'The file was saved.'}
        </span>
        {hide}
      </figcaption>
    </figure>
  );
}
