import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { issueCertificate } from '../lan/issue-certificate.ts';
import { loopbackProxy } from '../testing/loopback-proxy.ts';
import { serverUnderTest } from '../testing/server-under-test.ts';
import { sendThrough, proxyFor } from './outbound-proxy.ts';

test.each([
  ['https://a.test', { HTTPS_PROXY: 'http://p:1', HTTP_PROXY: 'http://q' }, 'http://p:1/'],
  ['http://a.test', { HTTPS_PROXY: 'http://p:1', HTTP_PROXY: 'https://q' }, 'https://q/'],
  ['https://a.test', { https_proxy: 'p:1', HTTPS_PROXY: 'q' }, 'http://p:1/'],
  ['https://a.test', { HTTPS_PROXY: 'socks5://p' }, undefined],
  ['https://a.test', { HTTPS_PROXY: '' }, undefined],
])('%s with %o uses the proxy %s', (url, env, proxy) => {
  expect(proxyFor(new URL(url), env)?.href).toBe(proxy);
});

test.each([
  ['*', 'a.test', true],
  ['b.test, A.test', 'cdn.a.test', true],
  ['.a.test', 'a.test', true],
  ['*.a.test', 'cdn.a.test', true],
  ['a.test', 'data.test', false],
  ['a.test:443', 'a.test', true],
  ['a.test:443', 'a.test:8443', false],
  ['::1', '[::1]', true],
  ['10.0.0.0/8', '10.1.2.3', true],
  ['10.0.0.0/8,10.0.0.0/99', 'a.test', false],
])('NO_PROXY=%s exempts %s: %s', (NO_PROXY, host, isExempt) => {
  const proxy = proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: 'p', NO_PROXY });
  expect(proxy === undefined).toBe(isExempt);
});

test('https is tunnelled, and the certificate must match the requested host', async () => {
  const pem = await issueCertificate(
    ['127.0.0.1'],
    {
      notBefore: new Date(0),
      notAfter: new Date(Date.now() + 3_600_000),
    },
    true,
  );
  const server = await serverUnderTest({}, { tls: { cert: pem, key: pem } });
  onTestFinished(() => server.close());
  const proxy = await loopbackProxy(server.port);
  const get = (host: string) =>
    sendThrough(new URL(proxy.url), new URL(`https://${host}:${server.port}/health`), {
      ca: pem,
      signal: new AbortController().signal,
    });
  expect((await get('127.0.0.1')).resume().statusCode).toBe(200);
  expect(proxy.requests).toEqual([`CONNECT 127.0.0.1:${server.port}`]);
  await expect(get('127.0.0.2')).rejects.toThrow('does not match');
});

test('the password reaches the proxy, and a request to a silent proxy can be aborted', async () => {
  const request = new AbortController();
  let received = '';
  const proxy = createServer((socket) =>
    socket.once('data', (data) => {
      received = String(data);
      request.abort();
    }),
  );
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const host = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await expect(
    sendThrough(new URL(`http://ada:p%40ss@${host}`), new URL(`https://${host}`), {
      signal: request.signal,
    }),
  ).rejects.toThrow('aborted');
  expect(received).toContain(`Proxy-Authorization: Basic ${btoa('ada:p@ss')}`);
});
