// Serves pages from an origin other than the site's: a different host name (127.0.0.1) and port.
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface CrossOriginServer {
  readonly origin: string;
  close(): Promise<void>;
}

/** Returns whether it handled the request. */
export type RequestInterceptor = (request: IncomingMessage, response: ServerResponse) => boolean;

/** Only a page's own script can import modules; code that a test evaluates in the page cannot. */
const blank = `<!doctype html><meta charset="utf-8"><title>Another site</title>
<script>globalThis.importFrom = (url) => import(url);</script>`;

/** Serves `pages` by path. Any other path gets an empty page, unless `intercept` handles it. */
export async function startCrossOriginServer(
  pages: Readonly<Record<string, string>> = {},
  intercept: RequestInterceptor = () => false,
): Promise<CrossOriginServer> {
  const respond = (response: ServerResponse, path: string) =>
    response
      .writeHead(200, { 'Content-Type': path.endsWith('.js') ? 'text/javascript' : 'text/html' })
      .end(pages[path] ?? blank);
  const server = createServer((request, response) => {
    if (!intercept(request, response)) respond(response, (request.url ?? '/').split('?')[0]!);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
