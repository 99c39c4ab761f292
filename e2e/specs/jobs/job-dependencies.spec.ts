// Job dependencies through `lull map` in a real sandbox: Python packages from a mirror and the
// user's environment, and npm packages with WebAssembly.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import type { LockFile } from '../../../web/data/values/python/pyodide-lock-file.ts';
import { compiledWheel } from '../../../web/client/sdk/testing/fake-wheel.ts';
import { lull, test } from '../../harness/shell.ts';

test("a Python job gets its own modules, the user's packages, and a wheel that the site downloads once", async ({
  shell,
}) => {
  test.setTimeout(360_000);
  const wheel = compiledWheel();
  const bytes = Buffer.from(await wheel.arrayBuffer());
  const { info } = JSON.parse(
    await readFile(
      new URL('../../../dist/site/engines/packages/pyodide-lock.json', import.meta.url),
      'utf8',
    ),
  ) as LockFile;
  const fast = {
    name: 'Fast',
    file_name: wheel.name,
    sha256: createHash('sha256').update(bytes).digest('hex'),
    imports: ['fast'],
    depends: [],
  };
  for (const folder of ['wheels', 'model', 'site-packages/units-1.0.dist-info'])
    await mkdir(join(shell.folder, folder), { recursive: true });
  await shell.write({
    'wheels/pyodide-lock.json': JSON.stringify({ info, packages: { fast } }),
    'wheels/unused-1.0-py3-none-any.whl': '',
    'site-packages/units.py': 'def double(x): return 2 * x',
    'site-packages/units-1.0.dist-info/METADATA': 'Name: units\nVersion: 1.0\n',
    'model/circle.py':
      'import fast\nfrom units import double\ndef length(r): return round(double(r) * fast.pi(1000), 1)',
    'job.py': 'from model import circle\ndef run(r): return circle.length(r)',
  });
  const mirror = createServer((_, response) => response.end(bytes)).listen(0, '127.0.0.1');
  await once(mirror, 'listening');
  const PYTHON_MIRROR = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
  const env = { PYTHON_MIRROR, PYTHON_PACKAGES: 'wheels', PYTHONPATH: 'site-packages' };
  const map = (more = {}) =>
    shell.run(lull('map', 'job.py', '--range', '1..3'), { ...env, ...more });
  const done = {
    code: 0,
    stdout: '6.3\n12.6\n',
    stderr: expect.stringContaining('sending units 1.0 from your Python environment'),
  };
  expect(await map().finally(() => mirror.close().closeAllConnections())).toEqual(done);
  expect(await map()).toEqual(done);
  const offline = await map({ CACHE_DIRECTORY: 'empty' });
  expect(offline.stderr).toContain(
    'model/circle.py imports fast, and this site could not download it: the connection to the mirror failed',
  );
});

test(
  "--cross-check finds an overflow that the user's own Python does not have",
  { tag: '@soak-only' },
  async ({ shell }) => {
    await shell.write({
      'job.py':
        'import ctypes\ndef run(row, task): return ctypes.c_long(sum(range(row["n"]))).value, row["x"] * task.args',
      'rows.csv': 'n,x\n10,2.0\n1000,0.5\n100000,1.5\n',
    });
    const { code, stdout, stderr } = await shell.run(
      lull('map', 'job.py', '--table', 'rows.csv', '--args', '2', '--cross-check', '3'),
    );
    expect([code, stdout]).toEqual([1, expect.stringContaining('704982704')]);
    expect(stderr.match(/Item.*/g)).toEqual([
      'Item 2: result[0] is 704982704 on donors, but 4999950000 here.',
    ]);
  },
);

test('--outputs saves what a Python job writes there, and nothing else', async ({ shell }) => {
  await shell.write({
    'job.py': `TEXT = open("data/text").read()
def run(name):
    with open(name, "a") as file:
        return file.write(TEXT)`,
    'data/text': 'tide\n',
    'out/all': 'old\n',
    names: 'out/all\nout/.profile\nstray\nout/all\n',
  });
  const { code, stdout, stderr } = await shell.run(
    lull('map', 'job.py', '--lines', 'names', '--shared', 'data', '--outputs', 'out'),
  );
  expect([code, stdout]).toEqual([1, expect.stringMatching(/^5\n5\n\{"error":.*\}\n5\n$/)]);
  expect(stderr).toMatch(/'\.profile' could be run or loaded here.*lull-quarantine/);
  expect(stderr).toMatch(/Item 2.*writes stray.*--outputs/);
  expect((await shell.run(['sh', '-c', 'ls -A out; cat out/all'])).stdout).toBe(
    'all\nlull-quarantine\nold\ntide\ntide\n',
  );
});

test('sql.js works as its README shows, and an uncaught error fails only its item', async ({
  shell,
}) => {
  await shell.write({
    'job.mjs': `import initSqlJs from 'sql.js';
      const SQL = await initSqlJs();
      const times7 = (n) => new SQL.Database().exec('select ? * 7', [n])[0].values[0][0];
      const fail = (where) => { throw new Error('in ' + where); };
      export default (n) => {
        if (n === 1) return new Promise(() => setInterval(fail, 1, 'a timer'));
        if (n === 3) ['a promise'].forEach(async (where) => fail(where));
        if (n === 4) process.nextTick(fail, 'a tick');
        if (n === 5) process.once('unhandledRejection', () => {}), Promise.reject();
        return times7(n);
      };`,
  });
  // The folder is inside the repository, whose node_modules has the package.
  const { stdout, stderr } = await shell.run(lull('map', 'job.mjs', '--range', '0..7'));
  expect(stdout.match(/^\d+$/gm)).toEqual(['0', '14', '35', '42']);
  for (const failure of [/Item 1\b.*in a timer/, /Item 3\b.*in a promise/, /Item 4\b.*in a tick/])
    expect(stderr).toMatch(failure);
});
