// A reverse proxy on loopback for one test, with the mistakes that operators make.
import { once } from 'node:events';
import { createServer, get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';

export interface ProxyOptions {
  /** Default: true. */
  readonly appendsAddress?: boolean;
  readonly replacesHost?: boolean;
  /** Requests for WebSockets below this path are forwarded as plain ones. */
  readonly dropsUpgradeAt?: string;
  /** A Content-Security-Policy that it adds to the server's. */
  readonly addsPolicy?: string;
  readonly messageBytesMax?: number;
  /** Its own responses by path: a status, or JSON. */
  readonly responses?: Readonly<Record<string, number | object>>;
}

/** @returns the proxy's port */
export async function reverseProxy(port: number, options: ProxyOptions = {}): Promise<number> {
  const { appendsAddress = true, replacesHost, dropsUpgradeAt, responses = {} } = options;
  const headersOf = ({ headers, socket }: IncomingMessage) => {
    const addresses = [headers['x-forwarded-for'], appendsAddress && socket.remoteAddress];
    return {
      ...(addresses.some(Boolean) && { 'x-forwarded-for': addresses.filter(Boolean).join(', ') }),
      ...(!replacesHost && { host: headers.host! }),
      ...(headers.origin !== undefined && { origin: headers.origin }),
    };
  };
  const forward = (request: IncomingMessage, onResponse: (response: IncomingMessage) => void) =>
    get(`http://127.0.0.1:${port}${request.url}`, { headers: headersOf(request) }, onResponse);
  const server = createServer((request, response) => {
    const own = responses[request.url!];
    if (typeof own === 'number') response.writeHead(own).end();
    else if (own !== undefined) response.end(JSON.stringify(own));
    else
      forward(request, (answer) => {
        const policies = [answer.headers['content-security-policy'], options.addsPolicy];
        response.setHeader(
          'content-security-policy',
          policies.flat().filter((one) => one !== undefined),
        );
        answer.pipe(response.writeHead(answer.statusCode!));
      });
  });
  const sockets = new WebSocketServer({ noServer: true, maxPayload: options.messageBytesMax ?? 0 });
  server.on('upgrade', (request, raw, head) => {
    const refuse = (answer: IncomingMessage) =>
      void raw.end(`HTTP/1.1 ${answer.resume().statusCode} Refused\r\n\r\n`);
    raw.on('error', () => undefined);
    if (dropsUpgradeAt !== undefined && request.url!.startsWith(dropsUpgradeAt))
      return void forward(request, refuse);
    const upstream = new WebSocket(`ws://127.0.0.1:${port}${request.url}`, {
      headers: headersOf(request),
    });
    upstream.on('unexpected-response', (_, answer) => refuse(answer));
    upstream.on('open', () =>
      sockets.handleUpgrade(request, raw, head, (client) => {
        pipe(client, upstream);
        pipe(upstream, client);
      }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

function pipe(from: WebSocket, to: WebSocket): void {
  from.on('message', (data, binary) => to.send(data, { binary }));
  from.on('error', () => to.close()).on('close', () => to.close());
}
