// Tests `start --lan`. Everything here listens on loopback.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { selfSignedFingerprint } from '../http/self-signed.ts';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { get as getByHttp } from 'node:http';
import { get } from 'node:https';
import type { NetworkInterfaceInfo } from 'node:os';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { sendThrough } from '../http/outbound-proxy.ts';
import { lanAddresses } from './lan-address.ts';
import { authorityOf, loadOrCreateLanCertificate } from './lan-certificate.ts';
import { setUpLan, formatLanInstructions } from './lan-setup.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';
import { modeOf, privateMode } from '../testing/file-modes.ts';

const at = (address: string, internal = false): NetworkInterfaceInfo[] => [
  {
    address,
    netmask: '255.255.255.0',
    family: 'IPv4',
    mac: '00:00:00:00:00:00',
    internal,
    cidr: null,
  },
  {
    address: 'fe80::1',
    netmask: 'ffff::',
    family: 'IPv6',
    mac: '00:00:00:00:00:00',
    internal,
    cidr: null,
    scopeid: 2,
  },
];

test.each([
  [
    'Linux',
    {
      lo: at('127.0.0.1', true),
      docker0: at('172.17.0.1'),
      'br-5f3a': at('172.18.0.1'),
      wlp2s0: at('192.168.1.20'),
      wg0: at('10.8.0.2'),
    },
  ],
  [
    'macOS',
    {
      lo0: at('127.0.0.1', true),
      utun3: at('10.9.0.2'),
      bridge100: at('192.168.64.1'),
      en0: at('192.168.1.20'),
    },
  ],
  [
    'Windows',
    {
      'vEthernet (WSL)': at('172.20.0.1'),
      'VirtualBox Host-Only Network': at('192.168.56.1'),
      Ethernet: at('169.254.3.4'),
      'Wi-Fi': at('192.168.1.20'),
    },
  ],
  [
    'a university, whose addresses are public',
    { eno1: at('141.20.1.5'), eno2: at('192.168.1.20') },
  ],
])('picks the interface of the local network on %s', (_system, cards) => {
  const found = lanAddresses(cards);
  expect(found[0]?.address).toBe('192.168.1.20');
  expect(found).toHaveLength(Object.keys(cards).filter((card) => !card.startsWith('lo')).length);
});

let folder: string;
let file: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-lan-'));
  file = join(folder, 'settings', 'certificate.pem');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const now = Date.UTC(2030, 0, 1);
const dayMs = 24 * 3_600_000;
const read = (pem: string) => new X509Certificate(pem);

test('creates a private certificate once, and renews it when dates or addresses require', async () => {
  const { pem, error } = await loadOrCreateLanCertificate(file, ['192.168.1.20'], now);
  expect([error, await modeOf(file)]).toEqual(['', privateMode]);
  expect(
    ['192.168.1.20', '192.168.1.21'].map((address) => read(pem).checkIP(address) !== undefined),
  ).toEqual([true, false]);
  expect(read(pem).checkHost('localhost')).toBe('localhost');
  expect((await loadOrCreateLanCertificate(file, ['192.168.1.20'], now + 300 * dayMs)).pem).toBe(
    pem,
  );
  expect(
    (await loadOrCreateLanCertificate(file, ['192.168.1.20'], now + 340 * dayMs)).pem,
  ).not.toBe(pem);

  // After a move to another network and back, the certificate has both addresses.
  const elsewhere = await loadOrCreateLanCertificate(file, ['10.1.2.3'], now + 340 * dayMs);
  expect((await loadOrCreateLanCertificate(file, ['192.168.1.20'], now + 341 * dayMs)).pem).toBe(
    elsewhere.pem,
  );
});

test('replaces an invalid certificate file, and serves a certificate even if it cannot be saved', async () => {
  const { pem } = await loadOrCreateLanCertificate(file, ['10.0.0.1'], now);
  await writeFile(file, pem.slice(0, pem.indexOf('-----BEGIN PRIVATE')));
  expect((await loadOrCreateLanCertificate(file, ['10.0.0.1'], now)).error).toBe('');
  expect(await readFile(file, 'utf8')).toContain('PRIVATE KEY');
  const unkept = await loadOrCreateLanCertificate(join(file, 'under-a-file'), ['10.0.0.1'], now);
  expect(unkept.error).toContain('Browsers will warn again');
  expect(read(unkept.pem).checkIP('10.0.0.1')).toBe('10.0.0.1');
});

