// Opens a sandbox for the user's own code outside any job: a trial run or an evaluation.
import { FaultError, type Outcome } from '../../../lib/outcome.ts';
import { defaultRuntime } from '../../../protocol/jobs/runtimes.ts';
import type { Loading } from '../../../protocol/jobs/activity.ts';
import type { Platform, SandboxInstance } from '../../../platform/ports.ts';
import type { OwnProgram } from '../../../protocol/contracts/executor.ts';
import {
  listedFileOf,
  type SandboxEvent,
  type SandboxJob,
} from '../../../protocol/sandbox/sandbox-types.ts';
import {
  createSharedFileReader,
  type SharedObject,
  type SharedSource,
  withProgress,
} from './shared-file-reader.ts';
import type { ObjectId } from '../../../lib/ids.ts';

export interface LocalCode {
  readonly program: OwnProgram;
  /** The contents of shared files that are not stored as objects. */
  readonly buffers: readonly Uint8Array[];
  readonly objectOf: (object: ObjectId) => SharedObject;
  readonly onProgress?: (loading: Loading | undefined) => void;
}

type Bounds = Pick<SandboxJob, 'args' | 'itemMs' | 'resultItemBytesMax'>;

/** @throws FaultError 'malformed' */
export function openLocalSandbox(
  platform: Platform,
  { program, buffers, objectOf, onProgress = () => undefined }: LocalCode,
  bounds: Bounds,
  event: (event: SandboxEvent) => void,
): Promise<Outcome<SandboxInstance>> {
  const { code, runtime = defaultRuntime, shared = [], memoryMiB } = program;
  const sources = shared.map(({ from }): SharedSource => {
    const source = typeof from === 'number' ? buffers[from] : from;
    if (source === undefined)
      throw new FaultError('malformed', 'The bytes of a shared file are missing.');
    return source;
  });
  const job: SandboxJob = {
    ...bounds,
    runtime,
    code,
    isOwn: true,
    ...(memoryMiB !== undefined && { memoryMiB }),
    ...(shared.length > 0 && {
      shared: shared.map(listedFileOf),
    }),
    seed: '0'.repeat(64),
    epochMs: platform.clock.wall(),
    ...program.semantics,
  };
  const read = withProgress(
    platform.clock,
    createSharedFileReader(sources, objectOf),
    shared,
    onProgress,
  );
  return platform.sandbox.open(job, { event, read });
}
