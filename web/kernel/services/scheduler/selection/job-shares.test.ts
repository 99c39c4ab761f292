import { expect, test } from 'vitest';
import { jobId } from '../../../../lib/ids.ts';
import { hexNumber, someIdentity } from '../../../testing/fake-jobs.ts';
import { JobShares, type SharingJob } from './job-shares.ts';

const job = (n: number, items: number, changes: Partial<SharingJob> = {}): SharingJob => ({
  id: jobId(hexNumber(n)),
  priority: 0,
  open: false,
  items,
  committed: 0,
  failed: 0,
  manifest: { submitter: someIdentity(1), createdAt: n, runtime: 'js' },
  ...changes,
});

/** Runs a part of a second for the first job that has one, and returns that job. */
function serve(shares: JobShares, jobs: readonly SharingJob[], idle?: SharingJob): SharingJob {
  const order = shares.order(jobs);
  const at = order.findIndex((one) => one !== idle);
  shares.onPartClaimed(order[at]!, order.slice(0, at));
  shares.onPartEnded(order[at]!.id, 1_000);
  return order[at]!;
}

function partsOf(jobs: readonly SharingJob[], parts: number, shares = new JobShares(() => 1)) {
  const served = Array.from({ length: parts }, () => serve(shares, jobs));
  return jobs.map((one) => served.filter((other) => other === one).length);
}

test.each([
  ['the smallest job', [job(1, 900), job(2, 900), job(3, 9)], [10, 10, 40]],
  ['the oldest of similar jobs', [job(1, 900), job(2, 800)], [40, 20]],
  ['a job beside an old pool', [job(1, 900, { open: true, committed: 899 }), job(2, 90)], [20, 40]],
])('%s gets two thirds of the time, and the others share the rest', (_name, jobs, parts) => {
  expect(partsOf(jobs, 60)).toEqual(parts);
});

test('a higher priority gets all the time, and owes none of it afterwards', () => {
  const shares = new JobShares(() => 1);
  expect(partsOf([job(1, 9), job(2, 900, { priority: 1 })], 30, shares)).toEqual([0, 30]);
  expect(partsOf([job(1, 9), job(2, 900)], 30, shares)).toEqual([20, 10]);
});

test('a stream of tiny jobs does not starve a large one', () => {
  const shares = new JobShares(() => 1);
  const large = job(0, 900);
  let tiny = [job(1, 1), job(2, 1), job(3, 1)];
  let parts = 0;
  for (let n = 4; n < 100; n++) {
    const served = serve(shares, [large, ...tiny]);
    if (served === large) parts++;
    else tiny = [...tiny.filter((one) => one !== served), job(n, 1)];
  }
  expect(parts).toBeGreaterThan(5);
});

test('a pool saves up no time while it has no calls', () => {
  const shares = new JobShares(() => 1);
  const jobs = [job(1, 1, { open: true }), job(2, 900)];
  for (let n = 0; n < 100; n++) serve(shares, jobs, jobs[0]);
  expect(partsOf(jobs, 30, shares)[1]).toBeGreaterThanOrEqual(9);
});

test("a turn yields to its submitter's higher priority, but not to an equal Python job", () => {
  const shares = new JobShares(() => 1);
  const manifest = { ...job(1, 1).manifest, runtime: 'python' as const };
  const [turn, equal, higher] = [0, 0, 1].map((priority, n) =>
    job(n, 900 >> (4 * n), { priority, manifest }),
  );
  const order = shares.order([turn!, equal!, higher!]);
  expect(shares.withTurnFirst(order, turn!.id)).toEqual([higher, turn, equal]);
});
