// The command line and the gateway return input cells as written, and report what they skipped or
// left as text.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from '@playwright/test';
import { openCluster } from '../../harness/cluster.ts';

const inRepository = (path: string) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const program = inRepository('web/terminal/lull.mjs');
const table = '遺伝子\n\ngene,2021,2020,strand,version,well,note\nTP53,1,2,-,1.10,1E2,=A1\n';
const code = 'export default (row) => ({ sum: row.version + row.well, change: (-1.5).toFixed(2) })';
const unguarded =
  'gene,2021,2020,strand,version,well,note,sum,change,error\nTP53,1,2,-,1.10,1E2,=A1,101.1,-1.50,\n';
const guarded = unguarded.replace('=A1', "'=A1");
const note = 'Left out row 1: above the header ("遺伝子").';

let cwd: string;
let env: NodeJS.ProcessEnv;
let closeCluster: () => Promise<void>;
const lull = (...args: string[]) =>
  promisify(execFile)(process.execPath, [program, ...args], { cwd, env });

test.beforeAll(async () => {
  const { cluster, close } = await openCluster();
  closeCluster = close;
  await cluster.donor();
  cwd = await mkdtemp(join(tmpdir(), 'lull-tables-'));
  env = {
    ...process.env,
    XDG_CONFIG_HOME: cwd,
    LULL_URL: cluster.server.url,
    LULL_IDENTITY: join(cwd, 'identity'),
  };
  await writeFile(join(cwd, 'genes.csv'), table);
  await writeFile(join(cwd, 'job.mjs'), code);
});

test.afterAll(async () => {
  await closeCluster();
  await rm(cwd, { recursive: true });
});

test('lull map, and lull results in a fresh terminal, preserve cells', async () => {
  const { stdout, stderr } = await lull('map', 'job.mjs', '--table', 'genes.csv');
  expect(stdout).toBe(guarded);
  expect(stderr).toContain(note);
  const [id] = /[0-9a-f]{64}/.exec(stderr)!;
  expect((await lull('results', id, '--csv', '--no-formula-guard')).stdout).toBe(unguarded);
});

test('a command line gets the cell as written', async () => {
  // The program finds its file only if the name is spelled 1.10.
  await writeFile(join(cwd, '1.10.fa'), '>oak\nACGTACGTAC\n>elm\nACGTACGTAA\n>ash\nTTGTACCTAC\n');
  const nj = inRepository('dist/site/samples/nj.wasm');
  const { stdout, stderr } = await lull(
    'run',
    'nj {version}.fa',
    '--program',
    nj,
    '--shared',
    '1.10.fa',
    '--table',
    'genes.csv',
    '--quiet',
  );
  expect(stdout).toContain('oak');
  expect(stderr).toContain(note);
});

test('the gateway preserves the cells of a CSV and a workbook', async () => {
  const gateway = spawn(process.execPath, [program, 'gateway'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(gateway, 'exit');
  try {
    await once(gateway.stdout, 'data');
    const { origin, password } = new URL(
      /^LULL_GATEWAY=(.*)$/m.exec(await readFile(join(cwd, 'lull', 'gateway'), 'utf8'))![1]!,
    );
    const post = (query: string, fields: Record<string, string | Blob>) => {
      const body = new FormData();
      for (const [name, value] of Object.entries(fields)) body.set(name, value);
      return fetch(`${origin}/jobs${query}`, {
        method: 'POST',
        body,
        headers: { authorization: `Bearer ${password}` },
      });
    };
    const streamed = await post('?form=csv', { code, table });
    expect(JSON.parse(streamed.headers.get('Lull-Notes')!)).toEqual([note]);
    expect(await streamed.text()).toBe(guarded);
    expect(await (await post('?form=csv&formulaGuard=off', { code, table })).text()).toBe(
      unguarded,
    );
    expect(await (await post('', { code, table })).json()).toMatchObject({ notes: [note] });

    const workbook = new Blob([await readFile(inRepository('web/data/text/testing/samples.xlsx'))]);
    const job = { code: 'export default (row) => [row.id, row.ok]', table: workbook };
    expect(await (await post('', job)).json()).toMatchObject({
      code: 'bad-input',
      message: expect.stringContaining('sheet: "Samples"'),
    });
    expect(await (await post('?form=json', { ...job, sheet: 'Samples' })).text()).toBe(
      '["1.10",true]\n["1.1",false]\n',
    );
  } finally {
    gateway.kill();
    await ended;
  }
});
