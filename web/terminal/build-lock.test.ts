import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { withBuildLock } from './build-lock.mjs';

async function lockPath(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-lock-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, 'build.lock');
}

async function expectBuildWithoutWaiting(path: string): Promise<void> {
  const build = vi.fn<() => Promise<void>>();
  await withBuildLock(path, build, () => expect.unreachable('The build had to wait.'));
  expect(build).toHaveBeenCalledOnce();
}

test('a build that was interrupted does not delay the next one', async () => {
  const path = await lockPath();
  const module = JSON.stringify(new URL('build-lock.mjs', import.meta.url));
  const script = `const { withBuildLock } = await import(${module});
    await withBuildLock(process.argv[1], () => process.kill(process.pid, 'SIGKILL'));`;
  spawnSync(process.execPath, ['--input-type=module', '--eval', script, path]);
  expect(existsSync(path)).toBe(true);
  await expectBuildWithoutWaiting(path);
});

test('an old lock is ignored although another process now has its id', async () => {
  const path = await lockPath();
  await writeFile(path, String(process.pid));
  await utimes(path, 0, 0);
  await expectBuildWithoutWaiting(path);
  expect(existsSync(path)).toBe(false);
});

test('a second build says that it waits, and starts when the first has failed', async () => {
  const path = await lockPath();
  const events: string[] = [];
  let second: Promise<void> | undefined;
  const first = async () => {
    await new Promise<void>((onWait) => {
      second = withBuildLock(path, async () => void events.push('second builds'), onWait);
    });
    events.push('first fails');
    throw new Error('The site could not be built.');
  };
  await expect(withBuildLock(path, first, () => undefined)).rejects.toThrow('could not be built');
  await second;
  expect(events).toEqual(['first fails', 'second builds']);
});
