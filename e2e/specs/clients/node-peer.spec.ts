// The command line against a running site, with its kernel in Node.
import { expect } from '@playwright/test';
import { openCluster, type Cluster } from '../../harness/cluster.ts';
import { lull, test, withoutBrowser } from '../../harness/shell.ts';

const squares = ['map', 'square.mjs', '--range', '1..4'];
let cluster: Cluster;
let closeCluster: () => Promise<void>;

test.beforeEach(async ({ shell }) => {
  ({ cluster, close: closeCluster } = await openCluster());
  shell.env['LULL_URL'] = cluster.server.url;
  await shell.write({ 'square.mjs': 'export default (n) => n * n;' });
});
test.afterEach(() => closeCluster());

test("--local computes only the user's own job", async ({ shell }) => {
  const { page } = await cluster.join();
  const strangers = await page.evaluateHandle(() =>
    globalThis.lull.map((n: number) => n, [1], { priority: 100 }),
  );
  await strangers.evaluate((job) => job.ready);
  expect(await shell.run(lull(...squares, '--local'))).toMatchObject({
    code: 0,
    stdout: '1\n4\n9\n',
  });
  expect(await strangers.evaluate((job) => job.progress.committed)).toBe(0);
});

test(
  'an audited job starts a local donor for its audit, or waits and says why',
  { tag: '@soak-only' },
  async ({ shell }) => {
    await cluster.donor();
    const audited = [...squares, '--redundancy', 'audited'];
    const results = lull(
      'results',
      (await shell.run(lull(...audited, '--detach'), withoutBrowser)).stdout.trim(),
      '--full',
    );
    const waiting = shell.start(results, withoutBrowser);
    await expect
      .poll(() => waiting.output.stderr, { timeout: 60_000 })
      .toContain('an audit that cannot run on this machine');
    expect(waiting.output.stdout).toBe('');
    for (const { code, stdout } of [
      await shell.run(results),
      await waiting.ended,
      await shell.run(lull(...audited, '--full')),
    ])
      expect([code, stdout.match(/"checked":"audited"/g)?.length]).toEqual([0, 3]);
  },
);

test('a private network is joined by its invite link', async ({ shell }) => {
  const invite = ['--url', `${cluster.server.url}/#join=${'ab'.repeat(32)}&name=Lab`];
  await shell.start(lull('donors', '1', ...invite)).prints('All are donating');
  expect(await shell.run(lull(...squares, ...invite), withoutBrowser)).toMatchObject({
    code: 0,
    stdout: '1\n4\n9\n',
  });
});

test('a classroom site is trusted by its fingerprint, and no other is', async ({ shell }) => {
  const site = shell.start(lull('start', '--lan'), { PORT: '0', HOST: '127.0.0.1' });
  await site.prints('LULL_CERTIFICATE');
  const fingerprint = /LULL_CERTIFICATE=(\S+)/.exec(site.output.stdout)![1];
  const url = ['--url', /https:\/\/[^\s/]+/.exec(site.output.stdout)![0]];
  const wrong = await shell.run(lull(...squares, ...url), { LULL_CERTIFICATE: '0'.repeat(64) });
  expect(wrong).toMatchObject({
    code: 3,
    stdout: '',
    stderr: expect.stringContaining('certificate'),
  });
  expect(
    await shell.run(lull(...squares, ...url, '--local'), { LULL_CERTIFICATE: fingerprint }),
  ).toMatchObject({
    code: 0,
    stdout: '1\n4\n9\n',
  });
});
