// What a run needs from the rest of the executor.
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import type { Layer } from '../../../protocol/jobs/syscall-layer-types.ts';
import type { Loading } from '../../../protocol/jobs/activity.ts';
import type { Clock, Sandbox } from '../../../platform/ports.ts';
import type { InputBatch, JobInput, JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { SandboxSpan } from '../../../protocol/sandbox/sandbox-types.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { ItemJoiner, SegmentReader } from '../../../protocol/formats/input-spans.ts';
import type { RunInput } from './download-size.ts';
import type { ItemTimeMeter } from './item-time-meter.ts';
import type { LoadableJob, SandboxPool } from './sandbox-pool.ts';

export interface RunDeps {
  readonly clock: Clock;
  readonly pool: SandboxPool;
  /** Absent for a check, whose items are not those of the job. */
  readonly itemTimes?: ItemTimeMeter;
  manifest(job: JobId): Promise<JobManifest>;
  code(manifest: JobManifest): Promise<Uint8Array | string>;
  /** The batches of input that hold the range. */
  batches(job: JobId, manifest: JobManifest, range: Range): Promise<readonly InputBatch[]>;
  reader(input: JobInput): SegmentReader;
  joiner(job: JobId, manifest: JobManifest): ItemJoiner;
  /** What the run would download, if that is more than the donor has left for today. */
  excessDownload?(manifest: JobManifest, request: RunInput): Promise<number | undefined>;
  /** Fetches the shared files that are needed before the first item. */
  fetchAhead(manifest: JobManifest, onProgress?: (loading: Loading) => void): Promise<void>;
  readonly fetchEngine: Sandbox['fetchEngine'];
  /** Whether an item that exceeds this browser's limits gets no result here, instead of failing. */
  leavesToOtherBrowsers(manifest: JobManifest): boolean;
  /** Identifies the content of a shared file. */
  segmentHashes(object: ObjectId): Promise<readonly string[]>;
  /** Serves a sandbox's reads of the job's shared files. */
  shared(manifest: JobManifest): LoadableJob['read'];
  /** The job's current system call layers. Undefined for a job that cannot have any. */
  layers(job: JobId): readonly Layer[] | undefined;
  /** Fetches a saved state of an item. */
  state(object: ObjectId): Promise<Uint8Array>;
  /** Modifies the span that the sandbox receives (check-deps.ts). */
  amend?(span: SandboxSpan): SandboxSpan;
  /**
   * Resolves when the run with this id may use a worker; `leave` releases the slot. Never settles once the run
   * was stopped.
   */
  enter(run: number, alone: boolean): Promise<void>;
  leave(run: number): void;
  /** The run has paused. It gives up its worker, and is resumed when one is free. */
  requeue(run: number): void;
  /**
   * Records that the job's code crashed a sandbox while alone in its process. Returns how often it
   * has done so here.
   */
  recordCrash(job: JobId): number;
  /** The published status has changed. `immediately` is set when a phase began or ended. */
  changed(immediately: boolean): void;
  log(job: JobId, index: number, text: string): void;
}
