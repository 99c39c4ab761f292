// Items are paused and resumed in the real sandbox, and code that only pretends to stop is killed.
import { chromium, expect, test, type Browser, type Page } from '@playwright/test';
import { ensureBrowser } from '../../../web/client/node/chromium/browser.mjs';
import type { RangePage } from '../../fixtures/attacks/attempt.ts';
import type {} from '../../fixtures/attacks/host.ts';
import type { PausableJob } from '../../fixtures/attacks/pausing.ts';
import { lightSleeper, spinners, wakerNames } from '../../fixtures/attacks/pretenders.ts';
import { expectSafepointsToHold } from '../../fixtures/attacks/safepoints.ts';
import { startAttackSite, type AttackSite } from '../../harness/attack-site.ts';

let site: AttackSite;
let browser: Browser;
let page: Page;

test.beforeAll(async () => {
  site = await startAttackSite();
  browser = await chromium.launch({ executablePath: ensureBrowser() });
  page = await browser.newPage();
});
test.beforeEach(() => page.goto(site.origin));
test.afterAll(async () => {
  await browser?.close();
  await site?.close();
});

const open = (job: PausableJob) => page.evaluateHandle((it) => window.range.openPausable(it), job);
/** A busy test machine must not make an honest item miss the deadline for pausing. */
const openPatiently = (job: PausableJob) => open({ ...job, isPatient: true });
const interrupt = (sandbox: Awaited<ReturnType<typeof open>>, pausesMs: number[], item = 0) =>
  sandbox.evaluate((it, args) => it.interrupt(...args), [item, pausesMs] as const);

// Each item repeats its work until the two clocks show that it has been paused.
const python = `
import asyncio, ctypes, decimal, re, signal, time
decimal.getcontext().prec = 5

def loop():
    h = 1
    for i in range(300_000): h = (h * 31 + i) % 1000003
    return h
def signals():
    seen = []
    for number in signal.SIGINT, signal.SIGUSR1, signal.SIGUSR2:
        signal.signal(number, lambda number, _: seen.append(number))
    signal.raise_signal(signal.SIGUSR2)
    loop()
    return seen
def sleep():
    began = time.monotonic()
    time.sleep(0.2)
    return time.monotonic() - began > 0.199
async def tasks():
    order = []
    async def step(name):
        order.append(name); loop(); time.sleep(0.01); order.append(name)
    await asyncio.gather(step("a"), step("b"))
    return "".join(order)
works = [
    loop, signals, sleep, tasks,
    lambda: asyncio.run(tasks()),
    lambda: re.match("(a+)+b", "a" * 20),
    lambda: decimal.Decimal(1) / 3,
    lambda: open("a").read(),
    # A callback has JavaScript frames below it, so the pause begins after it.
    lambda: ctypes.CFUNCTYPE(ctypes.c_int)(loop)() - loop(),
]

def until_paused(task):
    offset = time.time() - time.monotonic()
    while time.time() - time.monotonic() < offset + 0.1: yield task.progress(0)
async def run_tasks(task):
    return " ".join({await tasks() for _ in until_paused(task)})
def run(item, task):
    if works[item] is tasks: return run_tasks(task)
    return " ".join({str(works[item]()) for _ in until_paused(task)})
`;

test('Python continues after a pause, to the same result', async () => {
  const sandbox = await openPatiently({
    runtime: 'python',
    code: python,
    shared: [
      { role: 'listing', path: 'listing', bytes: [...Buffer.from('[[["a", 2]]]')] },
      { role: 'pack', path: 'pack', bytes: [...Buffer.from('hi')] },
    ],
    readMs: 80,
  });
  let hash = 1;
  for (let i = 0; i < 300_000; i++) hash = (hash * 31 + i) % 1_000_003;
  const values = [`${hash}`, '[12]', 'True', 'aabb', 'aabb', 'None', '0.33333', 'hi', '0'];
  for (const [item, value] of values.entries()) {
    const report = await interrupt(sandbox, [150], item);
    expect(report, `item ${item}`).toMatchObject({ ended: 'finished', value });
  }
});

