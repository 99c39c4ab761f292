// The npm package, installed in an empty folder by the commands that a site shows, and from a git
// URL.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test, type Page } from '@playwright/test';
import manifest from '../../../package.json' with { type: 'json' };
import { buildVersion } from '../../../web/dev/build/build-version.ts';
import { cachedBuild } from '../../harness/build-cache.ts';
import { openCluster } from '../../harness/cluster.ts';
import { portIn } from '../../harness/server.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const tool = (name: string) => join(root, 'node_modules', '.bin', name);
let folder: string;
let searchPath: string;

/** Excludes the settings of the user who runs the tests, and of the npm that started them. */
const environment = () => ({
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) =>
        !/^(?:LULL_URL$|PYTHONPATH$|FORCE_COLOR$|npm_package_|npm_config_local_prefix)/.test(name),
    ),
  ),
  PATH: searchPath,
  XDG_CONFIG_HOME: join(folder, 'config'),
  LULL_IDENTITY: join(folder, 'identity'),
  npm_config_audit: 'false',
  PIP_NO_INDEX: '1',
});

/** Resolves with the standard output. */
async function run(command: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(command, args, {
    cwd: folder,
    env: environment(),
  }).catch((error: Error & { stdout: string }) => {
    throw new Error(`${error.message}\n${error.stdout}`, { cause: error });
  });
  return stdout;
}

const lull = (...args: string[]) => run('npx', '--no-install', 'lull', ...args);
const write = (name: string, text: string) => writeFile(join(folder, name), text);

function useEmptyFolder(): void {
  test.beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'lull installed '));
    searchPath = process.env['PATH']!;
  });
  test.afterAll(() => rm(folder, { recursive: true }));
}

async function switchToNpm(major: number): Promise<void> {
  const npm = await cachedBuild(`npm-${major}`, [], (prefix) =>
    run('npm', 'install', '--prefix', prefix, `npm@${major}`),
  );
  searchPath = join(npm, 'node_modules/.bin') + delimiter + searchPath;
  // npm 12 does not support Node 20.
  if (major >= 12) {
    const node = await cachedBuild('node-24', [], async (parent) => {
      const prefix = join(parent, 'env');
      await run('micromamba', 'create', '-qy', '-p', prefix, '-c', 'conda-forge', 'nodejs=24');
      for (const name of ['npm', 'npx']) await rm(join(prefix, 'bin', name));
    });
    searchPath = join(node, 'env/bin') + delimiter + searchPath;
  }
  expect(Number.parseInt(await run('npm', '--version'))).toBe(major);
}

let site: Awaited<ReturnType<typeof openCluster>>;
let examples: Page;
test.beforeAll(async () => {
  site = await openCluster();
  examples = (await site.cluster.join('/examples')).page;
});
test.afterAll(() => site.close());

const commandsOf = (title: string) => examples.getByLabel(title, { exact: true }).innerText();
const paste = async (title: string) => run('sh', '-ec', await commandsOf(title));

