// C and C++ programs, built with the recipes in the manual, behave under `lull run` like their
// native builds. Needs clang and wasi-libc.
import { execFile } from 'node:child_process';
import { copyFile, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@playwright/test';
import { openCluster } from '../../harness/cluster.ts';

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

async function build(compiler: string, source: string): Promise<void> {
  const name = `tool${extname(source)}`;
  await copyFile(pathOf(`../../fixtures/programs/${source}`), join(cwd, name));
  const manual = await readFile(pathOf('../../../docs/guides/programs.md'), 'utf8');
  await exec(
    'sh',
    '-c',
    manual.split('`').find((code) => code.startsWith(`${compiler} --target`))!,
  );
  await exec(compiler, '-o', 'native', name);
}

for (const [compiler, source, args] of [
  ['clang', 'probe.c', ['reopen', 'seek', 'files']],
  ['clang++', 'streams.cpp', ['1', '2']],
] as const)
  test(`${source} prints what its native build prints into a pipe`, async () => {
    await build(compiler, source);
    const native = await exec('sh', '-c', 'for arg; do ./native "$arg"; done | cat', 'sh', ...args);
    expect((await lullRun(':::', ...args)).stdout).toBe(native.stdout);
  });

test('time budgets are real, and time-based seeds differ between items and repeat only with --seed', async () => {
  await build('clang', 'probe.c');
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
