import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';
import { Purpose } from '../components/job-purpose.tsx';

/** A job's purpose as a visitor reads it: anyone can submit a job under any name. */
export const ProjectPurpose = ({ manifest }: { manifest: JobManifest | undefined }) => (
  <figure className="claim project-purpose">
    <Purpose manifest={manifest} />
    <figcaption className="sm mute">
      {manifest?.purpose === undefined ? 'The name is' : 'The name and purpose are'} the submitter’s
      own words, which Lull cannot check.
    </figcaption>
  </figure>
);
