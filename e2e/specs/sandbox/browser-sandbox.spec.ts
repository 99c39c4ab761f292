// `lull donors` as an ordinary user and as root. Needs Linux with user namespaces, and root to be
// both.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chown, cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { busyCode, collectJobResults, expect, submitRange, test } from '../../harness/cluster.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const nobody = 65_534;
/** Holds a copy of the command line, because the checkout may be unreadable to other users. */
let home: string;

test.beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'lull-sandbox-'));
  const { packages } = JSON.parse(await readFile(join(root, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: true }>;
  };
  const installed = Object.keys(packages).filter(
    (path) => path !== '' && packages[path]!.dev !== true && existsSync(join(root, path)),
  );
  for (const path of ['package.json', 'dist/terminal', ...installed])
    await cp(join(root, path), join(home, path), { recursive: true });
  await chown(home, nobody, nobody);
});
test.afterAll(() => rm(home, { recursive: true, force: true, maxRetries: 5 }));

/**
 * For each renderer of the donor's browser, whether it is confined to a PID namespace other than
 * ours.
 */
function renderersConfined(): boolean[] {
  const ours = execFileSync('ps', ['-o', 'pidns=', '-p', String(process.pid)], {
    encoding: 'utf8',
  });
  return execFileSync('ps', ['-eww', '-o', 'pidns=,args='], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => /^\s*\d+ .*--type=renderer/.test(line) && line.includes(home))
    .map((line) => Number.parseInt(line, 10) !== Number(ours));
}

for (const { title, uid, confined } of [
  {
    title: 'an ordinary user’s donors compute inside Chromium’s sandbox',
    uid: nobody,
    confined: true,
  },
  { title: 'root’s donors compute without the sandbox, if told to', uid: 0, confined: false },
])
  test(title, async ({ cluster }) => {
    const env = {
      PATH: process.env['PATH'],
      CHROMIUM: process.env['CHROMIUM'],
      HOME: home,
      TMPDIR: home,
      LULL_URL: cluster.server.url,
      ...(!confined && { LULL_NO_SANDBOX: '1' }),
    };
    const donors = spawn(process.execPath, ['dist/terminal/main.js', 'donors', '1'], {
      cwd: home,
      env,
      uid,
      gid: uid,
    });
    const closed = once(donors, 'close');
    let output = '';
    for (const stream of [donors.stdout, donors.stderr])
      stream.on('data', (chunk) => (output += String(chunk)));
    try {
      const { page } = await cluster.join();
      await expect.poll(() => output, { timeout: 60_000 }).toContain('All are donating');
      const { results } = await collectJobResults(
        page,
        await submitRange(page, 'Doubles', busyCode(1), 2),
      );
      expect(results).toMatchObject([{ value: 0 }, { value: 2 }]);
      expect(new Set(renderersConfined())).toEqual(new Set([confined]));
    } finally {
      donors.kill();
      await closed;
    }
  });
