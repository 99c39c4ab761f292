// Two days with `lull share`, as one story: each step begins where the one before has ended.
//
//   laptop --- ssh -R, 10 Mbit/s ---> sshd <--- nginx <--- friends' Chromium
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { chromium, expect as expectSoon, type Page } from '@playwright/test';
import { root } from '../harness/python-install.ts';
import type { RunningProgram } from '../harness/user-shell.ts';
import { createNetwork, Laptop } from './laptop.ts';
import { TunnelService } from './tunnel-service.ts';

const expect = expectSoon.configure({ timeout: 180_000 });
const limits = { timeout: 600_000 };
const steps = 10_000_000;
const script = `import multiprocessing, os, sys

def simulate(seed):
    total = 0
    for step in range(${steps}):
        total += step * seed
    return total

if __name__ == "__main__":
    with multiprocessing.Pool(1) as pool:
        for total in pool.imap(simulate, range(int(sys.argv[1]))):
            print(total)
            if os.path.exists("enough"):
                break
`;

const folder = process.argv[2]!;
createNetwork();
const service = new TunnelService(folder);
const laptop = new Laptop(folder);
await laptop.shell.write({
  'script.py': script,
  'square.py': 'def run(item, task):\n    return item * item\n',
});

const programs = new Map<string, RunningProgram>();
function start(name: string, ...command: string[]): RunningProgram {
  programs.set(name, laptop.start(...command));
  return programs.get(name)!;
}
after(() => {
  const logs = join(root, 'test-results/share');
  mkdirSync(logs, { recursive: true });
  for (const [name, { output }] of programs)
    writeFileSync(join(logs, `${name}.txt`), `${output.stdout}\n${output.stderr}`);
  // The namespace ends with this process, and takes the others along.
  setImmediate(() => process.exit());
});

let share: RunningProgram;
let running: RunningProgram;
let friend: Page;

