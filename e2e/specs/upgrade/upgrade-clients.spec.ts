// A past release's donors, command line, gateway and lull.py keep working when their site is
// upgraded.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';
import { notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import { test as base, type Release } from '../../harness/upgrade-fixture.ts';

const currentCli = fileURLToPath(new URL('../../../dist/terminal/main.js', import.meta.url));

const files = {
  'square.mjs': 'export default (n) => n * n;',
  'ratio.py': 'def run(row, task):\n    return {"ratio": row["a"] / row["b"]}\n',
  // Item 0 never finishes, and the last items fail.
  'gap.mjs':
    'export default (n) => new Promise((resolve, reject) => n > 0 && setTimeout(n < 15 ? resolve : reject, 100, n));',
  'rows.csv': 'a,b\n1,2\n3,4\n',
  'pool.py': 'import lull\nwith lull.Pool() as pool: print(pool.map(abs, [-1, -2]))',
  'client.py': `
import lull

def describe(n):
    return {"big": 2**70 + n, "bytes": bytes([65 + n]), "half": n / 4, "list": [n, None]}

print(lull.map(describe, [1, 2]) == [describe(1), describe(2)])
print(lull.run("notes < rows.csv", range(1), programs=["notes.wasm"], shared=["rows.csv"])[0]["stdout"].split())
`,
};
const clientOutput = "True\n['Welcome.', '1', '2', '3']\n";

interface Shell {
  /** Resolves with the standard output. */
  run(program: string, ...args: string[]): Promise<string>;
  /**
   * Starts a Node program, waits until it prints `ready`, and resolves with a function that stops
   * it.
   */
  start(ready: string, ...args: string[]): Promise<() => Promise<unknown>>;
}

const test = base.extend<{ shell: Shell }>({
  shell: async ({ release }, use, { outputDir: cwd }) => {
    await mkdir(cwd, { recursive: true });
    for (const [name, data] of Object.entries({ ...files, 'notes.wasm': await notesProgram() }))
      await writeFile(join(cwd, name), data);
    const env = {
      ...process.env,
      XDG_CONFIG_HOME: cwd,
      LULL_URL: release.url,
      PYTHONPATH: release.site,
    };
    const stops: (() => Promise<unknown>)[] = [];
    await use({
      run: async (program, ...args) =>
        (await promisify(execFile)(program, args, { cwd, env, timeout: 120_000 })).stdout,
      async start(ready, ...args) {
        const child = spawn(process.execPath, args, {
          cwd,
          env,
          stdio: ['ignore', 'pipe', 'inherit'],
        });
        const exited = once(child, 'exit');
        const stop = () => (child.kill(), exited);
        stops.push(stop);
        let output = '';
        child.stdout.on('data', (chunk) => (output += String(chunk)));
        await expect.poll(() => output, { timeout: 60_000 }).toContain(ready);
        return stop;
      },
    });
    await Promise.all(stops.map((stop) => stop()));
  },
});

test('a gateway and a donor run through the upgrade', async ({ release, shell }) => {
  await Promise.all([
    shell.start('All are donating', release.cli, 'donors', '1'),
    shell.start('The gateway is at', release.cli, 'gateway'),
  ]);
  // Neither has run a job yet, so both still have to load parts of their own version.
  await release.upgrade();
  expect(await shell.run('python3', 'client.py'), 'the old gateway with the old donor').toBe(
    clientOutput,
  );
});

test('the current command line works against a site that has not been upgraded', async ({
  release,
  shell,
}) => {
  await shell.start('All are donating', release.cli, 'donors', '1');
  const lull = (...args: string[]) => shell.run(process.execPath, currentCli, ...args);
  expect(await lull('map', 'square.mjs', '--range', '1..4')).toBe('1\n4\n9\n');
  expect(await lull('map', 'ratio.py', '--table', 'rows.csv')).toBe(
    'a,b,ratio,error\n1,2,0.5,\n3,4,0.75,\n',
  );
  const id = (
    await lull('run', 'notes < rows.csv', '--shared', 'rows.csv', '--range', '0..1', '--detach')
  ).trim();
  expect(await lull('results', id, '--stdout')).toBe('Welcome.\n1\n2\n3\n');
  await shell.start('The gateway is at', currentCli, 'gateway');
  expect(await shell.run('python3', 'client.py')).toBe(clientOutput);
});

test('the command line and lull.py of 0.1.0 work against the new site', async ({
  release,
  shell,
}) => {
  await release.upgrade();
  // In a private network, because `donors` joins one by clicking through the site's own pages.
  const site = ['--url', `${release.url}/#join=${'ab'.repeat(32)}&name=Lab`];
  await shell.start('All are donating', release.cli, 'donors', '1', ...site);
  const lull = (...args: string[]) => shell.run(process.execPath, release.cli, ...args, ...site);

  expect(await lull('map', 'square.mjs', '--range', '1..4')).toBe('1\n4\n9\n');
  expect(await lull('map', 'ratio.py', '--table', 'rows.csv')).toBe(
    'a,b,ratio,error\n1,2,0.5,\n3,4,0.75,\n',
  );
  expect(await lull('run', 'notes < rows.csv', '--shared', 'rows.csv', '--range', '0..1')).toBe(
    'Welcome.\n1\n2\n3\n',
  );
  const current = test.info().outputPath('current');
  await mkdir(current);
  await writeFile(join(current, 'lull.py'), await (await fetch(`${release.url}/lull.py`)).text());
  await writeFile(
    join(current, 'exact.py'),
    'import lull\nprint(lull.map(lambda x: (x, 10**18), [2.0]))',
  );
  for (const cli of [release.cli, currentCli]) {
    const stop = await shell.start('The gateway is at', cli, 'gateway', ...site);
    expect(await shell.run('python3', 'client.py'), `through the gateway of ${cli}`).toBe(
      clientOutput,
    );
    expect(await shell.run('python3', 'current/exact.py'), `the current lull.py with ${cli}`).toBe(
      '[(2.0, 1000000000000000000)]\n',
    );
    await stop();
  }

  // That release pairs results with inputs by position.
  await shell.start('All are donating', currentCli, 'donors', '1', ...site);
  const printed = await lull('map', 'gap.mjs', '--range', '0..20', '--failures-max', '0').catch(
    (error: { stdout: string }) => error.stdout,
  );
  const lines = printed.trim().split('\n');
  expect(printed).toMatch(/^null\n.*\d/s);
  expect(lines).toEqual(lines.map((line, index) => (line === 'null' ? line : String(index))));
});

test.describe(() => {
  test.use({ version: '0.2.0' });

  test('the donors, command line, gateway and lull.py of 0.2.0 work against the new site', async ({
    release,
    shell,
  }) => {
    await release.upgrade();
    await Promise.all([
      shell.start('All are donating', release.cli, 'donors', '1'),
      shell.start('The gateway is at', release.cli, 'gateway'),
    ]);
    expect(
      await shell.run(process.execPath, release.cli, 'map', 'square.mjs', '--range', '1..4'),
    ).toBe('1\n4\n9\n');
    expect(await shell.run('python3', '-B', 'client.py')).toBe(clientOutput);
  });
});

/** The release's own `pool.py` runs beside `otherPools`, on its gateway and then on today's. */
async function runClients(
  release: Release,
  shell: Shell,
  otherPools: readonly string[] = [],
): Promise<void> {
  const pools = ['pool.py', ...otherPools];
  const [stopGateway] = await Promise.all([
    shell.start('The gateway is at', release.cli, 'gateway'),
    shell.start('All are donating', release.cli, 'donors', '1'),
  ]);
  const outputs = await Promise.all([
    shell.run(process.execPath, release.cli, 'map', 'square.mjs', '--range', '1..4'),
    ...pools.map((script) => shell.run('python3', '-B', script)),
  ]);
  expect(outputs).toEqual(['1\n4\n9\n', ...pools.map(() => '[1, 2]\n')]);
  await stopGateway();
  await shell.start('The gateway is at', currentCli, 'gateway');
  expect(await shell.run('python3', '-B', 'pool.py'), 'with the new gateway').toBe('[1, 2]\n');
}

test.describe(() => {
  test.use({ version: 'wire 4' });

  test('clients that release nothing work against the new site, and with new clients', async ({
    release,
    shell,
  }) => {
    await release.upgrade();
    const current = test.info().outputPath('current');
    await mkdir(current);
    await writeFile(join(current, 'lull.py'), await (await fetch(`${release.url}/lull.py`)).text());
    await writeFile(join(current, 'pool.py'), files['pool.py']);
    await runClients(release, shell, ['current/pool.py']);
  });
});

test.describe(() => {
  test.use({ version: 'wire 10' });

  test('clients that release what they have received work against the new site, and its gateway', ({
    release,
    shell,
  }) => release.upgrade().then(() => runClients(release, shell)));
});

test.describe(() => {
  test.use({ version: '0.4.0' });

  test(
    'the clients of 0.4.0 work against the new site, and its gateway',
    { tag: '@soak-only' },
    ({ release, shell }) => release.upgrade().then(() => runClients(release, shell)),
  );
});