function installFromSite(npmMajor: number): void {
  useEmptyFolder();
  test.beforeAll(async () => {
    await switchToNpm(npmMajor);
    await paste('Install');
  });

  const tag = npmMajor === 12 ? [] : ['@soak-only'];
  test('the first job in a terminal finishes without donors', { tag }, async () => {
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
  await write('job.py', 'def run(row, task):\n    return {"r0": row["beta"] / row["gamma"]}\n');
  await write('sweep.csv', 'beta,gamma\n0.5,0.2\n0.75,0.5\n');
  expect(await lull('map', 'job.py', '--table', 'sweep.csv')).toBe(
    'beta,gamma,r0,error\n0.5,0.2,2.5,\n0.75,0.5,1.5,\n',
  );
}

/** A Node project: no DOM, and the package's types are checked too. */
async function compilesProgram(): Promise<void> {
  await write(
    'program.mts',
    `import { connect, LullError, type CommandResult, type Job, type JobId, type NodeNet } from 'lull';
    const net = await connect();
    const job: Job<number> = net.map((n: number) => n * n, [1, 2, 3]);
    const squares: number[] = await job.values();
    console.log([...squares, net.embedded, LullError.name].join());
    await net.close();

    export const id: JobId = 'plain text';
    export const printed = (net: NodeNet): Promise<CommandResult[]> => net.run('a', { programs: {}, inputs: [1] }).values();
    // @ts-expect-error The results are numbers.
    export const wrong: Job<string> = job;`,
  );
  const common = [
    '--strict',
    '--skipLibCheck',
    'false',
    '--target',
    'es2022',
    '--lib',
    'es2022',
    '--types',
    'node',
  ];
  const compile = (...args: string[]) =>
    run(tool('tsc'), ...common, '--typeRoots', join(root, 'node_modules/@types'), ...args);
  await compile('--module', 'nodenext', 'program.mts');
  const bundler = ['--noEmit', '--module', 'esnext', '--moduleResolution', 'bundler'];
  await compile(...bundler, '--customConditions', 'node', 'program.mts');
  await write(
    'page.ts',
    "import { connect } from 'lull'; export const all: number[] = await (await connect()).map((n: number) => n, [1]).values();",
  );
  await compile(...bundler, 'page.ts');
}

test.describe('from a site, with npm 12', () => {
  installFromSite(12);

  test('the first jobs in Python and Node finish too', async () => {
    expect(await paste('First job in Python')).toMatch(/\n\[1, 4, 9]\n$/);
    expect(await paste('First job in Node')).toBe('[ 1, 4, 9 ]\n');
  });

  test('its native dependencies load without install scripts', async () => {
    await run(
      'node',
      '-e',
      'for (const name of ["lmdb", "node-datachannel", "rolldown"]) require(name)',
    );
  });

  test("without it, Python's error has the manual's commands", async () => {
    const { url } = site.cluster.server;
    const script = `mkdir elsewhere; cd elsewhere; echo {} > package.json
      cp ../node_modules/lull/dist/site/lull.py .
      LULL_URL=${url} python3 -c 'import lull, os; os.environ["PATH"] = ""; lull.map(abs, [1])' 2>&1 || true`;
    const error = await run('sh', '-ec', script);
    const manual = await readFile(join(root, 'docs/start/install.md'), 'utf8');
    const [, commands] = /^```\n(.*?)\n```/ms.exec(manual)!;
    for (const line of commands!.replace('https://lull.example', url).split('\n'))
      expect(error).toContain(`  ${line}\n`);
  });
});

test.describe('from a site, with npm 11', () => {
  installFromSite(11);

  test('it has its version and its notices, and none of the development tools', async () => {
    expect(await lull('--version')).toBe(`${manifest.version}\n`);
    const packages = await readdir(join(folder, 'node_modules'));
    for (const name of ['vite', 'tsx', '@playwright', 'typescript'])
      expect(packages).not.toContain(name);
    const notices = (part: string) =>
      readFile(join(folder, 'node_modules/lull/dist', part, 'third-party-notices.txt'), 'utf8');
    for (const name of ['pyodide', 'binaryen', 'react', 'saxes', 'Sample data'])
      expect(await notices('site')).toContain(`=\n${name}`);
    for (const name of ['commander', 'peerjs', 'tinyglobby'])
      expect(await notices('terminal')).toContain(`=\n${name}`);
  });

  test(
    'with nothing running, one command turns a table into a CSV',
    { tag: '@soak-only' },
    mapsTable,
  );

  test('a TypeScript program imports it, type-checks and runs', async () => {
    await compilesProgram();
    await requireDefaultPortFree();
    expect(await run(process.execPath, 'program.mjs')).toBe('1,4,9,true,LullError\n');
  });

  test('vite builds a page that imports it, by name or by path', async () => {
    await write('index.html', '<script type="module" src="./main.js"></script>');
    await write(
      'main.js',
      "import { connect } from 'lull'; import * as deep from 'lull/dist/site/sdk.js'; console.log(connect, deep);",
    );
    await run(tool('vite'), 'build');
    const assets = await readdir(join(folder, 'dist/assets'));
    expect(assets).toHaveLength(1);
    expect(await readFile(join(folder, 'dist/assets', assets[0]!), 'utf8')).toContain('LullError');
  });

  test('it serves a site and itself, donates and computes', async () => {
    let [url, out] = ['', ''];
    const stops: (() => Promise<unknown>)[] = [];
    const start = (...args: string[]) => {
      const child = spawn(join(folder, 'node_modules/.bin/lull'), args, {
        env: { ...environment(), LULL_URL: url },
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
      const tarball = (await readdir(folder)).find((name) => name.endsWith('.tgz'))!;
      expect(tarball).toBe(`lull-${buildVersion()}.tgz`);
      const served = Buffer.from(await (await fetch(`${url}/${tarball}`)).arrayBuffer());
      expect(served.equals(await readFile(join(folder, tarball)))).toBe(true);
      await start('donors', '1').toMatch(/\n.*\n/);
      await write('square.ts', 'export default (n: number) => n ** 2;');
      await start('map', join(folder, 'square.ts'), '--range', '1..4').toBe('1\n4\n9\n');
    } finally {
      for (const stop of stops) await stop();
    }
  });
});

// npm clones the last commit and builds it.
test.describe('from a git URL', { tag: '@soak-only' }, () => {
  useEmptyFolder();
  test.beforeAll(async () => {
    const commit = (await run('git', '-C', root, 'rev-parse', 'HEAD')).trim();
    await run('npm', 'install', '--allow-git=root', `git+${pathToFileURL(root).href}#${commit}`);
  });

  test('with nothing running, one command turns a table into a CSV', mapsTable);
  test('a TypeScript program imports it and type-checks', compilesProgram);
});
