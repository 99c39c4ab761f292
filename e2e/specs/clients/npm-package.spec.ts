// The npm package, installed in an empty folder by the commands that a site shows, and from a git
// URL.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect, test, type Page } from '@playwright/test';
import manifest from '../../../package.json' with { type: 'json' };
import { buildVersion } from '../../../web/dev/build/build-version.ts';
import { openCluster } from '../../harness/cluster.ts';
import { cachedDeno } from '../../harness/deno.ts';
import { NpmProject } from '../../harness/npm-project.ts';
import { portIn } from '../../harness/server.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
let project: NpmProject;

function useEmptyFolder(): void {
  test.beforeAll(async () => void (project = await NpmProject.create()));
  test.afterAll(() => project.remove());
}

let site: Awaited<ReturnType<typeof openCluster>>;
let examples: Page;
test.beforeAll(async () => {
  site = await openCluster();
  examples = (await site.cluster.join('/examples')).page;
});
test.afterAll(() => site.close());

const commandsOf = (title: string) => examples.getByLabel(title, { exact: true }).innerText();
const paste = async (title: string) => project.run('sh', '-ec', await commandsOf(title));

function installFromSite(npmMajor: number): void {
  useEmptyFolder();
  test.beforeAll(async () => {
    await project.switchToNpm(npmMajor);
    await paste('Install with npm');
  });

  test('the first job in a terminal finishes without donors', async () => {
    expect(await paste('First job in a terminal')).toBe('1\n4\n9\n');
  });
}

/** Otherwise the jobs would go to whatever site runs there. */
async function requireDefaultPortFree(): Promise<void> {
  const probe = createServer().listen(8787, '127.0.0.1');
  await once(probe, 'listening');
  await once(probe.close(), 'close');
}

async function mapsTable(): Promise<void> {
  await requireDefaultPortFree();
  await project.write(
    'job.py',
    'def run(row, task):\n    return {"r0": row["beta"] / row["gamma"]}\n',
  );
  await project.write('sweep.csv', 'beta,gamma\n0.5,0.2\n0.75,0.5\n');
  expect(await project.lull('map', 'job.py', '--table', 'sweep.csv')).toBe(
    'beta,gamma,r0,error\n0.5,0.2,2.5,\n0.75,0.5,1.5,\n',
  );
}

test.describe('from a site, with npm 12', () => {
  installFromSite(12);

  test('the first jobs in Python and Node finish too', async () => {
    const offline = `export PIP_FIND_LINKS='${(await cachedDeno()).wheels}'`;
    const python = `${offline}\n${await commandsOf('First job in Python')}`;
    expect(await project.run('sh', '-ec', python)).toMatch(/\n\[1, 4, 9]\n$/);
    expect(await paste('First job in Node')).toBe('[ 1, 4, 9 ]\n');
    await requireDefaultPortFree();
    expect(await project.run('node', 'squares.mjs'), 'with no site').toBe('[ 1, 4, 9 ]\n');
  });

  test('it serves a site and itself, donates and computes', async () => {
    let [url, out] = ['', ''];
    const stops: (() => Promise<unknown>)[] = [];
    const start = (...args: string[]) => {
      const child = spawn(join(project.folder, 'node_modules/.bin/lull'), args, {
        // On the site's own Node, because another may compress the package differently.
        env: { ...project.environment(), PATH: process.env['PATH'], LULL_URL: url },
        stdio: 'pipe',
      });
      const closed = once(child, 'close');
      stops.unshift(() => (child.kill('SIGINT'), closed));
      let own = '';
      child.stdout.on('data', (chunk: Buffer) => (out = own += chunk.toString()));
      return expect.poll(() => own, { timeout: 60_000 });
    };
    try {
      await start('start', '--port', '0').toMatch(/^Lull is at .*\n/);
      url = `http://localhost:${portIn(out)}`;
      expect(await (await fetch(`${url}/health`)).json()).toMatchObject({
        version: manifest.version,
      });
      expect(await (await fetch(`${url}/third-party-notices.txt`)).text()).toContain(
        'Mozilla Public License',
      );
      const tarball = (await readdir(project.folder)).find((name) => name.endsWith('.tgz'))!;
      expect(tarball).toBe(`lull-${buildVersion()}.tgz`);
      const served = Buffer.from(await (await fetch(`${url}/${tarball}`)).arrayBuffer());
      expect(served.equals(await readFile(join(project.folder, tarball)))).toBe(true);
      await start('donors', '1').toMatch(/\n.*\n/);
      await project.write('square.ts', 'export default (n: number) => n ** 2;');
      await start('map', join(project.folder, 'square.ts'), '--range', '1..4').toBe('1\n4\n9\n');
    } finally {
      for (const stop of stops) await stop();
    }
  });
});

// In CI, npm-package.full.test.ts installs with npm 11.
test.describe('from a site, with npm 11', { tag: '@soak-only' }, () => {
  installFromSite(11);

  test('with nothing running, one command turns a table into a CSV', mapsTable);
});

// npm clones the last commit and builds it.
test.describe('from a git URL', { tag: '@soak-only' }, () => {
  useEmptyFolder();
  test.beforeAll(async () => {
    const commit = (await project.run('git', '-C', root, 'rev-parse', 'HEAD')).trim();
    await project.run(
      'npm',
      'install',
      '--allow-git=root',
      `git+${pathToFileURL(root).href}#${commit}`,
    );
  });

  test('with nothing running, one command turns a table into a CSV', mapsTable);
  test('a TypeScript program imports it and type-checks', () => project.compileProgram());
});
