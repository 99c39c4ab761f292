// A large shared folder in each runtime and from each client, compared with reading it locally. The
// donor stores nothing, so its traffic is what it fetched from the store node.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { mergeTests } from '@playwright/test';
import { headProgram } from '../../../worker/engines/testing/line-programs.ts';
import { expect, test as withCluster } from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { lull, test as withShell } from '../../harness/shell.ts';
import { sized } from '../../harness/soak-size.ts';
import { trackWebRtcBytes, webRtcBytes } from '../../harness/webrtc-bytes.ts';

const test = mergeTests(withCluster, withShell);

const { files, bytes, items } = sized({
  ci: { files: 600, bytes: 20_000, items: 3 },
  soak: { files: 100_000, bytes: 1_000, items: 20 },
});

const client = `
import lull, sys
def head(path):
    try:
        return open(path).readline()
    except OSError:
        return "swallowed"
print(*lull.map(head, sys.argv[1:], shared=["data"], progress=False), sep="", end="")`;

test('a donor fetches only the files that are opened @soak', async ({ cluster, shell }) => {
  test.slow();
  const PYTHONPATH = fileURLToPath(new URL('../../../web/python', import.meta.url));
  Object.assign(shell.env, { LULL_URL: cluster.server.url, PYTHONPATH });
  const local = (path: string) => join(shell.folder, path);
  mkdirSync(local('data'));
  for (let n = 0; n < files; n++) writeFileSync(local(`data/${n}.txt`), `${n * n}\n`.padEnd(bytes));
  await shell.write({
    'head.mjs': 'export default async (path, task) => Number(await task.text(path));',
    'idle.mjs': 'export default () => 0;',
    'head.wasm': await headProgram(),
    'client.py': client,
  });
  await shell.start(lull('store', '--directory', 'store'), { LULL_DEBUG: '1' }).prints(' keeps ');
  // This job uploads the folder before the donor joins. The later ones reuse it.
  const upload = await shell.run(
    lull('map', 'idle.mjs', '--range', '0..1', '--shared', 'data', '--detach'),
  );
  expect(upload, upload.stderr).toMatchObject({ code: 0 });
  const donor = await (await cluster.profile({ headless: true })).tab(cluster.server.url);
  await trackWebRtcBytes(donor);
  await donor.reload();
  await donor.waitForFunction(() => globalThis.lull !== undefined);
  await donate(donor, { storageMiB: 0 });
  await waitForMembers(donor, 2);

  let runs = 0;
  async function expectLocalOutput(name: string, command: (paths: string[]) => string[]) {
    // Each run reads other files, which the donor cannot have cached.
    const first = (runs++ * files) / items / 4;
    const paths = Array.from(
      { length: items },
      (_, i) => `data/${first + (i * files) / items}.txt`,
    );
    const stdout = paths.map((path) => `${readFileSync(local(path), 'utf8').trim()}\n`).join('');
    const [before, began] = [await webRtcBytes(donor), performance.now()];
    const { child, ended } = shell.start(command(paths));
    child.stdin.end(paths.join('\n'));
    const output = await ended;
    expect(output, output.stderr).toMatchObject({ code: 0, stdout });
    const traffic = (await webRtcBytes(donor)) - before;
    console.log(`${name}: ${traffic} bytes, ${Math.round(performance.now() - began)} ms`);
    expect(traffic).toBeGreaterThan(items * bytes);
    expect(traffic).toBeLessThan((files * bytes) / 2);
  }
  await expectLocalOutput('JavaScript', () =>
    lull('map', 'head.mjs', '--lines', '--shared', 'data'),
  );
  // A path that exists on this machine would be sent as a file.
  await expectLocalOutput('WASI', (paths) =>
    lull('run', 'head', '--shared', 'data', ':::', ...paths.map((path) => `tmp/../${path}`)),
  );
  await shell.start(lull('gateway')).prints('The gateway is at');
  await expectLocalOutput('Python', (paths) => ['python3', '-B', 'client.py', ...paths]);
  rmSync(local('data'), { recursive: true });
});

/** An item that had to start again would log twice. Only a library's durations are virtual. */
const pythonJob = (keyword: string) => `
import logging, random, time, helper
now = lambda: logging.makeLogRecord({}).created
${keyword} run(n, task):
    print("opening")
    time.sleep(0)
    began = now()
    text = open(f"data/{n}").read().strip()
    return [text + helper.unit, now() - began, random.random()]`;

test(
  'Python waits for a packed file, and its virtual clock does not notice',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const { page } = (await cluster.donorsAndSubmitter(2)).submitter;
    const run = (code: string, step: number) =>
      page.evaluate(
        async ([source, every]) => {
          const shared: Record<string, string> = { 'helper.py': 'unit = " m"' };
          for (let n = 0; n < 600; n += every) shared[`data/${n}`] = `${n}`.padEnd(10_000);
          const job = globalThis.lull.map(source, [500, 300, 100], {
            runtime: 'python',
            shared,
            seed: 1,
            // Only a checked job has a virtual clock.
            redundancy: 2,
          });
          return {
            values: await job.values(),
            logs: (await job.results()).map(({ logs }) => logs),
          };
        },
        [code, step] as const,
      );
    for (const code of ['def', 'async def'].map(pythonJob)) {
      const loose = await run(code, 100);
      expect(loose.values[0]).toContain('500 m');
      expect(loose.logs[0]).toContain('opening');
      expect(await run(code, 1)).toEqual(loose);
    }
  },
);
