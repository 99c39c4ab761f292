import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dormantNetworkOf } from '../web/protocol/signaling/tracker.ts';
import { connectToPeerServer, join, sendJoin, testPeer } from './testing/client.ts';
import { serverUnderTest } from './testing/server-under-test.ts';

const network = 'ab'.repeat(32);
const member = { headers: { 'Lull-Network': network } };

async function privateSite(...[limits, options]: Parameters<typeof serverUnderTest>) {
  const server = await serverUnderTest(limits, {
    onlyNetwork: Promise.resolve(network),
    ...options,
  });
  onTestFinished(() => server.close());
  return server;
}

test.each(['public', 'cd'.repeat(32), `${network}/other`])(
  'a private site refuses a tab of the network %s',
  async (other) => {
    const { wsUrl } = await privateSite();
    const socket = await sendJoin(wsUrl, testPeer(), { network: other });
    expect(await socket.next('refused')).toMatchObject({ code: 'private' });
    await socket.closed;
  },
);

test('it admits its own tabs, also dormant ones, and introduces them', async () => {
  const { wsUrl } = await privateSite();
  await join(wsUrl, testPeer(), { network: dormantNetworkOf(network) });
  const peer = testPeer();
  // A tab opens both sockets at once.
  const introductions = await connectToPeerServer(wsUrl, peer);
  await join(wsUrl, peer, { network });
  expect(await introductions.nextWhere(() => true, 'a frame')).toEqual({ type: 'OPEN' });
});

test('it introduces nobody who has not joined', async () => {
  const { wsUrl } = await privateSite({ joinMs: 50 });
  const introductions = await connectToPeerServer(wsUrl, testPeer());
  expect(await introductions.nextWhere(() => true, 'a frame')).toMatchObject({ type: 'ERROR' });
  await introductions.closed;
});

test('only members get its packages, its metrics and the details of its health', async () => {
  const packagesDirectory = await mkdtemp(joinPath(tmpdir(), 'lull-private-'));
  onTestFinished(() => rm(packagesDirectory, { recursive: true }));
  await writeFile(joinPath(packagesDirectory, 'six-1-py3-none-any.whl'), 'wheel');
  const site = await privateSite({}, { packagesDirectory });
  const statusOf = async (path: string, init?: RequestInit) => (await site.get(path, init)).status;
  for (const path of ['/engines/packages/six-1-py3-none-any.whl', '/metrics', '/turn.json']) {
    expect(await statusOf(path)).toBe(403);
    expect(await statusOf(path, { headers: { 'Lull-Network': 'public' } })).toBe(403);
    expect(await statusOf(path, member)).toBe(200);
  }
  expect(await statusOf('/reports', { method: 'POST', body: '{}' })).toBe(403);
  expect(await (await site.get('/health')).json()).toEqual({ status: 'ok' });
  expect(await (await site.get('/health', member)).json()).toMatchObject({ peers: 0 });
  expect(await (await site.get('/config.json')).text()).not.toContain(network);
  expect(await statusOf('/')).toBe(200);
});
