import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { SitePackages } from '../sdk/runtimes/site-packages.ts';
import { parseSiteUrl, siteFetch } from './site.ts';

test('a package reports its progress as it arrives, and resumes after a break', async () => {
  const six = { name: 'six', file_name: 'six.whl', sha256: '', imports: [], depends: [] };
  let first: ServerResponse | undefined;
  const server = createServer(({ url, headers }, response) => {
    if (url!.endsWith('.json')) response.end(JSON.stringify({ packages: { six } }));
    else if (headers.range === 'bytes=3-')
      response.writeHead(206, { 'Content-Range': 'bytes 3-6/7' }).end('heel');
    else (first = response).writeHead(200, { 'Content-Length': 7 }).write('a w');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const address = parseSiteUrl(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);

  const progress: string[] = [];
  const site = await SitePackages.open(siteFetch(address));
  const file = await site.file(six, (doneBytes, totalBytes) => {
    progress.push(`${doneBytes}/${totalBytes}`);
    first!.destroy();
  });
  expect(await (file as File).text()).toBe('a wheel');
  expect(progress).toEqual(['3/7', '7/7']);
});
