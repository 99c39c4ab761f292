// What the command line and the gateway submit comes back from donors as written, in virtual time.
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { RunningNetwork } from '../client/node/testing/running-network.ts';
import { findRetentionRecord } from '../client/sdk/release/retention-records.ts';
import { ledgerContract } from '../protocol/contracts/ledger.ts';
import { jobId } from '../lib/ids.ts';
import { unwrap } from '../lib/outcome.ts';
import { isEvictable } from '../protocol/objects/retention.ts';
import { gatewayServer } from './gateway/server.ts';
import { terminalWith } from './testing/terminal-with.ts';
import { modeOf, privateMode } from '../../signaling/testing/file-modes.ts';

const table = '遺伝子\n\ngene,2021,2020,strand,version,well,note\nTP53,1,2,-,1.10,1E2,=A1\n';
const code = 'export default (row) => ({ sum: row.version + row.well, change: (-1.5).toFixed(2) })';
const unguarded =
  'gene,2021,2020,strand,version,well,note,sum,change,error\nTP53,1,2,-,1.10,1E2,=A1,101.1,-1.50,\n';
const guarded = unguarded.replace('=A1', "'=A1");
const note = 'Left out row 1: above the header ("遺伝子").';

test("a detached job is collected later by id, with each item's donor", async () => {
  const { lull, pathOf } = await terminalWith({
    'words.txt': 'one\ntwo words\nthree\n',
    'length.mjs': 'export default (line) => line.length;',
  });
  const detached = await lull('map', 'length.mjs', 'words.txt', '--lines', '--detach');
  expect(detached).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^[0-9a-f]{64}\n$/),
  });

  const { exitCode, stdout } = await lull('results', detached.stdout.trim(), '--full');
  expect(exitCode).toBe(0);
  const by = [expect.stringMatching(/^[0-9a-f]{64}$/)];
  expect(
    stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown),
  ).toMatchObject([3, 9, 5].map((value, index) => ({ index, value, by })));
  expect(await modeOf(pathOf('identity'))).toBe(privateMode);
  expect(await readFile(pathOf('identity'), 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
});

test('the results of a rerun include those of the job before it', async () => {
  const { lull, network } = await terminalWith({});
  const net = await network.throughFrame();
  const first = net.map('export default (n) => n.toFixed(1)', [1, 'two', 3]);
  await first.done;
  const rerun = net.map('export default (n) => n.length', { job: first.id, failed: true });
  await rerun.ready;
  expect(await lull('results', rerun.id, '--csv')).toMatchObject({
    exitCode: 0,
    stdout: 'item,result,error\n1,1.0,\ntwo,3,\n3,3.0,\n',
  });
});

test("a job's results are the next job's items, without the failed ones only on request", async () => {
  const { lull } = await terminalWith({
    'invert.mjs': 'export default (n) => 6n / BigInt(n);',
    'type.mjs': 'export default (n) => `${typeof n} ${n}`;',
  });
  const { stdout } = await lull('map', 'invert.mjs', '--range', '0..3', '--detach');
  const next = ['map', 'type.mjs', '--results-of', stdout.trim()];
  await expect(lull(...next)).rejects.toThrow('1 failed or missing result among its 3 items');
  expect(await lull(...next, '--skip-failed')).toMatchObject({
    exitCode: 0,
    stdout: '"bigint 6"\n"bigint 3"\n',
    stderr: expect.stringContaining('Skipped its item 0.'),
  });
});

test('only a submitter whose output was delivered releases its job', async () => {
  const { lull, lullWith, network } = await terminalWith({ 'job.mjs': 'export default (n) => n' });
  const mayGo = async (isDelivered: boolean) => {
    const stdout = {
      isTerminal: false,
      write: async () => undefined,
      isDelivered: async () => isDelivered,
    };
    const { stderr } = await lullWith({ stdout }, 'map', 'job.mjs', '--range', '0..2');
    const job = jobId(/[0-9a-f]{64}/.exec(stderr)![0]);
    expect((await lull('results', job)).stdout).toBe('0\n1\n');
    const { jobs } = unwrap(
      await network.tabs[0]!.kernel.bus.ask(ledgerContract.listJobs, { job }),
    ).body;
    return isEvictable(await findRetentionRecord(network.tabs[0]!.kernel.bus, jobs[0]!));
  };
  expect([await mayGo(false), await mayGo(true)]).toEqual([false, true]);
});

