import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { issueCertificate } from '../lan/issue-certificate.ts';
import { optionsFromEnvironment } from '../options-from-environment.ts';
import { serverUnderTest } from '../testing/server-under-test.ts';
import { selfSignedFingerprint } from './self-signed.ts';

const issue = () =>
  issueCertificate(
    ['127.0.0.1'],
    { notBefore: new Date(0), notAfter: new Date(Date.now() + 3_600_000) },
    false,
  );

test('a renewed certificate is served within a minute, once its key is there too', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lull-tls-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [TLS_CERT, TLS_KEY] = [join(folder, 'cert.pem'), join(folder, 'key.pem')];
  const [old, renewed] = [await issue(), await issue()];
  await Promise.all([writeFile(TLS_CERT, old), writeFile(TLS_KEY, old)]);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { tls } = optionsFromEnvironment({ TLS_CERT, TLS_KEY });
  const server = await serverUnderTest({}, { tls });
  onTestFinished(() => server.close());
  const expectServed = async (pem: string) => {
    const request = get(`https://127.0.0.1:${server.port}/config.json`, { ca: pem, agent: false });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    expect(await json(response)).toMatchObject({ fingerprint: selfSignedFingerprint(pem) });
  };

  await writeFile(TLS_CERT, renewed);
  vi.advanceTimersByTime(120_000);
  await expectServed(old);

  await writeFile(TLS_KEY, renewed);
  vi.advanceTimersByTime(60_000);
  await expectServed(renewed);
  expect(server.reports).toEqual([expect.stringContaining('Keeping the current certificate')]);
});
