// Decides whether a job's compiled programs need the stoppable form
// (values/wasi/stoppable-format.ts), and rewrites them. An interrupted item then resumes on
// another donor instead of restarting.
import {
  isStoppable,
  isThreaded,
  threadsNeedStoppableMessage,
} from '../../../data/values/wasi/program-check.ts';
import { itemMsDefault } from '../../../protocol/limits.ts';
import { badInput } from '../errors.ts';
import { isObjectRef, type SharedFileInput } from '../inputs/list-shared-files.ts';
import type { JobSpec, ObjectRef, SharedData } from '../../api/types.ts';

/**
 * Makes a program stoppable. `onProgress` receives a fraction from 0 to 1. `error` continues a
 * sentence that starts with the program's name.
 */
export type ProgramRewriter = (
  program: Uint8Array,
  onProgress: (share: number) => void,
  signal: AbortSignal,
) => Promise<
  | { readonly ok: true; readonly program: Uint8Array }
  | { readonly ok: false; readonly error: string }
>;

export interface PreparationContext {
  readonly rewrite: ProgramRewriter | undefined;
  readonly read: (stored: ObjectRef) => Promise<Uint8Array>;
  /** Receives user-facing progress messages and warnings. */
  readonly onStatus: (message: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Returns the job's files, with the programs rewritten if necessary. Either all programs become
 * stoppable, or none.
 * @throws LullError 'bad-input' for threads that cannot run
 */
export async function withStoppablePrograms(
  files: readonly SharedFileInput[],
  { checkpoints, limits, redundancy }: Pick<JobSpec, 'checkpoints' | 'limits' | 'redundancy'>,
  { rewrite, read, onStatus, signal }: PreparationContext,
): Promise<readonly SharedFileInput[]> {
  const isRequested =
    checkpoints ?? (redundancy === 'intervals' || (limits?.itemMs ?? 0) > itemMsDefault);
  const programs = new Map<SharedFileInput, Uint8Array>();
  // Stored programs are downloaded only if necessary.
  for (const file of files)
    if (file.role === 'program' && (isRequested || !isObjectRef(file.data)))
      programs.set(file, isObjectRef(file.data) ? await read(file.data) : await bytesOf(file.data));
  const threaded = [...programs].find(([, bytes]) => isThreaded(bytes) && !isStoppable(bytes))?.[0];
  if (threaded !== undefined && (checkpoints === false || rewrite === undefined))
    throw badInput(`${threaded.path} ${threadsNeedStoppableMessage}`);
  // A prepared program (`lull prepare`) has its cost built in, so its items may as well be saved.
  const isPrepared =
    checkpoints !== false && programs.size > 0 && [...programs.values()].every(isStoppable);
  if (rewrite === undefined || (!isRequested && !isPrepared && threaded === undefined))
    return files;
  const stoppable = new Map<SharedFileInput, SharedFileInput>();
  for (const file of files) {
    if (file.role !== 'program') continue;
    const { path } = file;
    const onProgress = (share: number) =>
      onStatus(
        `Preparing ${path} for checkpoints: ${Math.floor(share * 100)} %. Later jobs with this program start immediately.`,
      );
    const program = programs.get(file) ?? (await read(file.data as ObjectRef));
    if (isStoppable(program)) {
      stoppable.set(file, { ...file, role: 'stoppable' });
      continue;
    }
    onProgress(0);
    const rewritten = await rewrite(program, onProgress, signal);
    if (rewritten.ok) stoppable.set(file, { role: 'stoppable', path, data: rewritten.program });
    else if (threaded !== undefined)
      throw badInput(
        `${path} ${rewritten.error} ${threaded.path} uses threads, so it cannot run without checkpoint support.`,
      );
    else {
      onStatus(
        `${path} ${rewritten.error} It runs without checkpoints, so an interrupted item restarts on another donor.`,
      );
      return files;
    }
  }
  onStatus('');
  return files.map((file) => stoppable.get(file) ?? file);
}

const bytesOf = async (data: Exclude<SharedData, ObjectRef>) =>
  new Uint8Array(await new Blob([data as BlobPart]).arrayBuffer());
