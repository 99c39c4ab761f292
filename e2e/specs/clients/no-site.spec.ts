// With no site configured or running, Lull computes on the user's own cores. Each test runs with
// only a loopback interface.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from '@playwright/test';
import { notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import { lull, offline, test } from '../../harness/shell.ts';

const notice =
  /^lull: No site is named or running, so this machine computes alone, on \d+ cores?\.$/m;
const square = 'export default (n) => n * n;';

/** Empty if the process has exited meanwhile. */
function readProcessFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** The processes that have inherited a test's environment. */
const survivors = (folder: string) =>
  readdirSync('/proc').filter((pid) =>
    readProcessFile(pid, 'environ').includes(`XDG_CACHE_HOME=${folder}\0`),
  );

test.afterEach(({ shell }) => expect.poll(() => survivors(shell.folder)).toEqual([]));

test('a checked job gets as many donors as it needs', { tag: '@soak-only' }, async ({ shell }) => {
  await shell.write({ 'square.mjs': square });
  const { code, stdout } = await shell.run(
    offline(lull('map', 'square.mjs', '--range', '3..4', '--redundancy', '2', '--full')),
  );
  expect([code, JSON.parse(stdout)]).toMatchObject([
    0,
    { value: 9, by: [expect.any(String), expect.any(String)] },
  ]);
});

test('a Node program computes and exits, even if its browser crashes meanwhile', async ({
  shell,
}) => {
  await shell.write({
    'main.mjs': `import { connect } from '${new URL('../../../dist/terminal/index.js', import.meta.url).href}';
      import { once } from 'node:events';
      const net = await connect();
      const job = await net.submit({ code: ${JSON.stringify(square)}, inputs: [2], open: true });
      const results = job[Symbol.asyncIterator]();
      console.log('first', (await results.next()).value.value);
      await once(process.stdin.resume(), 'end');
      await job.append([3]);
      console.log('second', (await results.next()).value.value);
      await net.close();
      console.log(net.embedded);`,
  });
  const program = shell.start(offline([process.execPath, 'main.mjs']));
  await program.prints('first 4');
  const isBrowser = (pid: string) =>
    /^(?!.*--type=).*--user-data-dir=/s.test(readProcessFile(pid, 'cmdline'));
  for (const pid of survivors(shell.folder).filter(isBrowser)) process.kill(Number(pid), 'SIGKILL');
  await program.prints('has crashed');
  program.child.stdin.end();
  expect(await program.ended).toEqual({
    code: 0,
    stdout: 'first 4\nsecond 9\ntrue\n',
    stderr: expect.stringMatching(notice),
  });
});

// cli.full.test.ts checks the cache without running the program.
test('a compiled program is rewritten once', { tag: '@soak-only' }, async ({ shell }) => {
  await shell.write({ 'notes.wasm': await notesProgram(), 'rows.csv': 'a\nb\n' });
  const flags = ['--shared', 'rows.csv', '--range', '0..1', '--checkpoints', '--out', 'saved'];
  const run = () => shell.run(offline(lull('run', 'notes < rows.csv', ...flags)));
  const cache = `${shell.folder}/lull/stoppable`;
  // Rewriting it again would replace the file.
  const inodes = () => readdirSync(cache).map((name) => statSync(`${cache}/${name}`).ino);
  expect(await run()).toMatchObject({ code: 0, stdout: 'Welcome.\n1\n2\n' });
  const cached = inodes();
  expect(cached).toHaveLength(1);
  expect(await run()).toMatchObject({ code: 0, stdout: 'Welcome.\n1\n2\n' });
  expect(inodes()).toEqual(cached);
});

// In CI, npm-package.spec.ts runs Python on a local donor, and python-package.full.test.ts sees
// its gateway fall back to an embedded site.
test('a Python program maps a function', { tag: '@soak-only' }, async ({ shell }) => {
  await shell.write({ 'main.py': 'import lull\nprint(lull.map(lambda n: n * n, range(4)))\n' });
  const env = { PYTHONPATH: fileURLToPath(new URL('../../../dist/site', import.meta.url)) };
  const ended = await shell.run(offline(['python3', '-B', 'main.py']), env);
  expect(ended).toMatchObject({
    code: 0,
    stdout: '[0, 1, 4, 9]\n',
    stderr: expect.stringContaining('computes alone'),
  });
});

for (const signal of ['SIGINT', 'SIGTERM', 'SIGKILL'] as const)
  test(
    `${signal} leaves nothing running, and no advice to resume a job that is gone`,
    // commands.full.test.ts checks the advice.
    { tag: signal === 'SIGKILL' ? [] : ['@soak-only'] },
    async ({ shell }) => {
      await shell.write({
        'endless.mjs': 'export default (n) => (n === 0 ? n : new Promise(() => {}));',
      });
      const running = shell.start(offline(lull('map', 'endless.mjs')));
      running.child.stdin.write('0\n');
      await expect.poll(() => running.output.stdout, { timeout: 60_000 }).toBe('0\n');
      running.child.stdin.write('1\n');
      running.child.kill(signal);
      const { code, stderr } = await running.ended;
      expect(code).toBe({ SIGINT: 130, SIGTERM: 143, SIGKILL: null }[signal]);
      expect(stderr).not.toContain('lull resume');
    },
  );
