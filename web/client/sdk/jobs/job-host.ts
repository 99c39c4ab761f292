// What a job's handle needs from its page.
import type { IdentityId } from '../../../lib/ids.ts';
import type { Cancel } from '../../../platform/ports.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import type { UploadedInput } from '../inputs/upload-inputs.ts';
import type { Inputs, Job } from '../../api/types.ts';
import type { ResultBlobCache } from '../results/result-blob-cache.ts';
import type { TrackTransfer } from '../storage/transfers.ts';

export interface JobHost {
  bus(): Bus;
  now(): number;
  wall(): number;
  after(ms: number, run: () => void): Cancel;
  /** A time that both the machine and the site have reached. */
  earliestWall(): number;
  /** Resolves on the next change to the ledger's jobs, when `sooner` resolves, or after `ms`. */
  nextChange(ms: number, sooner?: Promise<void>): Promise<void>;
  /** Looks in all groups. @throws LullError 'not-found' */
  readonly find: (id: string) => Promise<Job>;
  /** Called whenever the job's snapshot may have changed. */
  changed(job: Job): void;
  identityOf(peer: string): IdentityId | '';
  /** Uploads the input if it needs storing, to be retained as long as the job. @throws LullError */
  upload(
    inputs: Inputs,
    manifest: JobSummary['manifest'],
    track: TrackTransfer,
    items?: Range,
  ): Promise<UploadedInput>;
  readonly resultBlobs: ResultBlobCache;
  /** False if this page has no sandbox. */
  readonly runsCode: boolean;
}
