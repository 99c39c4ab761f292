// `lull check-packages` with Pyodide's real wheels, on a site whose only donor is one browser.
// In CI, the tests of web/python run the same packages in Node, and a sample runs NumPy in Chromium.
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { fakeWheel } from '../../../web/client/sdk/testing/fake-wheel.ts';
import { openCluster, type Cluster } from '../../harness/cluster.ts';
import { startFirefox } from '../../harness/firefox.ts';
import { wheelsFolder } from '../../harness/python-wheels.ts';
import { lull, test as withShell, type Shell } from '../../harness/shell.ts';

const packages = ['numpy', 'pandas', 'scipy', 'scikit-learn', 'matplotlib'];

const test = withShell.extend<{ cluster: Cluster }>({
  cluster: async ({ shell }, use) => {
    const PYTHON_PACKAGES = join(shell.folder, 'wheels');
    await cp(await wheelsFolder(), PYTHON_PACKAGES, { recursive: true });
    // PyPI has no copy of Pyodide's tzdata, of which the check of pandas needs one file.
    const tzdata = fakeWheel('tzdata-2025.3-py2.py3-none-any.whl', {
      'tzdata/zoneinfo/Europe/Zurich': await readFile('/usr/share/zoneinfo/Europe/Zurich'),
    });
    await writeFile(join(PYTHON_PACKAGES, tzdata.name), new Uint8Array(await tzdata.arrayBuffer()));
    const { cluster, close } = await openCluster({ PYTHON_PACKAGES });
    await use(cluster);
    await close();
  },
});
test.setTimeout(900_000);

async function expectToPass(shell: Shell, { server }: Cluster) {
  const { code, stdout } = await shell.run(
    lull('check-packages', ...packages, '--url', server.url),
  );
  expect([code, stdout.replaceAll(/ [\d.]+(: ok) .*/g, '$1')]).toEqual([
    0,
    packages.map((name) => `${name}: ok\n`).join(''),
  ]);
}

test('the packages pass in Firefox', { tag: '@soak-only' }, async ({ shell, cluster }) => {
  const firefox = await startFirefox();
  try {
    const page = await firefox.browser.newPage();
    await page.goto(cluster.server.url);
    await page.waitForFunction(() => globalThis.lull !== undefined, { timeout: 60_000 });
    await page.evaluate(async () => {
      await globalThis.lull.ready;
      await globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
    });
    await expectToPass(shell, cluster);
  } finally {
    await firefox.close();
  }
});

test('the packages pass in Chromium', { tag: '@soak-only' }, async ({ shell, cluster }) => {
  await cluster.donor();
  await expectToPass(shell, cluster);
});
