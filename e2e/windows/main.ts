// Hosts a site on Windows under Wine, and submits to it from there. The donor is a real one on Linux.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parseSiteUrl, siteFetch } from '../../web/client/node/site.ts';
import { openNetworkKey } from '../../web/client/node/store/network-key.ts';
import { privateFolder } from '../../web/client/node/store/store-folder.ts';
import { cachedBuild, testCache } from '../harness/build-cache.ts';
import { guide } from '../harness/python-guide.ts';
import { root, wheel } from '../harness/python-install.ts';
import { wheelsFolder } from '../harness/python-wheels.ts';
import { lull, Shell } from '../harness/user-shell.ts';
import { checkFreshInstall } from './fresh-install.ts';
import { onDriveZ, preallocateStore, Wine } from './wine.ts';

const limits = { timeout: 1_200_000 };
const logs = join(root, 'test-results/windows');
const forWindows = ['--os=win32', '--cpu=x64', '--ignore-scripts', '--no-audit', '--silent'];

await rm(logs, { recursive: true, force: true });
await mkdir(logs, { recursive: true });
const folder = await mkdtemp(join(tmpdir(), 'lull-wine-'));
const wine = await Wine.create(folder, logs);
const linux = new Shell(folder);
const [clone, work] = [join(wine.driveC, 'lull'), join(wine.driveC, 'my work')];
const packages = join(work, 'site-packages');
let [invite, origin] = ['', ''];

const inWork = (command: readonly string[], subfolder = '') =>
  wine
    .start(join(work, subfolder), command, {
      LULL_URL: invite,
      PYTHONPATH: 'C:\\my work\\site-packages',
    })
    .succeeds();
const terminal = (...args: string[]) =>
  inWork(['node', 'node_modules/lull/web/terminal/lull.mjs', ...args]);

async function cloneForWindows(): Promise<void> {
  await mkdir(clone);
  const copy = 'git ls-files -zco --exclude-standard | tar c --null -T - | tar xC "$0"';
  execFileSync('sh', ['-c', copy, clone], { cwd: root });
  const lockFile = await readFile(join(root, 'package-lock.json'));
  const installed = await cachedBuild('windows-packages', [lockFile], async (cwd) => {
    for (const name of ['package.json', 'package-lock.json'])
      await cp(join(root, name), join(cwd, name));
    execFileSync('npm', ['ci', ...forWindows], { cwd });
  });
  execFileSync('cp', ['-r', join(installed, 'node_modules'), clone]);
}

