// Measures how soon a job's findings name a donor that has become slow, and how often a healthy
// one.
import { deepStrictEqual } from 'node:assert';
import { putSegments } from '../../../web/client/sdk/storage/put-get-objects.ts';
import type { Range } from '../../../web/protocol/schemas.ts';
import { noise } from '../../../web/kernel/testing/noise.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import {
  loadLazyModules,
  openClassroom,
  type Classroom,
  type ClassroomShape,
} from './classroom.ts';

/** The findings are polled as often as the job's page polls them. */
const pollEveryMs = 2_000;
const waitMsMax = 180_000;

/** Submits a job that does not end, and returns a function that waits for its next findings. */
async function watchJob({ cluster: { clock, bugs }, clients }: Classroom) {
  const { kernel, lull } = clients[0]!;
  const source = new TextEncoder().encode('export default (n) => n');
  const file = { name: 'run.mjs', type: 'text/javascript', expires: clock.wall() + 86_400_000 };
  const code = await clock.finish(putSegments(kernel.bus, [source], file));
  let isSubmitted = false;
  const submitted = lull
    .submit({ code, inputs: { range: [0, 1_000_000] } })
    .finally(() => (isSubmitted = true));
  await clock.until(() => loadLazyModules().then(() => isSubmitted), 60_000, 'submitting', 100);
  const job = await submitted;
  return async () => {
    await clock.advance(pollEveryMs);
    deepStrictEqual(bugs, []);
    return clock.finish(job.findings(), 60_000);
  };
}

/**
 * The first donor becomes six times slower after `healthyMs`. Returns the time until it is named.
 */
export async function timeToName(shape: ClassroomShape, healthyMs: number): Promise<number> {
  let factor = 1;
  const room = await openClassroom({ ...shape, slowdown: (_, donor) => (donor ? 1 : factor) });
  const { clock } = room.cluster;
  const nextFindings = await watchJob(room);
  await clock.advance(healthyMs);
  deepStrictEqual(await nextFindings(), []);
  factor = 6;
  const slowAt = clock.now();
  const { identity } = room.donors[0]!.kernel.self;
  while (clock.now() - slowAt < waitMsMax)
    if ((await nextFindings()).some(({ donor }) => donor === identity)) return clock.now() - slowAt;
  return Infinity;
}

/**
 * Counts the findings about healthy donors. Items have the noise of `npm run bench -- faults`, and
 * each donor is twice as slow half of the time, for `burstMs` on average.
 */
export async function countFalseAlarms(shape: ClassroomShape, burstMs: number, lessonMs: number) {
  const { fraction } = seededRandom(`${shape.seed} bursts`);
  const chances = noise(shape.seed, 100_000, 0.25);
  let areBusy = shape.cores.map(() => false);
  const slowdown = (item: number, donor: number) =>
    Math.exp(chances[item % chances.length]!) * (areBusy[donor] ? 2 : 1);
  const nextFindings = await watchJob(await openClassroom({ ...shape, slowdown }));
  const alarms = new Set<string>();
  for (let ms = 0; ms < lessonMs; ms += pollEveryMs) {
    areBusy = areBusy.map((isBusy) => isBusy !== fraction() < pollEveryMs / burstMs);
    for (const { donor, range } of await nextFindings()) alarms.add(`${donor} ${range[0]}`);
  }
  return alarms.size;
}

/**
 * Counts the findings that blame a donor for a stretch of items that is six times harder for all:
 * those that ever appear, and those that remain at the end.
 */
export async function countBlamed(shape: ClassroomShape, [first, end]: Range, lessonMs: number) {
  const slowdown = (item: number) => (first <= item && item < end ? 6 : 1);
  const nextFindings = await watchJob(await openClassroom({ ...shape, slowdown }));
  const ever = new Set<string>();
  let blamed: string[] = [];
  for (let ms = 0; ms < lessonMs; ms += pollEveryMs) {
    blamed = (await nextFindings()).flatMap(({ donor }) => donor ?? []);
    for (const donor of blamed) ever.add(donor);
  }
  return { ever: ever.size, lasting: blamed.length };
}
