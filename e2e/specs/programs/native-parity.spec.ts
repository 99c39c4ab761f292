// A C program, built with the manual's recipe, reads clocks under `lull run` as it would natively.
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@playwright/test';
import { openCluster } from '../../harness/cluster.ts';
import { buildTool } from '../../harness/native-builds.ts';

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));
let site: Awaited<ReturnType<typeof openCluster>>;
let cwd: string;

test.beforeAll(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'lull-native-'));
  site = await openCluster();
  await site.cluster.donor();
});

test.afterAll(async () => {
  await site.close();
  await rm(cwd, { recursive: true });
});

function exec(file: string, ...args: string[]) {
  const env = {
    ...process.env,
    LULL_URL: site.cluster.server.url,
    LULL_IDENTITY: join(cwd, 'identity'),
  };
  return promisify(execFile)(file, args, { cwd, env });
}
const lullRun = (...args: string[]) =>
  exec(process.execPath, pathOf('../../../web/terminal/lull.mjs'), 'run', 'tool {}', ...args);

test('time budgets are real, and time-based seeds differ between items and repeat only with --seed', async () => {
  await buildTool(cwd, 'clang', 'probe.c');
  const draw = async (...options: string[]) => {
    const { stdout, stderr } = await lullRun(
      ...options,
      ':::',
      'budget',
      'seconds',
      'seconds',
      'nanoseconds',
      'nanoseconds',
    );
    const [rounds, ...numbers] = stdout.trim().split('\n');
    expect(Number(rounds)).toBeGreaterThan(5_000);
    expect(stderr).toContain('the date is not the real one');
    return numbers;
  };
  const seeded = await draw('--seed', '42');
  expect(await draw('--seed', '42')).toEqual(seeded);
  expect(new Set([...seeded, ...(await draw()), ...(await draw())]).size).toBe(12);
});