async function startSite(): Promise<void> {
  const store = join(wine.driveC, 'store');
  await openNetworkKey(store);
  await preallocateStore(privateFolder(store));
  const site = wine.start(
    clone,
    ['cmd', '/c', 'npm', 'start', '--', '--port', '0', '--invite', '--directory', 'C:\\store'],
    { PYTHON_PACKAGES: onDriveZ(await wheelsFolder()) },
  );
  invite = await site.prints(/http\S+#join=\w+/);
  ({ origin } = new URL(invite));
}

/** From the site. The installers run on Linux, which has the registries' settings. */
async function installClients(): Promise<void> {
  await mkdir(work);
  await writeFile(join(work, 'package.json'), '{}');
  await writeFile(join(work, 'lull.tgz'), (await fetch(`${origin}/lull.tgz`)).body!);
  execFileSync('npm', ['install', ...forWindows, './lull.tgz'], { cwd: work });
  const pip = ['-m', 'pip', 'install', '--quiet', '--target', packages, '--only-binary=:all:'];
  const platform = ['--platform=win_amd64', '--python-version=3.12'];
  execFileSync('python3', [...pip, ...platform, 'numpy', `${origin}/${wheel}`]);
}

before(async () => {
  await cloneForWindows();
  await startSite();
  await installClients();
  linux.start(lull('donors', '--url', invite, '--cores', '1'), { LULL_NO_SANDBOX: '1' });
}, limits);

after(async () => {
  wine.shutDown();
  await linux.close();
  await rm(folder, { recursive: true });
});

void test('the site has the same assets as one built on Linux', async () => {
  const assetsIn = async (top: string) =>
    (await readdir(join(top, 'dist/site/assets')))
      .filter((name) => !name.endsWith('.br'))
      .map((name) => name.replace(/-[\w-]{8}\./, '.'))
      .toSorted();
  assert.deepEqual(await assetsIn(clone), await assetsIn(root));
});

void test('uv installs the client from the addresses in the manuals', limits, async () => {
  for (const name of [wheel, 'lull-0.2.0-py3-none-any.whl']) {
    const options = ['--python', 'python3', '--no-index', '--target', name, `${origin}/${name}`];
    const uv = await linux.run([join(testCache, 'uv/bin/uv'), 'pip', 'install', ...options]);
    assert.equal(uv.code, 0, uv.stderr);
  }
});

void test('the terminal maps JavaScript, and Python with its files', limits, async () => {
  await writeFile(join(work, 'square.mjs'), 'export default (n) => n ** 2;');
  assert.equal((await terminal('map', 'square.mjs', '--range', '1..4')).stdout, '1\n4\n9\n');

  await mkdir(join(work, 'texts'));
  await writeFile(join(work, 'texts/1.txt'), Buffer.from('é\r\n', 'latin1'));
  await writeFile(
    join(work, 'job.py'),
    `import os
def run(n):
    path = os.path.join("texts", f"{n}.txt")
    with open(f"copies\\\\{n}.txt", "w") as copy:
        return f"{path} {copy.write(open(path).read().upper())}"
`,
  );
  await mkdir(join(work, 'copies'));
  const flags = ['--range', '1..2', '--shared', 'texts', '--outputs', 'copies'];
  assert.equal(JSON.parse((await terminal('map', 'job.py', ...flags)).stdout), 'texts\\1.txt 2');
  assert.equal(await readFile(join(work, 'copies/1.txt'), 'latin1'), 'É\r\n');
});

void test("the guide's script finds the periods and saves the spectra", limits, async () => {
  await new Shell(join(work, 'guide')).write(guide.files);
  const { stdout, stderr } = await inWork(['python', 'spectra.py'], 'guide');
  assert.equal(stdout, guide.output);
  assert.doesNotMatch(stderr, /warning|traceback/i);
  assert.deepEqual(await readdir(join(work, 'guide/results')), guide.results);
});

void test("without Node, the manual's command is enough for that script", limits, () =>
  checkFreshInstall(wine, invite),
);

void test('paths and text files on donors are those of a plain loop', limits, async () => {
  await cp(join(root, 'web/python/tests/windows_cases.py'), join(work, 'rules/windows_cases.py'));
  await cp(join(import.meta.dirname, 'compare_with_loop.py'), join(work, 'rules/main.py'));
  const { stdout } = await inWork(['python', 'main.py', onDriveZ(join(root, 'LICENSE'))], 'rules');
  assert.match(stdout, /all agree/);
});

void test('an unchanged program computes in local processes and on the donor', limits, async () => {
  await cp(join(root, 'web/python/tests/scripts/both_sides.py'), join(work, 'both/main.py'));
  const command = ['python', '-m', 'lull', '--outputs', 'out', 'main.py', '9'];
  const { stdout, stderr } = await inWork(command, 'both');
  const printed = stdout.trim().split(/\s+/);
  assert.deepEqual([printed.length, new Set(printed).size], [400, 400]);
  assert.match(stderr, /donors took \d+ of 400 calls/);
});

void test('local processes give the answers of a loop, and may die', limits, async () => {
  await cp(join(import.meta.dirname, 'local_processes.py'), join(work, 'local/main.py'));
  assert.match((await inWork(['python', 'main.py'], 'local')).stdout, /all agree/);
});

void test('the store has kept running', async () => {
  const health = (await (await siteFetch(parseSiteUrl(invite))('/health')).json()) as {
    stores: unknown;
  };
  assert.deepEqual(health.stores, { private: 'ok' });
});
