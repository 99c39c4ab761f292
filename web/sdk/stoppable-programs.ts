// Whether a compiled job's programs are sent in the form that can be stopped at any instant (kernel/lib/stoppable.ts), and how they get it. Then an item goes on where its
// donor left it; else it begins anew.
import { isStoppable, isThreaded, threadsNeedStops } from '../kernel/lib/wasm-program.ts';
import { itemMsDefault } from '../kernel/limits.ts';
import { badInput } from './errors.ts';
import { isRef, type GivenFile } from './given-files.ts';
import type { JobSpec, ObjectRef, SharedData } from './types.ts';

/** Makes a program stoppable. `told`: which share of the work is done. `problem` goes on after the program's name. */
export type Rewrite = (
  program: Uint8Array,
  told: (share: number) => void,
  signal: AbortSignal,
) => Promise<{ readonly ok: true; readonly program: Uint8Array } | { readonly ok: false; readonly problem: string }>;

export interface Surroundings {
  readonly rewrite: Rewrite | undefined;
  readonly read: (stored: ObjectRef) => Promise<Uint8Array>;
  /** For a person: what goes on, or what follows from it. */
  readonly say: (sentence: string) => void;
  readonly signal: AbortSignal;
}

/**
 * The files of a job, with its programs in the form that suits it. Of programs that work together all can be stopped, or none.
 * @throws LullError 'bad-input' for threads that cannot run
 */
export async function withStoppablePrograms(
  files: readonly GivenFile[],
  { checkpoints, limits, redundancy }: Pick<JobSpec, 'checkpoints' | 'limits' | 'redundancy'>,
  { rewrite, read, say, signal }: Surroundings,
): Promise<readonly GivenFile[]> {
  const isWanted = checkpoints ?? (redundancy === 'intervals' || (limits?.itemMs ?? 0) > itemMsDefault);
  const programs = new Map<GivenFile, Uint8Array>();
  // What is stored already is read only if it has to be.
  for (const file of files)
    if (file.role === 'program' && (isWanted || !isRef(file.data)))
      programs.set(file, isRef(file.data) ? await read(file.data) : await bytesOf(file.data));
  const threaded = [...programs].find(([, bytes]) => isThreaded(bytes) && !isStoppable(bytes))?.[0];
  if (threaded !== undefined && (checkpoints === false || rewrite === undefined)) throw badInput(`${threaded.path} ${threadsNeedStops}`);
  // A prepared program (`lull prepare`) has its cost built in, so its items may as well be saved.
  const isPrepared = checkpoints !== false && programs.size > 0 && [...programs.values()].every(isStoppable);
  if (rewrite === undefined || (!isWanted && !isPrepared && threaded === undefined)) return files;
  const stoppable = new Map<GivenFile, GivenFile>();
  for (const file of files) {
    if (file.role !== 'program') continue;
    const { path } = file;
    const told = (share: number) =>
      say(`${path} is made ready to be stopped and to go on elsewhere: ${Math.floor(share * 100)} %. The next job with it begins at once.`);
    const program = programs.get(file) ?? (await read(file.data as ObjectRef));
    if (isStoppable(program)) {
      stoppable.set(file, { ...file, role: 'stoppable' });
      continue;
    }
    told(0);
    const made = await rewrite(program, told, signal);
    if (made.ok) stoppable.set(file, { role: 'stoppable', path, data: made.program });
    else if (threaded !== undefined) throw badInput(`${path} ${made.problem} ${threaded.path} has threads, and can run in no other way.`);
    else {
      say(`${path} ${made.problem} So it cannot be stopped: where a donor needs the machine, an item begins anew elsewhere.`);
      return files;
    }
  }
  say('');
  return files.map((file) => stoppable.get(file) ?? file);
}

const bytesOf = async (data: Exclude<SharedData, ObjectRef>) => new Uint8Array(await new Blob([data as BlobPart]).arrayBuffer());
