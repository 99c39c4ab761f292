// `lull store`: jobs, files and results survive while no tab is open.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  collectJobResults,
  expect,
  openCluster,
  submitRange,
  waitingCode,
} from '../../harness/cluster.ts';
import { portIn } from '../../harness/server.ts';
import { lull as cli, test } from '../../harness/shell.ts';

const program = fileURLToPath(new URL('../../../dist/terminal/main.js', import.meta.url));
const children: ChildProcess[] = [];
let folder: string;

test.beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-store-'));
});

test.afterEach(async () => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  await rm(folder, { recursive: true, maxRetries: 3 });
});

function lull(...args: string[]) {
  const child = spawn(process.execPath, [program, ...args, '--directory', folder], {
    env: { ...process.env, LULL_DEBUG: '1' },
  });
  children.push(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const exitCode = once(child, 'close').then(([code]) => code as number | null);
  return {
    exitCode,
    async says(pattern: RegExp): Promise<string> {
      await expect.poll(() => output, { timeout: 60_000 }).toMatch(pattern);
      return pattern.exec(output)![0];
    },
    end(signal: NodeJS.Signals) {
      child.kill(signal);
      return exitCode;
    },
  };
}

const listening = /Lull is at .*\n/;
const joined = /The store .+ keeps/;

test("a store keeps another group's job, file and results through SIGKILL and a restart of the site", async () => {
  const opened = await openCluster({ GROUP_PEERS_MAX: '1' });
  const { cluster } = opened;
  try {
    await cluster.server.kill();
    const first = lull('store', '--url', cluster.server.url);
    await first.says(/Waiting for the site/);
    await cluster.server.restart();
    const name = await first.says(joined);

    const second = lull('store', '--url', cluster.server.url);
    expect(await second.exitCode).toBe(2);
    await second.says(/another store \(process \d+\) is using it/);

    const submitter = await cluster.join();
    const text = 'kept overnight\n'.repeat(200_000);
    const file = await submitter.page.evaluate(
      (content) => globalThis.lull.put(new Blob([content]), { name: 'notes.txt' }),
      text,
    );
    const job = await submitRange(submitter.page, 'Overnight', waitingCode(1), 20);
    expect(await submitter.page.evaluate((id) => globalThis.lull.job(id)?.closable, job)).toBe(
      true,
    );
    await submitter.profile.close();
    await first.end('SIGKILL');
    const restarted = lull('store', '--url', cluster.server.url);
    expect(await restarted.says(joined)).toBe(name);

    const donor = await cluster.donor();
    await restarted.says(new RegExp(`${job} is stored in full`));
    await donor.profile.close();
    await cluster.server.kill();
    await cluster.server.restart();

    const { page } = await cluster.join();
    await expect(() =>
      page.evaluate((id) => globalThis.lull.find(id).then(() => undefined), job),
    ).toPass({ timeout: 45_000 });
    const { results } = await collectJobResults(page, job);
    expect(results.map((result) => 'value' in result && result.value)).toEqual(
      Array.from({ length: 20 }, (_, item) => 2 * item),
    );
    expect(await page.evaluate(async (ref) => (await globalThis.lull.get(ref)).text(), file)).toBe(
      text,
    );
    expect(await restarted.end('SIGTERM')).toBe(0);
  } finally {
    await opened.close();
  }
});

test(
  'a store node reports refused results, which return with their donor or are recomputed on request',
  { tag: '@soak-only' },
  async ({ shell }) => {
    let port = 0;
    const start = (quota: string) =>
      lull('start', '--store', '--port', String(port), '--quota', quota);
    const small = start('1');
    port = portIn(await small.says(listening))!;
    shell.env['LULL_URL'] = `http://localhost:${port}`;
    await small.says(joined);
    await shell.write({
      'large.mjs': "export default (n) => (n === 0 ? 'x' : String(n).repeat(1_000_000));",
    });
    // Otherwise the full store would evict the job once it has been read.
    const kept = ['--expires', new Date(Date.now() + 86_400_000).toISOString()];
    const id = (
      await shell.run(cli('map', 'large.mjs', '--range', '0..3', '--detach', ...kept))
    ).stdout.trim();
    const expected = ['x', '1'.repeat(1_000_000), '2'.repeat(1_000_000)]
      .map((text) => `"${text}"\n`)
      .join('');
    const donor = shell.start(cli('donors', '1'));
    expect((await shell.run(cli('results', id))).stdout === expected).toBe(true);
    await small.says(/has refused data/);
    donor.child.kill();
    const [, exitCode] = await Promise.all([donor.ended, small.end('SIGTERM')]);
    expect(exitCode).toBe(0);

    const restarted = start('1');
    await restarted.says(joined);
    const returned = shell.start(cli('donors', '1', '--jobs', 'followed'));
    expect((await shell.run(cli('results', id))).stdout === expected).toBe(true);
    returned.child.kill();
    await Promise.all([returned.ended, restarted.end('SIGTERM')]);
    expect(returned.output.stdout.split('\n')[0]).toBe(donor.output.stdout.split('\n')[0]);

    await start('64').says(/keeps up to 64 MiB/);
    const reading = shell.start(cli('results', id));
    await reading.prints(`lull retry ${id} --unreadable`);
    expect((await shell.run(cli('retry', id, '--unreadable'))).stderr).toMatch(
      /queued for retry: [23]\./,
    );
    // The same profile again, without the limit of its last run.
    shell.start(cli('donors', '1'));
    expect((await reading.ended).stdout === expected).toBe(true);
  },
);
