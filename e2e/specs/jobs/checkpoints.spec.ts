// A long item in real tabs: it is handed over when its donor stops, with the same result.
import {
  collectJobResults,
  expect,
  submitRange,
  test,
  type Cluster,
  type Peer,
} from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

const stepMs = 50;
const following = (value: number) => (value * 48_271) % 2_147_483_647;

/**
 * Runs `steps` steps, each depending on the previous one, and records the steps at which a donor
 * started or resumed. The first donor stays at the middle step, so that it cannot finish before a
 * slow test interrupts it.
 */
const longCode = (steps: number) => `export default async (item, task) => {
  let { step, value, begun } = task.restored ?? { step: 0, value: item + 1, begun: [] };
  begun = [...begun, step];
  for (; step < ${steps}; step++) {
    do {
      await task.checkpoint({ step, value, begun });
      task.progress(step / ${steps});
      await new Promise((passed) => setTimeout(passed, ${stepMs}));
    } while (begun.length === 1 && step === ${steps / 2});
    value = (value * 48_271) % 2_147_483_647;
  }
  return { value, begun };
};`;

const uninterrupted = (steps: number) => Array.from({ length: steps }).reduce<number>(following, 1);

/** Waits until the item running in this tab reaches `step`, and returns its current step. */
async function reached({ page }: Peer, steps: number, step: number): Promise<number> {
  const progress = await page.waitForFunction(
    (least) => {
      const [run] = globalThis.lull.metrics().running;
      return (run?.progress ?? 0) >= least ? run!.progress : null;
    },
    step / steps,
    { polling: 20, timeout: 60_000 },
  );
  return Math.round((await progress.jsonValue())! * steps);
}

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

async function resultOf({ page }: Peer, job: string) {
  const { state, results } = await collectJobResults(page, job);
  expect(state).toBe('done');
  return (results[0] as { value: { value: number; begun: number[] } }).value;
}

test('an item loses no progress when its donor presses a key', async ({ cluster }) => {
  const steps = 40;
  const [submitter, first, second] = await joined(cluster, 3);
  await donate(first!.page);
  const job = await submitRange(submitter!.page, 'Long', longCode(steps), 1);
  const before = await reached(first!, steps, 15);
  await comeBack(first!);
  await donate(second!.page);
  const { value, begun } = await resultOf(submitter!, job);
  expect(value).toBe(uninterrupted(steps));
  expect(begun).toHaveLength(2);
  expect(begun[1]).toBeGreaterThanOrEqual(before);
});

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
  await reached(donor!, 1, 1);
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

test('with a seed, Math.random and crypto repeat, also across a checkpoint', async ({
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
  await reached(donor!, 2, 1);
  await comeBack(donor!);
  await donate(submitter!.page);
  const [first, second] = await run(1, [false, false]);
  expect(await interrupted).toEqual([first]);
  // Items of one job share only the number drawn at load.
  expect(new Set([first, second, ...(await run(2, [false]))].flat()).size).toBe(3 * 8 - 1);

  const generator = 'let state = Math.random(); export default () => (state = (state * 997) % 1);';
  const refused = submitter!.page.evaluate(
    (text) => globalThis.lull.map(text, [0, 1], { seed: 1 }).values(),
    generator,
  );
  await expect(refused).rejects.toThrow(/create it inside the function.*allowRandomAtLoad = true/);

  const fixed = 'let seed = 42;\nexport default () => (seed = (seed * 16807) % 2147483647);';
  const [warned] = await submitter!.page.evaluate(
    (text) => globalThis.lull.map(text, [0]).results(),
    fixed,
  );
  expect(warned!.logs).toEqual([
    expect.stringContaining('`let seed = 42;` runs once in each worker'),
  ]);

  const uuids = await submitter!.page.evaluate(() =>
    globalThis.lull.map(() => crypto.randomUUID(), [0, 1]).values(),
  );
  expect(new Set(uuids).size).toBe(2);
});
