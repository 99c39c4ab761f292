// What a class does with its donors, and the figures that show whether it pays.
import { deepStrictEqual } from 'node:assert';
import { putSegments } from '../../../web/client/sdk/storage/put-get-objects.ts';
import {
  loadLazyModules,
  openClassroom,
  type Classroom,
  type ClassroomShape,
} from './classroom.ts';

const limits = { itemMs: 86_400_000 };
const sampleEveryMs = 1_000;

/**
 * Returns a function that makes and checks one call. A wrapped function is an open job, as a pool
 * is. Its calls are numbered as its items are.
 */
function callerOf({ clients }: Classroom): () => Promise<void> {
  const compute = clients[0]!.lull.wrap((n: number) => n, { limits });
  let calls = 0;
  return async () => {
    const n = calls++;
    deepStrictEqual(await compute(n), n);
  };
}

/**
 * Works in rounds, as an optimiser does. Each has `calls` calls, and begins when the previous one
 * has ended.
 */
export async function iterate(shape: ClassroomShape, calls: number, rounds: number) {
  const room = await openClassroom(shape);
  const { clock, bugs } = room.cluster;
  const call = callerOf(room);
  const roundsMs: number[] = [];
  const busyBeforeMs = room.clients[0]!.busyMs();
  while (roundsMs.length < rounds) {
    const beganAt = clock.now();
    await clock.finish(Promise.all(Array.from({ length: calls }, call)), 600_000);
    roundsMs.push(clock.now() - beganAt);
  }
  deepStrictEqual(bugs, []);
  const perCall = (total: number) => total / (calls * rounds);
  const submitterMs = room.clients[0]!.busyMs() - busyBeforeMs;
  return { roundsMs, runsPerCall: perCall(room.runs()), submitterMsPerCall: perCall(submitterMs) };
}

/**
 * Keeps one call in flight for each core, and replaces each as it returns. The first calls are
 * spread over one item's time. Returns the mean number of busy cores in the last `measureMs`.
 */
export async function submitSingly(shape: ClassroomShape, warmUpMs: number, measureMs: number) {
  const room = await openClassroom(shape);
  const { clock, bugs } = room.cluster;
  const call = callerOf(room);
  const again = (): void => void call().then(again, (error) => bugs.push(String(error)));
  const cores = shape.cores.reduce((sum, count) => sum + count);
  for (let n = 0; n < cores; n++) clock.after((n * shape.itemMs) / cores, again);
  await clock.advance(warmUpMs);
  let busyMs = 0;
  for (let ms = 0; ms < measureMs; ms += sampleEveryMs) {
    await clock.advance(sampleEveryMs);
    busyMs += sampleEveryMs * room.busyCores();
  }
  deepStrictEqual(bugs, []);
  return { busyCores: busyMs / measureMs };
}

interface Students {
  readonly submitters: number;
  /** How long the first student submits before the others. */
  readonly aheadMs?: number;
  /** Whether the students' jobs are open, as those of pools are. */
  readonly open?: boolean;
}

/** Each student submits a Python job that outlasts the lesson. */
export async function compete(
  shape: ClassroomShape,
  { submitters, aheadMs = 0, open = false }: Students,
  lessonMs: number,
) {
  const room = await openClassroom(shape, submitters);
  const { clock, bugs } = room.cluster;
  const cores = shape.cores.reduce((sum, count) => sum + count);
  const coreMs = cores * (aheadMs + lessonMs);
  const inputs = { range: [0, Math.ceil((2 * coreMs) / shape.itemMs)] } as const;
  const source = new TextEncoder().encode('def run(item): return item');
  const file = { name: 'run.py', type: 'text/x-python', expires: clock.wall() + 30 * 86_400_000 };
  // Code given as text is read through a Blob in real time.
  const codes = await clock.finish(
    Promise.all(room.clients.map(({ kernel }) => putSegments(kernel.bus, [source], file))),
  );
  const submit = async (students: readonly number[]) => {
    let isSubmitted = false;
    const submitted = Promise.all(
      students.map((n) =>
        room.clients[n]!.lull.submit({ runtime: 'python', code: codes[n]!, inputs, open }),
      ),
    ).finally(() => (isSubmitted = true));
    await clock.until(() => loadLazyModules().then(() => isSubmitted), 60_000, 'submitting', 100);
    return submitted;
  };
  const all = [...room.clients.keys()];
  const jobs = await submit(aheadMs > 0 ? [0] : []);
  await clock.advance(aheadMs);
  jobs.push(...(await submit(all.slice(jobs.length))));
  const progress = jobs.map(() => ({ committed: 0, at: 0 }));
  let longestWaitMs = 0;
  for (let ms = sampleEveryMs; ms <= lessonMs; ms += sampleEveryMs) {
    await clock.advance(sampleEveryMs);
    for (const [
      n,
      {
        progress: { committed },
      },
    ] of jobs.entries()) {
      longestWaitMs = Math.max(longestWaitMs, ms - progress[n]!.at);
      if (committed > progress[n]!.committed) progress[n] = { committed, at: ms };
    }
  }
  deepStrictEqual(bugs, []);
  const items = progress.reduce((sum, { committed }) => sum + committed, 0);
  const usefulShare = (items * shape.itemMs) / coreMs;
  const results = progress.map(({ committed }) => committed);
  const fewestToMost = Math.min(...results) / Math.max(...results);
  return { usefulShare, longestWaitMs, fewestToMost, results };
}