const latestLink = () => share.output.stdout.match(/^https:\S+#join=\S+/gm)?.at(-1) ?? '';
const countOf = (text: string) => share.output.stdout.split(text).length - 1;

/** In seconds. */
async function timed(work: () => Promise<unknown>): Promise<string> {
  const startedAt = performance.now();
  await work();
  return `${((performance.now() - startedAt) / 1_000).toFixed(1)} s`;
}

async function startSharing(name: string): Promise<void> {
  share = start(name, 'lull', 'share', '--from', 'Ada', '--tunnel', service.command);
  await share.prints('Press Ctrl-C');
}

async function openBrowser(link: string): Promise<Page> {
  const browser = await chromium.launch({
    executablePath: process.env['CHROMIUM']!,
    args: [service.browserFlag, '--disable-gpu'],
  });
  const page = await browser.newPage();
  page.setDefaultTimeout(limits.timeout);
  await page.goto(link);
  return page;
}

const closeBrowser = (page: Page) => page.context().browser()!.close();

/** The tab then ignores load, because it shares its cores with the laptop. */
async function accept(link: string): Promise<Page> {
  const page = await openBrowser(link);
  await page.getByRole('button', { name: 'Accept and donate' }).click();
  await page.getByText('private:').first().waitFor();
  await page.evaluate(async () => {
    await globalThis.lull.ready;
    await globalThis.lull.donate(true, { idleAfterSeconds: 0, whenBusy: 'ignore' });
  });
  return page;
}

const metricsOf = (page: Page) => page.evaluate(() => globalThis.lull.metrics());

/** Waits for more parts than the tab may already have claimed. */
async function helps(page: Page): Promise<void> {
  const computed = async () => (await metricsOf(page)).contributed.parts;
  await expect.poll(computed).toBeGreaterThanOrEqual((await computed()) + 3);
}

async function stopsComputing(page: Page, { output }: RunningProgram): Promise<void> {
  const job = /(?<=jobs\/)\w{64}/.exec(output.stderr)![0];
  const state = () => page.evaluate(async (id) => (await globalThis.lull.find(id)).state, job);
  await expect.poll(state).toBe('paused');
  await expect.poll(async () => (await metricsOf(page)).running).toEqual([]);
}

/** Waits for the script's end, and returns how many results it has printed. */
async function expectResults({ ended }: RunningProgram, summary: RegExp): Promise<number> {
  const { code, stdout, stderr } = await ended;
  assert.equal(code, 0, stderr);
  assert.match(stderr, summary);
  const totals = stdout.trim().split('\n').map(BigInt);
  const sumOfSteps = BigInt((steps * (steps - 1)) / 2);
  assert.deepEqual(
    totals,
    totals.map((_, seed) => BigInt(seed) * sumOfSteps),
  );
  return totals.length;
}

let hasFailed = false;

/** A failure would only make the later steps wait in vain. */
function step(name: string, run: (t: TestContext) => Promise<void>): void {
  void test(name, limits, async (t) => {
    assert.ok(!hasFailed, 'An earlier step has failed.');
    hasFailed = true;
    await run(t);
    hasFailed = false;
  });
}

step('one command makes a link, and a friend helps a script', async (t) => {
  t.diagnostic(`link: ${await timed(() => startSharing('share'))}`);
  assert.ok(latestLink().startsWith(`${service.origin}/#join=`));
  friend = await accept(latestLink());
  await share.prints('joined, with Chrome on Linux. 1 here.');
  running = start('script', 'python', '-m', 'lull', 'script.py', '5000');
  t.diagnostic(`help: ${await timed(() => helps(friend))}`);
  t.diagnostic(`sent: ${laptop.sentMegabytes.toFixed(1)} MB`);
  assert.match(running.output.stderr, /Using the site of "lull share"/);
  assert.equal(share.output.stderr, '');
});

step('a second friend gets Python from the first', async (t) => {
  const before = laptop.sentMegabytes;
  const second = await accept(latestLink());
  await helps(second);
  const megabytes = laptop.sentMegabytes - before;
  t.diagnostic(`sent: ${megabytes.toFixed(1)} MB`);
  assert.ok(megabytes < before / 3);
  await closeBrowser(second);
  await share.prints('left. 1 here.');
});

step('a browser without the link is refused', async () => {
  const stranger = await openBrowser(service.origin);
  await expect(stranger.getByRole('alert')).toContainText('This site is private');
  for (const path of ['/metrics', '/turn.json'])
    assert.equal(await stranger.evaluate(async (url) => (await fetch(url)).status, path), 403);
  assert.equal(countOf('joined'), 2);
  await closeBrowser(stranger);
});

step('after a dropped tunnel, nobody does anything', async (t) => {
  laptop.dropTunnel();
  t.diagnostic(`link: ${await timed(() => share.prints('The link works.'))}`);
  await helps(friend);
});

step('while the laptop sleeps its donor rests, and then goes on', async (t) => {
  laptop.sleep();
  t.diagnostic(`rest: ${await timed(() => stopsComputing(friend, running))}`);
  await expect(friend.getByText('This site does not answer')).toBeVisible();
  laptop.wake();
  t.diagnostic(`help: ${await timed(() => helps(friend))}`);
  await expect(friend.getByText('This site does not answer')).toBeHidden();
});

step('at a new address, the same script gets help, also by relay', async (t) => {
  const oldLink = latestLink();
  service.changeAddress();
  laptop.blockUdp();
  laptop.dropTunnel();
  t.diagnostic(`link: ${await timed(() => expect.poll(latestLink).not.toBe(oldLink))}`);
  await friend.reload();
  await expect(friend.getByText('ask Ada for the new link')).toBeVisible();
  await closeBrowser(friend);
  friend = await accept(latestLink());
  await helps(friend);
  await laptop.shell.write({ enough: '' });
  // A script that stops early may or may not have reached one of the donors' results.
  const summary = /donors took|the calls that donors had computed/;
  t.diagnostic(`right results: ${await expectResults(running, summary)}`);
  await laptop.shell.run(['rm', 'enough']);
});

step("after a power cut, the link, stored jobs and donors' time remain", async (t) => {
  const link = latestLink();
  await friend.evaluate(() => globalThis.lull.donate(false));
  const submit = ['lull', 'map', 'square.py', '--range', '1..4', '--detach', '--quiet'];
  const job = (await start('submit', ...submit).ended).stdout.trim();
  laptop.losePower();
  await startSharing('share-after-first-cut');
  assert.equal(latestLink(), link);
  await friend.evaluate(() => globalThis.lull.donate(true));
  const { stdout } = await start('results', 'lull', 'results', job, '--quiet').ended;
  assert.equal(stdout, '1\n4\n9\n');

  const killed = start('killed-script', 'python', '-m', 'lull', 'script.py', '5000');
  await helps(friend);
  laptop.losePower();
  t.diagnostic(`rest: ${await timed(() => stopsComputing(friend, killed))}`);
  await startSharing('share-after-second-cut');
  // Donors begin at the end of the queue, so this script must run that far to use their results.
  const next = start('next-script', 'python', '-m', 'lull', 'script.py', '200');
  t.diagnostic(`help: ${await timed(() => helps(friend))}`);
  assert.equal(await expectResults(next, /donors took/), 200);
});
