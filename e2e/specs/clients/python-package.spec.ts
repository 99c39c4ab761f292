// The Python client as pip installs it, in fresh virtual environments, with scripts that were
// written for other libraries.
import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect } from '@playwright/test';
import manifest from '../../../package.json' with { type: 'json' };
import { browserPaths } from '../../../web/client/node/chromium/browser-paths.mjs';
import { buildVersion } from '../../../web/dev/build/build-version.ts';
import { openCluster } from '../../harness/cluster.ts';
import { lull, test, type Shell } from '../../harness/shell.ts';
import { sized } from '../../harness/soak-size.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const wheel = `lull-${manifest.version}-py3-none-any.whl`;
const python = 'venv/bin/python';
const pipInstall = ['python3', '-m', 'pip', '--python', python, 'install', '--no-index'];

let site: Awaited<ReturnType<typeof openCluster>>;
test.beforeAll(async () => void (site = await openCluster()));
test.afterAll(() => site.close());

/** Resolves with the standard output. */
async function succeed(
  shell: Shell,
  command: readonly string[],
  env?: NodeJS.ProcessEnv,
): Promise<string> {
  const { code, stdout, stderr } = await shell.run(command, env);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function installFromSite(shell: Shell, ...venvOptions: string[]): Promise<void> {
  await succeed(shell, ['python3', '-m', 'venv', '--without-pip', ...venvOptions, 'venv']);
  await succeed(shell, [...pipInstall, `${site.cluster.server.url}/${wheel}`]);
  // As `npm install` leaves it.
  await mkdir(join(shell.folder, 'node_modules'));
  await symlink(root, join(shell.folder, 'node_modules/lull'));
}

test(
  'scripts for a process pool, joblib and Dask print the same with one line changed',
  { tag: '@soak' },
  async ({ shell }) => {
    await site.cluster.donor();
    // joblib and Dask are the system's.
    await installFromSite(shell, '--system-site-packages');
    const scripts = [
      [
        'process_pool.py',
        'from concurrent.futures import ProcessPoolExecutor as Executor',
        'from lull import Executor',
      ],
      [
        'joblib_loops.py',
        'with parallel_config(backend="loky")',
        'import lull\nwith parallel_config(backend="lull")',
      ],
      [
        'dask_graphs.py',
        'dask.config.set(scheduler="threads")',
        'import lull; dask.config.set(scheduler="lull")',
      ],
    ] as const;
    // test_drop_in.py compares them all, without a browser.
    for (const [name, before, after] of sized({ ci: scripts.slice(1, 2), soak: [...scripts] })) {
      const source = await readFile(join(root, 'web/python/tests/scripts', name), 'utf8');
      expect(source).toContain(before);
      await shell.write({ [name]: source });
      const expected = await succeed(shell, [python, name]);
      await shell.write({ [name]: source.replace(before, after) });
      expect(
        await succeed(shell, [python, name], { LULL_URL: site.cluster.server.url }),
        name,
      ).toBe(expected);
    }
    // A result does not wait for that of an earlier call.
    await shell.write({
      'order.py': `import lull, time
def work(forever):
    while forever: pass
    return "done"
with lull.Executor(limits={"itemMs": 3_600_000}) as pool:
    pool.submit(work, False).result()
    endless = pool.submit(work, True)
    while not endless.running(): time.sleep(0.01)
    print(pool.submit(work, False).result(), endless.cancel())`,
    });
    await site.cluster.donor();
    expect(await succeed(shell, [python, 'order.py'], { LULL_URL: site.cluster.server.url })).toBe(
      'done True\n',
    );
  },
);

test('the jobs of a script that is killed end with it', async ({ shell }) => {
  const { cluster } = site;
  await Promise.all([cluster.donor(), installFromSite(shell)]);
  await shell.write({
    'killed.py': `import lull, os, signal, time
def work(forever):
    while forever: pass
idle, busy = lull.Executor(name="idle"), lull.Executor(name="busy", limits={"itemMs": 3_600_000})
idle.submit(work, False).result()
busy.submit(work, False).result()
endless = busy.submit(work, True)
while not endless.running(): time.sleep(0.01)
os.kill(os.getpid(), signal.SIGKILL)`,
  });
  const env = { LULL_URL: cluster.server.url };
  await shell.run([python, 'killed.py'], env);
  const jobs = expect.poll(() => succeed(shell, lull('jobs'), env), { timeout: 60_000 });
  await jobs.toMatch(/cancelled.*busy|busy.*cancelled/);
  await jobs.toMatch(/done.*idle|idle.*done/);
});

test('without a site or a browser, it says that Chromium is needed', async ({ shell }) => {
  await installFromSite(shell);
  await symlink(process.execPath, join(shell.folder, 'venv/bin/node'));
  // In namespaces of its own, with the browsers hidden, and without apt-get on the PATH.
  const browsers = browserPaths(process.platform, process.env).filter(
    (path) => path !== undefined && existsSync(path),
  );
  const hide = browsers.map((path) => `mount --bind /dev/null '${path}'`);
  const submit = `PATH="$PWD/venv/bin" CHROMIUM= python -c 'import lull; lull.Executor().submit(abs, 1)'`;
  const { stderr } = await shell.run([
    'unshare',
    '--net',
    '--mount',
    'sh',
    '-ec',
    ['ip link set lo up', ...hide, submit].join('\n'),
  ]);
  expect(stderr).toMatch(
    /LullError: Could not start a gateway: .*Chromium was not found: install it/,
  );
});

// pip clones the last commit. Its build backend is the system's, because CI has no package index.
test('the repository gives the same package as the site', async ({ shell }) => {
  await installFromSite(shell);
  const commit = (await succeed(shell, ['git', '-C', root, 'rev-parse', 'HEAD'])).trim();
  const url = `git+${pathToFileURL(root).href}@${commit}#subdirectory=web/python`;
  await succeed(shell, [
    'python3',
    '-m',
    'pip',
    'wheel',
    '--no-index',
    '--no-build-isolation',
    url,
  ]);
  const describe = `import importlib.metadata as m, lull
print(lull.Executor, [m.metadata("lull")[key] for key in ("Version", "Summary", "Requires-Python")])
print(sorted(str(f) for f in m.files("lull") if f.parts[0] == "lull"))`;
  const fromSite = await succeed(shell, [python, '-c', describe]);
  await succeed(shell, [...pipInstall, wheel]);
  const fromRepository = await succeed(shell, [python, '-c', describe]);
  expect(fromRepository.replace(manifest.version, buildVersion())).toBe(fromSite);
  // The site's build replaces another of the same release.
  await succeed(shell, [...pipInstall, `${site.cluster.server.url}/${wheel}`]);
  expect(await succeed(shell, [python, '-c', describe])).toBe(fromSite);
});
