// The Python client as pip installs it, in fresh virtual environments, with scripts that were
// written for other libraries.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { openCluster } from '../../harness/cluster.ts';
import { installFromSite, python, root, succeed } from '../../harness/python-install.ts';
import { lull, test } from '../../harness/shell.ts';
import { sized } from '../../harness/soak-size.ts';

let site: Awaited<ReturnType<typeof openCluster>>;
test.beforeAll(async () => void (site = await openCluster()));
test.afterAll(() => site.close());

test(
  'scripts for a process pool, joblib and Dask print the same with one line changed',
  { tag: '@soak' },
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
  await Promise.all([cluster.donor(), installFromSite(shell, site.cluster.server.url)]);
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
