import type { JobManifest } from '../../kernel/protocol/job-manifest.ts';

/** What a job is for, in its submitter's words. The link is a stranger's, so where it leads is said. */
export function Purpose({ manifest }: { manifest: JobManifest | undefined }) {
  const purpose = manifest?.v === 1 ? undefined : manifest?.purpose;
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
