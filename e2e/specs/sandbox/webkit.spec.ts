// A donor in WebKit, which has no WebRTC here and can stop WebAssembly only at its polls.
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { inviteFragment } from '../../../web/lib/identity/invite-link.ts';
import { runInNodeWasi } from '../../../worker/machine/testing/node-run.ts';
import { expect, test } from '@playwright/test';
import { useFormAndResults } from '../../harness/form-and-results.ts';
import { siteWithWheels } from '../../harness/python-wheels.ts';
import { startServer, type Server } from '../../harness/server.ts';
import { sized } from '../../harness/soak-size.ts';
import { openInWebKit, type WebKitTab } from '../../harness/webkit.ts';

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

const numpy = `
import numpy as np
def compute(seed):
    a = np.random.default_rng(seed).random((30, 30))
    return [float(np.linalg.eigvalsh(a @ a.T)[-1])]`;
/** The callback of ctypes is a module that Python generates. */
const libraries = `
import ctypes, numpy as np, pandas as pd, scipy.fft, scipy.optimize
from sklearn.linear_model import LogisticRegression
def compute(seed):
    a = np.random.default_rng(seed).random((200, 4))
    return [
        float(pd.DataFrame(a).groupby(a[:, 0] > 0.5).mean().sum().sum()),
        float(abs(scipy.fft.fft2(a)).sum()),
        float(scipy.optimize.brentq(lambda x: x**3 - seed - 2, 0, 9)),
        float(LogisticRegression().fit(a, a[:, 1] > 0.5).coef_[0, 1]),
        ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_int)(lambda n: n + 1)(seed),
    ]`;
const pool = `${sized({ ci: numpy, soak: libraries })}
import lull
with lull.Pool() as pool:
    print(np.allclose(pool.map(compute, range(4)), [compute(seed) for seed in range(4)], rtol=1e-9))
`;

let server: Server;
let link: string;
let tab: WebKitTab;

test.beforeAll(async () => {
  server = await startServer(await siteWithWheels());
  link = `${server.url}/${inviteFragment({ key: 'ab'.repeat(32), name: 'Lab' })}`;
  tab = await openInWebKit(link);
});
test.afterAll(async () => {
  await tab?.close();
  await server?.stop();
});

const submitEndlessLoop = () =>
  tab.evaluate(async () => {
    const code = 'def run(item, task):\n    while True: pass';
    const inputs = { items: [0] };
    return (await globalThis.lull.submit({ name: 'Endless', runtime: 'python', code, inputs })).id;
  });

test(
  'an invited donor in WebKit computes a NumPy pool and a program, stops an endless loop, and uses the form',
  { tag: '@soak' },
  async () => {
    await expect.poll(tab.text).toContain('JavaScript, Python and compiled programs');
    await tab.click('Accept and donate');
    await expect(async () => expect(await tab.text()).toContain('Stop donating')).toPass();
    await tab.evaluate(async () => {
      await globalThis.lull.donate(true, {
        cores: 1,
        idleAfterSeconds: 0,
        whenBusy: 'ignore',
        memoryMiB: 4_096,
      });
    });

    const env = {
      ...process.env,
      LULL_URL: link,
      XDG_CONFIG_HOME: test.info().outputPath(),
      PYTHONPATH: pathOf('../../../web/python'),
    };
    const script = test.info().outputPath('pool.py');
    await writeFile(script, pool);
    expect((await promisify(execFile)('python3', [script], { env })).stdout).toBe('True\n');

    const fasta = await readFile(pathOf('../../../public/samples/primates.fasta'), 'utf8');
    const [there] = await tab.evaluate(async (text) => {
      const programs = { nj: await (await fetch('/samples/nj.wasm')).blob() };
      const inputs = [new File([text], 'in.fa')];
      return globalThis.lull.run('nj {}', { programs, inputs }).values();
    }, fasta);
    const nj = await WebAssembly.compile(
      await readFile(pathOf('../../../dist/site/samples/nj.wasm')),
    );
    const { stdout } = await runInNodeWasi(nj, ['nj', 'in.fa'], { files: { 'in.fa': fasta } });
    expect(there).toMatchObject({ stdout, exitCode: 0 });

    await submitEndlessLoop();
    // Python starts in less processor time than this.
    const thread = await tab.threads.busy(3_000);
    await tab.click('Stop donating');
    expect(await tab.threads.msUntilEnded(thread)).toBeLessThan(Infinity);

    // With WebAssembly turned off, JavaScript runs without it, and the submitter learns why Python waits.
    await tab.click('Start donating');
    await tab.click('Run Python and compiled programs');
    const id = await submitEndlessLoop();
    await expect
      .poll(() =>
        tab.evaluate(async (job) => (await globalThis.lull.job(job)!.status()).message, id),
      )
      .toContain('Safari runs only JavaScript');
    const { contributed } = await tab.evaluate(() => globalThis.lull.metrics());
    expect(contributed.items, 'the work done before the change').toBeGreaterThanOrEqual(5);
    const found = await tab.evaluate(() =>
      globalThis.lull.map("export default () => 'Web' + 'Assembly' in globalThis", [0]).values(),
    );
    expect(found).toEqual([false]);

    await useFormAndResults(tab);
  },
);
