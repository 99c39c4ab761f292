// What the command line and the gateway submit comes back from donors as written, in virtual time.
import { once } from 'node:events';
import { readFile, stat } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { RunningNetwork } from '../client/node/testing/running-network.ts';
import { gatewayServer } from './gateway/server.ts';
import { terminalWith } from './testing/terminal-with.ts';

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
  expect((await stat(pathOf('identity'))).mode & 0o077).toBe(0);
  expect(await readFile(pathOf('identity'), 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
});

test('lull map, and lull results on a new connection, preserve cells', async () => {
  const { lull } = await terminalWith({ 'genes.csv': table, 'job.mjs': code });
  const { stdout, stderr } = await lull('map', 'job.mjs', '--table', 'genes.csv');
  expect(stdout).toBe(guarded);
  expect(stderr).toContain(note);
  const [id] = /[0-9a-f]{64}/.exec(stderr)!;
  expect((await lull('results', id, '--csv', '--no-formula-guard')).stdout).toBe(unguarded);
});

test('the gateway preserves the cells of a CSV and a workbook', async () => {
  const net = await (await RunningNetwork.open('gateway', 1)).inNode();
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
  const post = (query: string, fields: Record<string, string | Blob>) => {
    const body = new FormData();
    for (const [name, value] of Object.entries(fields)) body.set(name, value);
    const headers = { authorization: 'Bearer secret' };
    return fetch(`${origin}/jobs${query}`, { method: 'POST', body, headers });
  };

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
