// What the npm package contains, once npm 11 has installed it with the manual's commands.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { NpmProject, tool } from '../../harness/npm-project.ts';
import { installStep, pipCommand } from '../../harness/python-guide.ts';
import { startServer, type Server } from '../../harness/server.ts';

let server: Server;
let project: NpmProject;
beforeAll(async () => {
  [server, project] = await Promise.all([startServer(), NpmProject.create()]);
  await project.switchToNpm(11);
  await project.run('sh', '-ec', installStep('package=', server.url));
});
afterAll(() => Promise.all([server.stop(), project.remove()]));

test('its native dependencies load without install scripts', async () => {
  const script = 'for (const name of ["lmdb", "node-datachannel", "rolldown"]) require(name)';
  await expect(project.run('node', '-e', script)).resolves.toBe('');
});

test("the manual's variable chooses the site", async () => {
  const script = `${installStep('export LULL_URL', server.url)}npx --no -- lull jobs --json`;
  await expect(project.run('sh', '-ec', script)).resolves.toBe('');
});

test('a TypeScript program imports it and type-checks', async () => {
  await expect(project.compileProgram()).resolves.toBeUndefined();
});

test("without it, Python's error has the manual's command", async () => {
  const { url } = server;
  const script = `mkdir elsewhere; cd elsewhere; echo {} > package.json
      cp ../node_modules/lull/dist/site/lull.py .
      LULL_URL=${url} python3 -c 'import lull, os; os.environ["PATH"] = ""; lull.map(abs, [1])' 2>&1 || true`;
  const error = await project.run('sh', '-ec', script);
  expect(error).toContain(`  ${pipCommand(url)}\n`);
});

test('it has its version and its notices, and none of the development tools', async () => {
  expect(await project.lull('--version')).toContain(`${manifest.version} (protocol `);
  const packages = await readdir(join(project.folder, 'node_modules'));
  for (const name of ['vite', 'tsx', '@playwright', 'typescript'])
    expect(packages).not.toContain(name);
  const notices = (part: string) =>
    readFile(
      join(project.folder, 'node_modules/lull/dist', part, 'third-party-notices.txt'),
      'utf8',
    );
  for (const name of ['pyodide', 'binaryen', 'react', 'saxes', 'Sample data'])
    expect(await notices('site')).toContain(`=\n${name}`);
  for (const name of ['commander', 'peerjs', 'tinyglobby'])
    expect(await notices('terminal')).toContain(`=\n${name}`);
});

test('vite builds a page that imports it, by name or by path', async () => {
  await project.write('index.html', '<script type="module" src="./main.js"></script>');
  await project.write(
    'main.js',
    "import { connect } from 'lull'; import * as deep from 'lull/dist/site/sdk.js'; console.log(connect, deep);",
  );
  await project.run(tool('vite'), 'build');
  const assets = await readdir(join(project.folder, 'dist/assets'));
  expect(assets).toHaveLength(1);
  expect(await readFile(join(project.folder, 'dist/assets', assets[0]!), 'utf8')).toContain(
    'LullError',
  );
});
