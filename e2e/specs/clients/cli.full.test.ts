// The built command line, where it needs no donor.
import { readdirSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import { openShell, startSite } from '../../harness/process-fixtures.ts';
import { lull, offline, withoutBrowser } from '../../harness/user-shell.ts';

const square = 'export default (n) => n * n;';

test('invalid input exits with 2', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await shell.write({ 'square.mjs': square });
  const { child, ended } = shell.start(lull('map', 'square.mjs', '--url', site));
  child.stdin.end('1\n{"a":\n');
  expect(await ended).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('Line 2 is not valid JSON'),
  });
});

test('an unreachable site exits with 3', async () => {
  const shell = await openShell();
  const status = lull('status', 'f'.repeat(64), '--url', 'http://127.0.0.1:9');
  expect(await shell.run(offline(status))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('No site is running at'),
  });
});

test('without a browser, a job says why it waits', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await shell.write({ 'square.mjs': square });
  const map = lull('map', 'square.mjs', '--range', '1..4', '--url', site);
  const { output } = shell.start(map, withoutBrowser);
  await expect.poll(() => output.stderr, { timeout: 90_000 }).toMatch(/donat|donor/);
  expect(output.code).toBeNull();
});

test("lull usage has the site's rates", async () => {
  const shell = await openShell();
  const site = await startSite({ RATES: '{"unit":"credits","thousandCalls":500}' });
  const { stdout } = await shell.run(lull('usage', '--json', '--url', site));
  expect(JSON.parse(stdout)).toMatchObject({ rates: { unit: 'credits', thousandCalls: 500 } });
});

test('a compiled program is rewritten once', async () => {
  const [site, shell] = [await startSite(), await openShell()];
  await shell.write({ 'notes.wasm': await notesProgram() });
  await shell.start(lull('store', '--directory', 'store', '--url', site)).prints(' keeps ');
  const submit = lull(
    'run',
    'notes',
    '--range',
    '0..1',
    '--checkpoints',
    '--detach',
    '--url',
    site,
  );
  const cache = `${shell.folder}/lull/stoppable`;
  // Rewriting it again would replace the file.
  const inodes = () => readdirSync(cache).map((name) => statSync(`${cache}/${name}`).ino);
  expect(await shell.run(submit)).toMatchObject({ code: 0 });
  const cached = inodes();
  expect(cached).toHaveLength(1);
  expect(await shell.run(submit)).toMatchObject({ code: 0 });
  expect(inodes()).toEqual(cached);
});

test('a command that needs a persistent site says so, and starts none', async () => {
  const shell = await openShell();
  await shell.write({ 'square.mjs': square });
  for (const args of [['map', 'square.mjs', '--range', '0..3', '--detach'], ['jobs']]) {
    const { code, stdout, stderr } = await shell.run(offline(lull(...args)));
    expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
    expect(stderr).toMatch(/^lull: No site is running at http:\/\/localhost:8787\..*lull start/s);
  }
});

test('the headless shell is refused, because it cannot connect offline', async () => {
  const shell = await openShell();
  await shell.write({ 'square.mjs': square });
  const { code, stderr } = await shell.run(offline(lull('map', 'square.mjs', '--range', '0..3')), {
    CHROMIUM: '/usr/bin/chromium-headless-shell',
  });
  expect(stderr).toContain('Set CHROMIUM to a complete browser.');
  expect(code).toBe(3);
});
