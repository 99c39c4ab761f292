// Common npm packages give Node's answers when the form bundles them. It needs the npm registry, to
// fill a mock one. In CI, the bundler's tests use tiny packages.
import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@playwright/test';
import { startMockRegistry } from '../../../signaling/testing/mock-registry.ts';
import { libraryJobs, versions } from '../../fixtures/libraries.ts';
import { cachedBuild } from '../../harness/build-cache.ts';
import { openCluster, type Cluster } from '../../harness/cluster.ts';
import { writeCode } from '../../harness/code-editor.ts';

const run = promisify(execFile);

const jobs: Readonly<Record<string, string>> = {
  // The others need shared files, another API in Node, or hundreds of megabytes.
  ...Object.fromEntries(
    Object.entries(libraryJobs)
      .filter(([name, { shared, inNode }]) => !shared && !inNode && name !== 'tfjs')
      .map(([name, { code }]) => [name, code]),
  ),
  'simple-statistics': `import { standardDeviation } from 'simple-statistics';
    export default (n) => standardDeviation([1, 5, n]);`,
  'pngjs and node:crypto': `import { createHash } from 'node:crypto';
    import { PNG } from 'pngjs';
    export default (n) => {
      const png = new PNG({ width: 16 * n, height: 16 });
      png.data.forEach((_, i) => (png.data[i] = (i * n) % 251));
      return createHash('sha256').update(PNG.sync.read(PNG.sync.write(png)).data).digest('hex');
    };`,
};

const dependencies = Object.entries({ ...versions, 'simple-statistics': '7' }).filter(([name]) =>
  Object.values(jobs).some((code) => new RegExp(`from '${name}['/]`).test(code)),
);
const manifest = JSON.stringify({ type: 'module', dependencies: Object.fromEntries(dependencies) });

/** The form shortens long values, so a job returns a checksum of its value for the item 2. */
const withChecksum = (code: string) => `${code.replace('export default', 'const job =')}
  const plain = (_, value) => value?.type === 'Buffer' ? value.data : ArrayBuffer.isView(value) ? [...value] : value;
  export default async () => 'sum ' + [...JSON.stringify(await job(2), plain)].reduce((sum, one) => (sum * 31 + one.codePointAt(0)) % 1e9, 0) + '.';`;

/** Installs the packages for Node, and puts their tarballs in the folder `tarballs`. */
async function install(cwd: string): Promise<void> {
  await writeFile(join(cwd, 'package.json'), manifest);
  await run('npm', ['install', '--ignore-scripts', '--no-audit'], { cwd });
  const { packages } = JSON.parse(await readFile(join(cwd, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { name?: string; version: string; optional?: true }>;
  };
  const ids = Object.entries(packages)
    .filter(([path, { optional }]) => path !== '' && !optional)
    .map(([path, { name, version }]) => `${name ?? path.split('node_modules/').at(-1)}@${version}`);
  await mkdir(join(cwd, 'tarballs'));
  await run('npm', ['pack', '--silent', '--prefer-offline', ...ids], {
    cwd: join(cwd, 'tarballs'),
  });
}

test.describe('npm packages in the form', { tag: '@soak-only' }, () => {
  test.describe.configure({ mode: 'default', timeout: 600_000 });
  let folder: string;
  let cluster: Cluster;
  let close: () => Promise<unknown>;

  test.beforeAll(async () => {
    test.setTimeout(1_800_000);
    folder = await cachedBuild('form-libraries', [manifest], install);
    const registry = await startMockRegistry({ folder: join(folder, 'tarballs') });
    const opened = await openCluster(registry.env);
    ({ cluster } = opened);
    close = () => Promise.all([opened.close(), registry.close()]);
  });
  test.afterAll(() => close());

  for (const [name, job] of Object.entries(jobs))
    test(`${name} gives Node's answer`, async () => {
      const code = withChecksum(job);
      await writeFile(join(folder, 'job.mjs'), code);
      const inNode = "import job from './job.mjs'; console.log(await job());";
      const { stdout } = await run(process.execPath, ['--input-type=module', '-e', inNode], {
        cwd: folder,
      });
      const { page } = await cluster.join('/jobs/new');
      await page.getByLabel('Input', { exact: true }).fill('2');
      await writeCode(page, code);
      await page.getByRole('button', { name: /^Try/ }).click();
      const outcome = page.getByLabel('Trial run');
      await expect(outcome).toContainText(/sum \d+\.|Error|cannot|imports "/, { timeout: 500_000 });
      await expect(outcome).toContainText(/sum \d+\./.exec(stdout)![0]);
      await page.close();
    });
});
