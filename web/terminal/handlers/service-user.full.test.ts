// Root maintains the folder of a service user, as the manual describes. Needs root.
import { chown, mkdir, readdir, readFile, rm, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { builtProgram, program, root } from '../testing/built-program.ts';

const lab = builtProgram();
const { lull, run, startSite } = lab;
const service = 61_234;

/** The folder is laid out as systemd does it for a dynamic user. */
beforeEach(async () => {
  await mkdir(join(lab.home, 'hidden'));
  await chown(join(lab.home, 'hidden'), service, service);
  await symlink('hidden', join(lab.home, 'site'));
});

const operator = (OPERATOR_DIRECTORY: string, ...args: string[]) =>
  run(process.execPath, [join(root, 'dist/server/main.js'), 'operator', ...args], {
    env: { OPERATOR_DIRECTORY },
  }).ended;

/** Starts and stops the site. Returns the link's key. */
async function runSite(env = {}): Promise<string> {
  const flags = ['--port', '0', '--invite', '--directory', 'site'];
  const site = run(process.execPath, [program, 'start', ...flags], { env });
  await site.says(/ keeps /);
  await site.stop();
  return site.says(/#join=\w{64}/);
}

async function filesOfOthers(): Promise<string[]> {
  const folder = join(lab.home, 'site');
  const files = ['.', ...(await readdir(folder, { recursive: true }))];
  const stats = await Promise.all(files.map((file) => stat(join(folder, file))));
  return files.filter((_, at) => stats[at]!.uid !== service || stats[at]!.gid !== service);
}

async function restore(backup: string): Promise<void> {
  const manual = await readFile(join(root, 'docs/operating/deploying.md'), 'utf8');
  const recipe = /```sh\n(folder=[^`]+)```/.exec(manual)![1]!;
  const script = recipe.replace('/var/lib/lull', 'site').replace('/backups/monday', backup);
  expect(await run('sh', ['-ec', script]).ended).toBe('exit 0: ');
}

test('no command leaves a file that the service cannot use', async () => {
  await runSite();
  expect(await operator('site', 'key')).toMatch(/^exit 0/);
  expect(await operator('site', 'deny', 'job', 'ab'.repeat(32), 'Spam')).toMatch(/^exit 0/);
  expect(await filesOfOthers()).toEqual([]);

  // A restored folder has no lock files yet.
  await lull('backup', 'monday', '--directory', 'site').ended;
  await restore('monday');
  expect(await lull('backup', 'tuesday', '--directory', 'site').ended).toMatch(/^exit 0/);
  expect(await lull('new-link', '--directory', 'site').ended).toMatch(/^exit 0/);
  expect(await filesOfOthers()).toEqual([]);
});

test('a backup restores an OPERATOR_DIRECTORY that only the service was told of', async () => {
  const [key] = /\w{64}/.exec(await operator('etc', 'key'))!;
  await operator('etc', 'deny', 'job', 'ab'.repeat(32), 'Spam');
  const list = await readFile(join(lab.home, 'etc', 'deny-list.json'), 'utf8');
  const link = await runSite({ OPERATOR_DIRECTORY: 'etc' });
  expect(await lull('backup', 'monday', '--directory', 'site').ended).toContain(
    'with operator/operator.key, private/network.key, site.key.',
  );
  await rm(join(lab.home, 'etc'), { recursive: true });
  expect(await lull('backup', 'tuesday', '--directory', 'site').ended).toMatch(
    /^exit 1.*operator\.pub is no longer in/,
  );

  await restore('monday');
  const site = await startSite('--invite', '--directory', 'site');
  expect(await site.says(/#join=\w{64}/)).toBe(link);
  expect(await (await fetch(`${site.url}/config.json`)).json()).toMatchObject({ operator: key });
  expect(await (await fetch(`${site.url}/deny-list.json`)).text()).toBe(list);
});
