// Common npm packages give Node's answers on a donor, and the recipe of docs/guides/packages.md
// works. It needs the npm registry and Hugging Face. In CI, the bundler's tests use tiny packages.
import { execFile } from 'node:child_process';
import { readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@playwright/test';
import { libraryJobs, refusedJobs, versions } from '../../fixtures/libraries.ts';
import { cachedBuild } from '../../harness/build-cache.ts';
import { openCluster, type Peer } from '../../harness/cluster.ts';
import { examplesOf } from '../../harness/markdown-examples.ts';
import { lull, Shell } from '../../harness/user-shell.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const node = [process.execPath, '--import', import.meta.resolve('tsx')];
const manifest = JSON.stringify({ type: 'module', dependencies: versions });
const recipe = Object.fromEntries(
  examplesOf(new URL('../../../docs/guides/packages.md', import.meta.url)).map(({ info, code }) => [
    info.replace('file=', ''),
    code,
  ]),
);

/** Writes the values for 1 and 2 as `lull map` prints them. */
const inNode = `import { writeFileSync } from 'node:fs';
  const { default: run } = await import('./reference.mjs');
  const plain = (value) => value instanceof Uint8Array ? { base64: Buffer.from(value).toString('base64') } : value;
  writeFileSync('expected.json', JSON.stringify([plain(await run(1)), plain(await run(2))]));
  process.exit();`;

let shell: Shell;
let donor: Peer;
let closeCluster: () => Promise<void>;

const readJson = async (name: string): Promise<unknown> =>
  JSON.parse(await readFile(join(shell.folder, name), 'utf8'));

async function succeed(command: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await shell.run(command);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** Counts what arrives on the connections that the donor makes from now on. */
async function countReceivedBytes({ page }: Peer): Promise<() => Promise<number>> {
  const counter = await page.evaluateHandle(() => {
    const count = { bytes: 0 };
    const create = Reflect.get(RTCPeerConnection.prototype, 'createDataChannel');
    RTCPeerConnection.prototype.createDataChannel = function (...args) {
      const channel = create.apply(this, args);
      channel.addEventListener('message', ({ data }) => (count.bytes += data.byteLength ?? 0));
      return channel;
    };
    return count;
  });
  return () => counter.evaluate(({ bytes }) => bytes);
}

test.describe('npm packages', { tag: '@soak-only' }, () => {
  test.describe.configure({ mode: 'default', timeout: 900_000 });

  test.beforeAll(async () => {
    test.setTimeout(1_800_000);
    const folder = await cachedBuild('libraries', [manifest], async (cwd) => {
      await writeFile(join(cwd, 'package.json'), manifest);
      await promisify(execFile)('npm', ['install', '--ignore-scripts', '--no-audit'], { cwd });
    });
    await rm(join(folder, 'node_modules/lull'), { force: true });
    await symlink(root, join(folder, 'node_modules/lull'));
    shell = new Shell(folder);
    await shell.write({ ...recipe, 'in-node.mjs': inNode });
    // Downloads the model.
    await succeed([...node, 'embed.ts']);

    const { cluster, close } = await openCluster();
    closeCluster = close;
    shell.env['LULL_URL'] = cluster.server.url;
    donor = await cluster.donor();
    const page = await donor.page.context().newPage();
    await page.setContent('<p style="font: 32px sans-serif; width: 400px">Seven heavy parcels</p>');
    await shell.write({
      'pictures/text.png': await page.locator('p').screenshot(),
      'pictures/text.jpg': await page.locator('p').screenshot({ type: 'jpeg' }),
    });
    await page.close();
  });
  test.afterAll(() => Promise.all([shell.close(), closeCluster()]));

  for (const [name, job] of Object.entries(libraryJobs))
    test(`${name} gives Node's answer`, async () => {
      await shell.write({ 'job.mjs': job.code, 'reference.mjs': job.inNode ?? job.code });
      await succeed([process.execPath, 'in-node.mjs']);
      const shared = (job.shared ?? []).flatMap((folder) => ['--shared', folder]);
      const lines = await succeed(lull('map', 'job.mjs', '--range', '1..3', ...shared));
      const values = JSON.parse(`[${lines.trim().replace('\n', ',')}]`) as unknown;
      expect(values).toEqual(await readJson('expected.json'));
    });

  for (const [name, job] of Object.entries(refusedJobs))
    test(`${name} is refused before the upload`, async () => {
      await shell.write({ 'job.mjs': job });
      expect(await shell.run(lull('map', 'job.mjs', '--range', '1..3'))).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(`imports "${name}".*cannot generate code`),
      });
    });

  test("the recipe's embeddings are Node's, and a second job needs no download", async () => {
    const sentences = Array.from(
      { length: 100 },
      (_, n) => `The ferry carried ${n} parcels${' across the river'.repeat(n % 4)}.`,
    );
    await shell.write({
      'sentences.csv': `sentence\n${sentences.join('\n')}\n`,
      'native.ts': `import embed from './embed.ts';
        const vectors = [];
        for (const sentence of ${JSON.stringify(sentences)}) vectors.push([...await embed({ sentence })]);
        console.log(JSON.stringify(vectors));`,
    });
    const expected = (JSON.parse(await succeed([...node, 'native.ts'])) as number[][]).flat();
    const run = async () => {
      await succeed([...node, 'main.ts']);
      const actual = ((await readJson('vectors.json')) as number[][]).flat();
      expect(actual).toHaveLength(expected.length);
      expect(actual.filter((x, i) => !(Math.abs(x - expected[i]!) < 1e-5))).toEqual([]);
    };
    const received = await countReceivedBytes(donor);
    await run();
    const before = await received();
    expect(before).toBeGreaterThan(0);
    await run();
    // The model has 86 MiB.
    expect((await received()) - before).toBeLessThan(5 * 2 ** 20);

    await shell.write({
      'loads.ts': `import embed from './embed.ts';
        let items = 0;
        export default async (n) => (await embed({ sentence: String(n) }), items++);`,
    });
    const counts = await succeed(
      lull('map', 'loads.ts', '--range', '0..200', '--shared', 'models'),
    );
    // The donor may drop its polls, and insert them again if the second load is slow.
    expect(counts.match(/^0$/gm)!.length).toBeLessThanOrEqual(3);
  });
});
