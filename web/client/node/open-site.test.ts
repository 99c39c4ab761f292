import { X509Certificate } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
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