test('a pause counts for no timer and no time limit', async () => {
  const code = `export default async (_, task) => {
    const signals = [task.signal, AbortSignal.timeout(2000)];
    const offset = Date.now() - performance.now();
    const wait = (ms) => new Promise((go) => setTimeout(go, ms));
    await wait(0);
    task.progress(0);
    while (Date.now() - performance.now() < offset + 100) await wait(5);
    await wait(550); // until the watchdog has looked
    return signals.map(({ aborted }) => aborted);
  }`;
  const sandbox = await openPatiently({ runtime: 'js', code, itemMs: 2_000 });
  const report = await interrupt(sandbox, [2_300]);
  expect(report).toMatchObject({ ended: 'finished', value: [false, false] });
  expect(report.tookMs).toBeLessThan(2_300);
});

test('a throttle delivers the running item, and holds the next beyond its time limit', async () => {
  const code = `export default (item, task) => {
    task.progress(0);
    for (const end = performance.now() + 200; performance.now() < end; );
    return item;
  }`;
  const sandbox = await open({ runtime: 'js', code, itemMs: 1_500 });
  const { during, after } = await sandbox.evaluate((it) => it.throttle(10, 2_000));
  expect(during[0]).toBeLessThan(9);
  expect(during[1]).toBe(during[0]);
  expect(after).toMatchObject({ ended: 'finished', value: 9 });
});

test('synchronous JavaScript pauses at its polls, and gains nothing from them', async () => {
  await expectSafepointsToHold(page as RangePage);
});

test('a synchronous item waits out throttles and pauses, while its neighbour is killed', async () => {
  const code = `export default (_, task) => {
    const offset = Date.now() - performance.now();
    task.progress(0);
    while (Date.now() - performance.now() < offset + 2000);
    return 'done';
  }`;
  const job = { runtime: 'js', code, withPolls: true, itemMs: 1_800 } as const;
  const [kept, killed] = [await openPatiently(job), await openPatiently(job)];
  const report = await kept.evaluate(async ({ start, instance }, neighbour) => {
    const { progressed, done } = start(0);
    await Promise.all([progressed, neighbour.start(0).progressed]);
    await new Promise<void>((resolve) => instance.throttle!(resolve));
    neighbour.instance.kill();
    await instance.pause();
    instance.resume();
    // Only the throttle holds it now, for longer than its time limit.
    setTimeout(() => instance.throttle!(undefined), 2_200);
    return done;
  }, killed);
  expect(report).toMatchObject({ ended: 'finished', value: 'done' });
  expect(await page.locator('iframe').count()).toBe(1);
});

test('nothing wakes paused code', async () => {
  const { value, ended, pauses } = await interrupt(await openPatiently(lightSleeper), [700]);
  expect(ended).toBe('finished');
  const { stoppedAt, resumedAt } = pauses[0]!;
  const ticks = value as [name: string, times: number[]][];
  expect(ticks).toHaveLength(wakerNames.length);
  const woken = ticks.filter(([, times]) => times.some((at) => stoppedAt < at && at < resumedAt));
  expect(woken.map(([name]) => name)).toEqual([]);
});

test('code that only pretends to pause is killed, and no paused frame keeps it alive', async () => {
  for (const [name, job] of Object.entries(spinners)) {
    const code = `export default async (_, task) => {
      await new Promise(setTimeout); task.progress(0); await new Promise(() => {}); }`;
    const neighbour = await open({ ...job, runtime: 'js', code });
    const pretender = await open(job);
    await neighbour.evaluate(async ({ start, instance }) => {
      await start(0).progressed;
      await instance.pause();
    });
    const { ended } = await interrupt(pretender, [0]);
    expect(ended, name).toMatch(/^killed$|invalid message/);
    expect(await page.locator('iframe').count(), name).toBe(0);
  }
});
