// Serves fixtures/machine.ts as a page, and files by name. The page can add files with PUT.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { bundledModule } from '../../web/dev/build/bundled-module.ts';

export async function serveMachine(
  files: Map<string, Uint8Array | string>,
): Promise<{ readonly url: string; close(): void }> {
  const script = await bundledModule(new URL('../fixtures/machine.ts', import.meta.url));
  const server = createServer((request, response) => {
    const name = request.url!.slice(1);
    if (request.method === 'PUT')
      void buffer(request).then((bytes) => response.end(void files.set(name, bytes)));
    else if (name === '')
      response
        .setHeader('content-type', 'text/html; charset=utf-8')
        .end(`<script type="module">${script}</script>`);
    else response.setHeader('cache-control', 'no-store').end(files.get(name));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close: () => server.close().closeAllConnections(),
  };
}
