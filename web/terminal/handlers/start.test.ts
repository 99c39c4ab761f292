// `lull start` with the real server on loopback. Only the store's process is replaced.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { TestSocket } from '../../../signaling/testing/client.ts';
import { makeSite } from '../../../signaling/testing/server-under-test.ts';
import { openSite } from '../../client/node/open-site.ts';
import { siteFetch } from '../../client/node/site.ts';
import type { ServeTask } from '../../client/node/store/store-messages.ts';
import type { CommandContext } from '../command-context.ts';
import type { ServeCommand } from '../commands/site.ts';
import { parseArguments } from '../parse-arguments.ts';
import { publicSite } from './public-site.ts';
import { runSite } from './start.ts';

let onJoin: (task: ServeTask) => void;
vi.mock('../../client/node/store/store-process.ts', () => ({
  isRunning: async () => false,
  runStoreProcess: (task: ServeTask, signal: AbortSignal) => (onJoin(task), once(signal, 'abort')),
}));

async function start(args: readonly string[], settings: Record<string, string> = {}) {
  const site = await makeSite();
  onTestFinished(() => site.remove());
  const log = vi.spyOn(console, 'log').mockReturnValue();
  const [stderr, interrupt] = [new PassThrough(), new AbortController()];
  const env = {
    SITE_DIRECTORY: site.directory,
    XDG_DATA_HOME: site.directory,
    PYTHON_MIRROR: 'off',
    REGISTRY_NPM: 'off',
    REGISTRY_PYPI: 'off',
    ...settings,
  };
  const joined = new Promise<ServeTask>((resolve) => (onJoin = resolve));
  const running = runSite(
    parseArguments(['start', '--port', '0', ...args], {}) as ServeCommand,
    { env, stderr, signal: interrupt.signal } as unknown as CommandContext,
  );
  onTestFinished(async () => {
    interrupt.abort();
    await running;
    log.mockRestore();
  });
  return { ...(await joined), warnings: String(stderr.read() ?? '') };
}

test('--public runs a site and a store for that address, in one folder', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'lull-public-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const operator = 'ab'.repeat(32);
  await writeFile(join(directory, 'operator.pub'), operator);
  const { address, site, folder, warnings } = await start([
    '--public=https://lull.test',
    `--directory=${directory}`,
  ]);
  expect({ folder, warnings }).toEqual({ folder: directory, warnings: '' });
  expect(site).toMatchObject({
    operator,
    iceServers: [{ urls: [expect.stringMatching(/^stun:lull\.test:\d+$/)] }],
  });
  const socket = `${address.origin.replace('http', 'ws')}/directory`;
  await TestSocket.open(socket, { origin: 'https://lull.test' });
});

test.each([
  { flag: '--store', strangersGet: 200 },
  { flag: '--invite', strangersGet: 403 },
  { flag: '--private', strangersGet: 403 },
])('with $flag, a stranger gets status $strangersGet', async ({ flag, strangersGet }) => {
  const { address } = await start([flag]);
  expect((await fetch(`${address.origin}/metrics`)).status).toBe(strangersGet);
  const joining = openSite({ origin: address.origin, networkKey: null }, {});
  expect(
    await joining.then(
      () => 200,
      ({ code }) => code === 'refused' && 403,
    ),
  ).toBe(strangersGet);
  expect((await siteFetch({ ...address, proxy: undefined })('/metrics')).status).toBe(200);
});

test('--store warns of its missing public address only if others can reach the site', async () => {
  expect((await start(['--store'], { TRUST_PROXY: '1' })).warnings).toContain('--public');
  expect((await start(['--store'])).warnings).toBe('');
});

test.each([
  [{}, { TRUST_PROXY: '1', CACHE_DIRECTORY: tmpdir() }],
  [{ TRUST_PROXY: '2', CACHE_DIRECTORY: 'c' }, {}],
  [{ TLS_CERT: 'c' }, { HOST: '::', PORT: '443', CACHE_DIRECTORY: tmpdir() }],
])('to the settings %o, --public adds %o', (env, added) => {
  expect(publicSite('https://lull.test', tmpdir(), env).environment).toEqual({
    ...env,
    ...added,
    ORIGINS: 'https://lull.test,',
  });
});

test.each([
  [['lull.test'], 'an https address such as https://'],
  [['http://lull.test'], 'an https address such as https://'],
  [['https://lab.test/lull'], 'a host name of its own'],
  [['https://lull.test', '--lan'], 'either --lan or --public'],
])('refuses --public %j', (args, message) => {
  expect(() => parseArguments(['start', '--public', ...args], {})).toThrow(message);
});

const notify = '--notify=http://127.0.0.1:1/secret';
const owner = 'ab'.repeat(32);
test.each([
  [[], 'all'],
  [['--public=https://lull.test'], undefined],
  [['--public=https://lull.test', `--notify-for=${owner}`], [owner]],
])('--notify with %j reports the jobs of %j', async (args, owners) => {
  const { warnings, ...task } = await start([notify, ...args]);
  expect(task.alertsFor).toEqual(owners);
  expect(warnings.includes('Add --notify-for')).toBe(owners === undefined);
  expect(JSON.stringify(task) + warnings).not.toContain('secret');
});

test('a malformed address or owner is refused, without repeating the address', () => {
  expect(() => parseArguments(['share'], { LULL_NOTIFY: 'ntfy.test/secret' })).toThrow(
    /^LULL_NOTIFY must be an address(?!.*secret)/,
  );
  expect(() => parseArguments(['store', notify, '--notify-for=Ada'], {})).toThrow('64 hex digits');
});