test('listens only on an explicit HOST, and fails without any address', async () => {
  const cards = lanAddresses({ wlan0: at('192.168.1.20'), eth0: at('192.168.7.1') });
  const guessed = await setUpLan(cards, { host: '', tls: null }, file, now);
  expect([guessed.address, guessed.options.host]).toEqual(['192.168.1.20', '0.0.0.0']);
  const output = formatLanInstructions(guessed, 'https://192.168.1.20:8787', false);
  expect(output).toContain('try https://192.168.7.1:8787 (eth0)');
  const named = await setUpLan(cards, { host: '192.168.7.1', tls: null }, file, now);
  expect([named.address, named.options.host, named.others]).toEqual([
    '192.168.7.1',
    '192.168.7.1',
    [],
  ]);
  await expect(setUpLan([], { host: '', tls: null }, file, now)).rejects.toThrow(
    'not on a local network',
  );
});

test('redirects http to https', async () => {
  const { options } = await setUpLan([], { host: '127.0.0.1', tls: null }, file, Date.now());
  const server: ServerUnderTest = await serverUnderTest({}, options);
  try {
    const location = await new Promise<string | undefined>((resolve, reject) => {
      getByHttp(`http://127.0.0.1:${server.port}/jobs?x=1`, (answer) =>
        resolve(answer.resume().headers.location),
      ).on('error', reject);
    });
    expect(location).toBe(`https://127.0.0.1:${server.port}/jobs?x=1`);
    const status = await new Promise<number | undefined>((resolve, reject) => {
      get(location!, { ca: options.tls!.cert }, (answer) => resolve(answer.resume().statusCode)).on(
        'error',
        reject,
      );
    });
    expect(status).toBe(200);
  } finally {
    await server.close();
  }
});

test('offers a CA that certifies only this site, and whose key is not saved', async () => {
  const lan = await setUpLan(
    [],
    { host: '127.0.0.1', tls: null, withAuthority: true },
    file,
    Date.now(),
  );
  const server = await serverUnderTest({}, lan.options);
  onTestFinished(() => server.close());
  const url = new URL(`https://127.0.0.1:${server.port}/lull.crt`);
  expect(formatLanInstructions(lan, url.origin, false)).toContain(url.href);
  const response = await sendThrough(undefined, url, {
    ca: lan.options.authority,
    signal: new AbortController().signal,
  });
  expect(response.headers['content-type']).toBe('application/x-x509-ca-cert');
  const download = await text(response);
  expect(download.match(/BEGIN [A-Z ]+/g)).toEqual(['BEGIN CERTIFICATE']);

  const saved = await readFile(file, 'utf8');
  expect(selfSignedFingerprint(saved)).toHaveLength(64);
  const authority = read(download);
  expect([authority.ca, read(saved).ca]).toEqual([true, false]);
  expect(saved.match(/BEGIN PRIVATE KEY/g)).toHaveLength(1);
  expect(authority.checkPrivateKey(createPrivateKey(saved))).toBe(false);
  // DER: critical name constraints that permit localhost and 127.0.0.1/32.
  expect(authority.raw.toString('hex')).toContain(
    `551d1e0101ff041d301ba019300b8209${Buffer.from('localhost').toString('hex')}300a87087f000001ffffffff`,
  );
});

test('the certificate is self-signed until a CA is requested', async () => {
  const plain = read((await loadOrCreateLanCertificate(file, ['127.0.0.1'], now)).pem);
  expect([plain.issuer, plain.verify(plain.publicKey)]).toEqual([plain.subject, true]);
  const { pem } = await loadOrCreateLanCertificate(file, ['127.0.0.1'], now, true);
  expect(read(pem).checkIssued(read(authorityOf(pem)!))).toBe(true);
});
