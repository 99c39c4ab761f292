// The Python client as pip and uv install it, in fresh virtual environments outside the checkout.
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test as base } from '@playwright/test';
import { testCache } from '../../harness/build-cache.ts';
import { openCluster } from '../../harness/cluster.ts';
import { cachedDeno } from '../../harness/deno.ts';
import { guide, pipCommand } from '../../harness/python-guide.ts';
import { installFromSite, python, root, succeed } from '../../harness/python-install.ts';
import { siteWithWheels } from '../../harness/python-wheels.ts';
import { Shell } from '../../harness/user-shell.ts';

// Inside the checkout, the client would use the checkout's command line.
const test = base.extend<{ shell: Shell }>({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads the pattern to learn what a fixture needs
  shell: async ({}, use) => {
    const shell = new Shell(await mkdtemp(join(tmpdir(), 'lull python ')));
    await use(shell);
    await shell.close();
    await rm(shell.folder, { recursive: true, maxRetries: 3 });
  },
});

let site: Awaited<ReturnType<typeof openCluster>>;
test.beforeAll(async () => void (site = await openCluster(await siteWithWheels())));
test.afterAll(() => site.close());

test(
  'scripts for a process pool, joblib and Dask print the same with one line changed',
  { tag: '@soak-only' },
  async ({ shell }) => {
    await site.cluster.donor();
    // joblib and Dask are the system's.
    await installFromSite(shell, site.cluster.server.url, '--system-site-packages');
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
    for (const [name, before, after] of scripts) {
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

const uv = join(testCache, 'uv/bin/uv');

/** Leaves only the virtual environment on the PATH, and so no Node. */
function activate(shell: Shell): void {
  const VIRTUAL_ENV = join(shell.folder, 'venv');
  const LULL_URL = site.cluster.server.url;
  Object.assign(shell.env, { VIRTUAL_ENV, PATH: join(VIRTUAL_ENV, 'bin'), LULL_URL });
}

async function runGuide(shell: Shell): Promise<void> {
  await shell.write(guide.files);
  expect(await succeed(shell, ['python', 'spectra.py'])).toBe(guide.output);
  expect(await readdir(join(shell.folder, 'results'))).toEqual(guide.results);
}

/** As on a machine of another kind than the one that built the wheel. */
const removeWebRtc = (shell: Shell) =>
  succeed(shell, [
    '/bin/sh',
    '-c',
    '/bin/rm -r venv/lib/*/site-packages/lull/_command/node_modules',
  ]);

test("without Node, the manual's command is enough for the guide's script, and for a killed one's jobs to end", async ({
  shell,
}) => {
  await site.cluster.donor();
  // NumPy is the system's.
  await succeed(shell, [
    'python3',
    '-m',
    'venv',
    '--without-pip',
    '--system-site-packages',
    'venv',
  ]);
  const offline = `--no-index --find-links '${(await cachedDeno()).wheels}'`;
  activate(shell);
  await succeed(shell, [
    '/bin/sh',
    '-c',
    `'${uv}' ${pipCommand(site.cluster.server.url)} ${offline}`,
  ]);
  await runGuide(shell);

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
  await shell.run(['python', 'killed.py']);
  const jobs = expect.poll(() => succeed(shell, ['lull', 'jobs']), { timeout: 60_000 });
  await jobs.toMatch(/^(?=[^]*(?:cancelled.*busy|busy.*cancelled))[^]*(?:done.*idle|idle.*done)/);

  await removeWebRtc(shell);
  const findings = await succeed(shell, ['lull', 'doctor']);
  expect(findings).toMatch(/^runtime +ok +Deno /m);
  expect(findings).toMatch(/^webrtc +warning .* the site's relay carries/m);
  expect(findings).toMatch(/^donors +ok .* through a relay/m);
});

// These download NumPy and the latest Deno from the package index, as a user does.
for (const [age, installer, more] of [
  ['oldest', 'pip', 'deno --ignore-requires-python'],
  ['oldest', 'uv', '--python-version 3.10'],
  ['newest', 'pip', ''],
  ['newest', 'uv', ''],
] as const)
  test(
    `${installer} installs it for the ${age} Python`,
    { tag: '@soak-only' },
    async ({ shell }) => {
      await site.cluster.donor();
      const prefix = installer === 'uv' ? `'${uv}' ` : '';
      const install = (command: string) => succeed(shell, ['/bin/sh', '-c', prefix + command]);
      const options = installer === 'uv' ? ['--without-pip'] : [];
      await succeed(shell, [
        join(testCache, `${age}-python/bin/python`),
        '-m',
        'venv',
        ...options,
        'venv',
      ]);
      activate(shell);
      await install('pip install numpy');
      const began = performance.now();
      await install(`${pipCommand(site.cluster.server.url)} ${more}`);
      const seconds = () => `${((performance.now() - began) / 1000).toFixed(1)} s`;
      const installed = seconds();
      await runGuide(shell);
      console.log(
        `${installer}, ${age} Python: installed after ${installed}, results after ${seconds()}`,
      );
      expect(await succeed(shell, ['lull', 'jobs'])).toMatch(/done/);
      const findings = await succeed(shell, ['lull', 'doctor']);
      expect(findings).toMatch(/^runtime +ok +Deno .*\nwebrtc +ok/m);
      expect(findings).toMatch(/^donors +ok .* directly/m);
      await removeWebRtc(shell);
      await runGuide(shell);
    },
  );
