// A proxy in front of a site that simulates a slow or unreliable connection. WebSockets pass
// unhindered.
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { pipeline, type Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

const pieceBytes = 16_384;
/** The line makes up for this much delay, so that a late timer does not lower the rate. */
const catchUpMs = 200;

export class SiteLine {
  /** The line's rate, which all responses share. */
  bytesPerSecond = Infinity;
  /** The first response for each file of an engine breaks off after this share of it. */
  breaksAt = Infinity;
  /** The bytes of all responses' bodies, as they were sent. */
  carriedBytes = 0;
  /** The bytes of engine files that the line has carried. `engineSizes` has their sizes by path. */
  engineBytes = 0;
  readonly engineSizes = new Map<string, number>();
  #freeAt = 0;
  readonly #server = createServer((from, to) => this.#forward(from, to));

  private constructor(private readonly sitePort: number) {
    this.#server.on('upgrade', (from, socket) => this.#tunnel(from, socket));
  }

  static async open(sitePort: number): Promise<SiteLine> {
    const line = new SiteLine(sitePort);
    await once(line.#server.listen(0, '127.0.0.1'), 'listening');
    return line;
  }

  get url(): string {
    return `http://localhost:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #forward(from: IncomingMessage, to: ServerResponse): void {
    const { url: path = '/', method, headers } = from;
    const fail = () => to.destroy();
    const onReply = (reply: IncomingMessage) => void this.#carry(path, reply, to).catch(fail);
    from.pipe(request({ port: this.sitePort, path, method, headers }, onReply).on('error', fail));
  }

  async #carry(path: string, reply: IncomingMessage, to: ServerResponse): Promise<void> {
    const body = Buffer.concat(await reply.toArray());
    const isEngine = path.startsWith('/engines/');
    const isFirst = isEngine && !this.engineSizes.has(path);
    if (isFirst) this.engineSizes.set(path, body.length);
    // The browser's HTTP cache would hide whether the page has stored an engine.
    const caching = isEngine && { 'cache-control': 'no-store' };
    to.writeHead(reply.statusCode!, { ...reply.headers, ...caching });
    for (let at = 0; at < body.length && !to.destroyed; at += pieceBytes) {
      if (isFirst && at >= this.breaksAt * body.length) return void to.socket?.end();
      const piece = body.subarray(at, at + pieceBytes);
      const now = performance.now();
      this.#freeAt =
        Math.max(this.#freeAt, now - catchUpMs) + (1_000 * piece.length) / this.bytesPerSecond;
      if (this.#freeAt > now) await sleep(this.#freeAt - now);
      to.write(piece);
      this.carriedBytes += piece.length;
      if (isEngine) this.engineBytes += piece.length;
    }
    to.end();
  }

  #tunnel({ url, headers }: IncomingMessage, socket: Duplex): void {
    const site = connect(this.sitePort, 'localhost');
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    site.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`);
    pipeline(socket, site, socket, () => undefined);
  }
}