test('lull extend moves the date of a job that has outlasted it', async () => {
  const dayMs = 86_400_000;
  const { lull, network } = await terminalWith({ 'job.mjs': 'export default (n) => n' });
  const id = (await lull('map', 'job.mjs', '--range', '0..2', '--detach')).stdout.trim();
  await lull('results', id);
  network.skip(16 * dayMs);
  const expiresAt = Date.now() + 40 * dayMs;
  await lull('extend', id, '--expires', new Date(expiresAt).toISOString());
  const { stdout, stderr } = await lull('status', id);
  expect([JSON.parse(stdout), stderr]).toMatchObject([{ expiresAt }, '']);
});

test('lull map, and lull results on a new connection, preserve cells', async () => {
  const { lull } = await terminalWith({ 'genes.csv': table, 'job.mjs': code });
  const { stdout, stderr } = await lull('map', 'job.mjs', '--table', 'genes.csv');
  expect(stdout).toBe(guarded);
  expect(stderr).toContain(note);
  const [id] = /[0-9a-f]{64}/.exec(stderr)!;
  expect((await lull('results', id, '--csv', '--no-formula-guard')).stdout).toBe(unguarded);
});

async function gatewayOn(network: RunningNetwork) {
  const net = await network.inNode();
  const server = gatewayServer({
    net: async () => net,
    about: { network: null, attached: false },
    delayExit: () => undefined,
    gracePeriod: () => new Promise(() => undefined),
    token: 'secret',
    url: () => origin,
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const origin: string = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const headers = { authorization: 'Bearer secret' };
  const get = (path: string) => fetch(origin + path, { headers });
  const post = (query: string, fields: Record<string, string | Blob>) => {
    const body = new FormData();
    for (const [name, value] of Object.entries(fields)) body.set(name, value);
    return fetch(`${origin}/jobs${query}`, { method: 'POST', body, headers });
  };
  return { post, get };
}

test('an expiry ends the waits of the terminal and the gateway with that word', async () => {
  const { lullWith, network } = await terminalWith({});
  const { get } = await gatewayOn(network);
  // Neither reader may extend the job of another identity.
  const job = await network.tabs[1]!.lull.submit({
    name: 'Open',
    code,
    inputs: { items: [{}] },
    open: true,
    expiresAt: new Date(Date.now() + 14 * 86_400_000),
  });
  const response = await get(`/jobs/${job.id}/results`);
  const write = async () => {
    await network.tabs[1]!.kernel.stop();
    network.skip(16 * 86_400_000);
  };
  const stdout = { write, isTerminal: false, isDelivered: async () => true };
  let text = '';
  const read = async () => {
    for await (const chunk of response.body!) text += Buffer.from(chunk).toString();
  };
  await Promise.all([
    expect(read()).rejects.toThrow('terminated'),
    expect(lullWith({ stdout }, 'results', job.id)).rejects.toThrow('expired'),
  ]);
  expect(text).toContain('expired');
});

test('the gateway ends in an error where a failed item has no field for one', async () => {
  const { post, get } = await gatewayOn(await RunningNetwork.open('failure', 1));
  const failing = 'export default (n) => { if (n === 2) throw Error("bad"); return null; }';
  const response = await post('?form=json', { code: failing, inputs: '1\n2\n3\n' });
  let text = '';
  const read = async () => {
    for await (const chunk of response.body!) text += Buffer.from(chunk).toString();
  };
  await expect(read()).rejects.toThrow('terminated');
  const lines = 'null\n{"error":"Error: bad"}\nnull\n';
  expect(text).toBe(`${lines}{"code":"item-failed","message":"Item 1: Error: bad"}\n`);
  const path = `/jobs/${response.headers.get('Lull-Job')}/results`;
  expect(await (await get(`${path}?form=json&partial=on`)).text()).toBe(lines);
  expect(await (await get(`${path}?form=csv`)).text()).toContain('bad');
});

test('the gateway preserves the cells of a CSV and a workbook', async () => {
  const { post } = await gatewayOn(await RunningNetwork.open('gateway', 1));
  const streamed = await post('?form=csv', { code, table });
  expect(JSON.parse(streamed.headers.get('Lull-Notes')!)).toEqual([note]);
  expect(await streamed.text()).toBe(guarded);
  expect(await (await post('?form=csv&formulaGuard=off', { code, table })).text()).toBe(unguarded);
  expect(await (await post('', { code, table })).json()).toMatchObject({ notes: [note] });

  const workbook = await readFile(new URL('../data/text/testing/samples.xlsx', import.meta.url));
  const job = { code: 'export default (row) => [row.id, row.ok]', table: new Blob([workbook]) };
  expect(await (await post('', job)).json()).toMatchObject({
    code: 'bad-input',
    message: expect.stringContaining('sheet: "Samples"'),
  });
  expect(await (await post('?form=json', { ...job, sheet: 'Samples' })).text()).toBe(
    '["1.10",true]\n["1.1",false]\n',
  );
});
