import { X509Certificate } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { issueCertificate } from '../../../signaling/lan/issue-certificate.ts';
import { loopbackProxy } from '../../../signaling/testing/loopback-proxy.ts';
import { serverUnderTest } from '../../../signaling/testing/server-under-test.ts';
import { openSite } from './open-site.ts';
import { configureWebSockets, WebSocket } from './shims/web-socket.ts';
import { parseSiteUrl, type SiteAddress } from './site.ts';

async function openWebSocket(address: SiteAddress): Promise<void> {
  await configureWebSockets(address);
  const socket = new WebSocket(`${address.origin.replace('http', 'ws')}/directory`);
  await once(socket, 'open');
  socket.terminate();
}

test('requests and WebSockets use the proxy only if the site is out of direct reach', async () => {
  const server = await serverUnderTest();
  onTestFinished(() => server.close());
  const { url: HTTP_PROXY, requests } = await loopbackProxy(server.port);
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((
      host: string,
      _: object,
      reply: (error: Error | null, found?: object[]) => void,
    ) =>
      queueMicrotask(() =>
        host === 'lull.test'
          ? reply(new Error('not found'))
          : reply(null, [{ address: '127.0.0.1', family: 4 }]),
      )) as never);
  onTestFinished(() => lookup.mockRestore());
  for (const host of ['intranet.test', 'localhost', '127.0.0.1'])
    await openSite(parseSiteUrl(`http://${host}:${server.port}`), { HTTP_PROXY });
  expect(requests).toEqual([]);
  await openWebSocket((await openSite(parseSiteUrl('http://lull.test'), { HTTP_PROXY })).address);
  expect(requests).toContain('GET http://lull.test/config.json');
  expect(requests).toContain('CONNECT lull.test:80');
});

test.each([false, true])(
  'the certificate of --lan is trusted only by its fingerprint (CA: %s)',
  async (withAuthority) => {
    const pem = await issueCertificate(
      ['127.0.0.1'],
      {
        notBefore: new Date(0),
        notAfter: new Date(Date.now() + 3_600_000),
      },
      withAuthority,
    );
    const server = await serverUnderTest({}, { tls: { cert: pem, key: pem } });
    onTestFinished(() => server.close());
    const open = (LULL_CERTIFICATE: string) =>
      openSite(parseSiteUrl(`https://127.0.0.1:${server.port}`), { LULL_CERTIFICATE });
    await expect(open('')).rejects.toThrow('set LULL_CERTIFICATE');
    await expect(open('00')).rejects.toThrow('does not match');
    await openWebSocket((await open(new X509Certificate(pem).fingerprint256)).address);
  },
);

async function serverThat(respond: RequestListener): Promise<SiteAddress> {
  const server = createServer(respond).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return parseSiteUrl(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test.each([
  [308, 'redirects to https://lull.test. If that is the site, use its address.'],
  [403, 'responded with status 403, so it is not a Lull site or does not admit this machine.'],
  [200, 'responded, but is not a Lull site.'],
])('explains a response with status %i', async (status, message) => {
  const address = await serverThat(({ url }, response) =>
    response.writeHead(status, { Location: `https://lull.test${url}` }).end(),
  );
  await expect(openSite(address, {})).rejects.toThrow(message);
});

test('retries while a proxy reports that the site is down', async () => {
  const files: Record<string, string> = {
    '/config.json': JSON.stringify({ siteVersion: 'v', iceServers: [] }),
    '/boot.xml': '<boot/>',
  };
  let requests = 0;
  const address = await serverThat(({ url }, response) =>
    requests++ === 0 ? response.writeHead(503).end() : response.end(files[url!]),
  );
  expect((await openSite(address, {})).site.siteVersion).toBe('v');
});
