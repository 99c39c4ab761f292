// A long item in real tabs: it is handed over when its donor stops, with the same result.
import { expect, submitRange, test, type Cluster, type Peer } from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

/** Waits until the item running in this tab reports this much progress. */
const reached = ({ page }: Peer, progress: number) =>
  page.waitForFunction(
    (least) => (globalThis.lull.metrics().running[0]?.progress ?? 0) >= least,
    progress,
    { polling: 20, timeout: 60_000 },
  );

async function joined(cluster: Cluster, count: number): Promise<Peer[]> {
  const peers = await Promise.all(Array.from({ length: count }, () => cluster.join()));
  await Promise.all(peers.map(({ page }) => waitForMembers(page, count)));
  return peers;
}

/**
 * Yielding is enabled only now, because the other tabs on this machine would have stopped the donor
 * earlier.
 */
async function comeBack({ page }: Peer): Promise<void> {
  await donate(page, { idleAfterSeconds: 600, whenBusy: 'yield' });
  await page.keyboard.press('a');
}

test('the browser confirms closing a tab during a handover, but not afterwards', async ({
  cluster,
}) => {
  const [submitter, donor] = await joined(cluster, 2);
  const { page } = donor!;
  await donate(page);
  const large = `export default async (item, task) => {
    await task.checkpoint(new Uint8Array(15_000_000).map(() => task.random() * 256));
    task.progress(1);
    await new Promise(() => {});
  };`;
  await submitRange(submitter!.page, 'Large', large, 1);
  await reached(donor!, 1);
  await page.getByRole('button', { name: 'Stop donating' }).click();
  await page.getByText('Handing over unfinished work').waitFor();
  const [question] = await Promise.all([
    page.waitForEvent('dialog'),
    page.close({ runBeforeUnload: true }),
  ]);
  await question.dismiss();
  await expect(page.getByText('was handed over in')).toBeVisible({ timeout: 60_000 });
  page.on('dialog', (again) => void again.dismiss());
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })]);
});

test('with a seed, Math.random repeats and crypto does not, also across a checkpoint', async ({
  cluster,
}) => {
  const code = `const { random } = Math;
  const atLoad = random();
  export const allowRandomAtLoad = true;
  const draw = () => [random(), crypto.getRandomValues(new Uint32Array(1))[0], crypto.randomUUID()];
  export default async (interrupt, task) => {
    const before = task.restored ?? draw();
    if (interrupt && !task.restored) {
      await task.checkpoint(before);
      await new Promise(() => task.progress(0.5));
    }
    return [atLoad, task.random(), ...before, ...draw()];
  };`;
  const [submitter, donor] = await joined(cluster, 2);
  const run = (seed: number, items: boolean[]) =>
    submitter!.page.evaluate(
      (job) => globalThis.lull.map(job.code, job.items, { seed: job.seed }).values(),
      { code, seed, items },
    );
  await donate(donor!.page);
  const interrupted = run(1, [true]);
  await reached(donor!, 0.5);
  await comeBack(donor!);
  await donate(submitter!.page);
  const [first, second] = await run(1, [false, false]);
  const [resumed] = (await interrupted) as unknown[][];
  const repeated = resumed!.flatMap((value, at) => (value === (first as unknown[])[at] ? at : []));
  expect([repeated, new Set(resumed).size]).toEqual([[0, 1, 2, 5], 8]);
  // Items of one job share only the number drawn at load.
  expect(new Set([first, second, ...(await run(2, [false]))].flat()).size).toBe(3 * 8 - 1);

  const generator = 'let state = Math.random(); export default () => (state = (state * 997) % 1);';
  const refused = submitter!.page.evaluate(
    (text) => globalThis.lull.map(text, [0, 1], { seed: 1 }).values(),
    generator,
  );
  await expect(refused).rejects.toThrow(/create it inside the function.*allowRandomAtLoad = true/);

  const uuids = await submitter!.page.evaluate(() =>
    globalThis.lull.map(() => crypto.randomUUID(), [0, 1]).values(),
  );
  expect(new Set(uuids).size).toBe(2);
});
