import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';

/** The submitter's description of a job's purpose. The link is untrusted, so its host is shown. */
export function Purpose({ manifest }: { manifest: JobManifest | undefined }) {
  const purpose = manifest?.purpose;
  if (purpose === undefined) return null;
  return (
    <p className="sm purpose">
      {purpose.text}
      {purpose.link === undefined ? null : (
        <>
          {' '}
          <a href={purpose.link} target="_blank" rel="noopener noreferrer nofollow">
            {URL.canParse(purpose.link) ? new URL(purpose.link).host : purpose.link}
          </a>
        </>
      )}
    </p>
  );
}
