// `lull doctor` against the real server behind proxies. check-peers.test.ts covers the peers.
import { X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../client/node/connect.ts';
import { issueCertificate } from '../../../signaling/lan/issue-certificate.ts';
import { serverUnderTest } from '../../../signaling/testing/server-under-test.ts';
import type { OpenedSite } from '../../client/node/open-site.ts';
import type { CommandContext } from '../command-context.ts';
import type { DoctorCommand } from '../commands/doctor.ts';
import { passed, type Finding } from '../../client/node/doctor/finding.ts';
import { parseArguments } from '../parse-arguments.ts';
import { reverseProxy, type ProxyOptions } from '../testing/reverse-proxy.ts';
import { runDoctor } from './doctor.ts';

const dayMs = 86_400_000;

async function startSite(...settings: Parameters<typeof serverUnderTest>) {
  const server = await serverUnderTest(...settings);
  onTestFinished(() => server.close());
  return server.port;
}

const behind = async (port: number, options?: ProxyOptions) =>
  `http://127.0.0.1:${await reverseProxy(port, options)}`;

async function run(args: readonly string[], env = {}) {
  let output = '';
  let joined: OpenedSite | undefined;
  const stdout = { write: async (text: string) => void (output += text) };
  const exitCode = await runDoctor(
    parseArguments(['doctor', ...args], env) as DoctorCommand,
    { env, stdout, signal: new AbortController().signal } as unknown as CommandContext,
    async (opened) => {
      joined = opened;
      return [passed('A store.'), passed('A donor.')];
    },
  );
  return { exitCode, output, joined };
}

/** Each check's status, detail and remedy as one text. */
async function findings(url: string, env = {}): Promise<Record<string, unknown>> {
  const { exitCode, output } = await run([url, '--json'], env);
  const lines = output.trimEnd().split('\n');
  const entries = lines.map((line) => {
    const { check, status, detail, remedy } = JSON.parse(line) as Finding & { check: string };
    return [check, `${status}: ${detail} ${remedy ?? ''}`] as const;
  });
  return { exitCode, ...Object.fromEntries(entries) };
}

const like = (pattern: RegExp): unknown => expect.stringMatching(pattern);

test('a sound site passes every check, in the network of the invite link', async () => {
  const stun = { host: null, port: 0, publicPort: null };
  const url = await behind(await startSite({}, { proxyHops: 1, stun }));
  const key = 'ab'.repeat(32);
  const { exitCode, output, joined } = await run([], { LULL_URL: `${url}/#join=${key}` });
  expect(output.match(/^\S+ +\S+/gm)!.map((line) => line.split(/ +/))).toEqual(
    [
      'https',
      'version',
      'websockets',
      'headers',
      'address',
      'stun',
      'relay',
      'runtime',
      'webrtc',
      'store',
      'donors',
    ].map((check) => [check, 'ok']),
  );
  expect(output).toContain('of its quota is left');
  expect(output).not.toContain(key);
  expect([exitCode, joined?.address.networkKey]).toEqual([0, key]);
});

test.each<[ProxyOptions, string, RegExp]>([
  [{ dropsUpgradeAt: '/' }, 'websockets', /^failed.*directory.*404.*Upgrade/],
  [{ dropsUpgradeAt: '/peerjs' }, 'websockets', /^failed.*peerjs.*404.*Upgrade/],
  [{ replacesHost: true }, 'websockets', /^failed.*403.*Host header/],
  [{ addsPolicy: "default-src 'self'" }, 'headers', /^failed.*default-src 'self'.*Remove/],
  [{ appendsAddress: false }, 'address', /^failed.*forge.*append to X-Forwarded-For/],
  [{ messageBytesMax: 65_536 }, 'relay', /^failed.*binary WebSocket messages/],
])('finds the mistake %j', async (mistake, check, expected) => {
  const url = await behind(await startSite({}, { proxyHops: 1 }), mistake);
  expect(await findings(url)).toMatchObject({ exitCode: 1, [check]: like(expected) });
});

test('counts the proxies for TRUST_PROXY', async () => {
  const url = await behind(await reverseProxy(await startSite({}, { proxyHops: 1 })));
  expect((await findings(url))['address']).toMatch(/^failed.*Set TRUST_PROXY=2/);
});

test.each([
  [0, 0, /^warning.*no relay.*RELAY_GIB_PER_DAY/],
  [10_000, 1, /^failed.*quota is used up.*RELAY_GIB_PER_DAY/],
])('with a relay quota of %i bytes, exits with %i', async (relayBytesPerDayMax, exitCode, text) => {
  const url = `http://127.0.0.1:${await startSite({ relayBytesPerDayMax })}`;
  expect(await findings(url)).toMatchObject({ exitCode, relay: like(text) });
});

test('checks what it can of an older site, whose silent STUN server no relay makes up for', async () => {
  const silent = createSocket('udp4');
  await once(silent.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void silent.close());
  const responses = {
    '/config.json': { siteVersion: 'v', iceServers: [], stunPort: silent.address().port },
    '/health': { status: 'ok' },
  };
  expect(await findings(await behind(await startSite(), { responses }))).toMatchObject({
    exitCode: 1,
    version: like(/^failed.*an older protocol.*Upgrade the site/),
    websockets: like(/^ok/),
    address: like(/^skipped/),
    stun: like(/^failed.*cannot connect.*Open that UDP port/),
    relay: like(/^warning/),
    donors: like(/^skipped/),
  });
});

test('a site with a newer protocol fails the check, and commands refuse it, with the same remedy', async () => {
  const responses = { '/config.json': { siteVersion: 'v', iceServers: [], protocol: '9999.1' } };
  const url = await behind(await startSite(), { responses });
  const refusal = /newer protocol \(9999\.1\).*\(protocol \d+\.\d+\).*pip install.*npm install/;
  expect(await findings(url)).toMatchObject({ exitCode: 1, version: like(refusal) });
  await expect(connect(url, { identity: '5'.repeat(64) })).rejects.toMatchObject({
    code: 'refused',
    message: like(refusal),
  });
});

test("the server's text neither controls the terminal nor adds a line", async () => {
  const responses = { '/health': { version: '1\u001B[2J\u009B\u202E\nrelay ok' } };
  const url = await behind(await startSite({}, { proxyHops: 1 }), { responses });
  for (const flags of [[], ['--json']])
    expect((await run([url, ...flags])).output).toContain(
      'Lull 1\uFFFD[2J\uFFFD\uFFFD\uFFFDrelay ok',
    );
});

test('a site that cannot be opened exits with 3, and the remedy fits the cause', async () => {
  const url = await behind(await startSite(), { responses: { '/config.json': 401 } });
  expect(await findings(url)).toEqual({ exitCode: 3, https: like(/^failed.*401.*no login/) });
  expect((await findings(url.replace('http', 'https')))['https']).toMatch(/does not serve https/);
  const moved = await behind(await startSite(), { responses: { '/config.json': 308 } });
  expect((await findings(moved))['https']).toMatch(/Use the final address/);
});

test.each([
  [60, true, /^warning.*self-signed/],
  [60, false, /^failed.*LULL_CERTIFICATE.*public certificate/],
  [5, true, /^warning.*expires on.*Renew/],
  [-1, true, /^failed.*expired.*Renew/],
])('a certificate with %i days left (pinned: %s)', async (days, isPinned, expected) => {
  const notAfter = new Date(Date.now() + days * dayMs);
  const notBefore = new Date(notAfter.getTime() - 90 * dayMs);
  const pem = await issueCertificate(['127.0.0.1'], { notBefore, notAfter }, false);
  const port = await startSite({}, { tls: { cert: pem, key: pem } });
  const env = { LULL_CERTIFICATE: isPinned ? new X509Certificate(pem).fingerprint256 : '' };
  expect((await findings(`https://127.0.0.1:${port}`, env))['https']).toMatch(expected);
});
