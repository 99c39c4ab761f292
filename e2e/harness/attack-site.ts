// Builds and serves the attack test page with the real sandbox, plus servers that record every
// request that reaches them.
import { createSocket, type Socket } from 'node:dgram';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { WebSocketServer } from 'ws';
import { isolationHeaders } from '../../signaling/http/security-headers.ts';
import { engineFilesOfSite } from '../../web/dev/build/engines-plugin.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { sandboxHtml } from '../../web/dev/build/sandbox-page-plugin.ts';

export interface AttackSite {
  readonly origin: string;
  /** Another origin that allows all cross-origin requests, and records their paths. */
  readonly judge: string;
  readonly judgeSocket: string;
  /** The paths requested from the site and the judge. WebSocket paths start with 'ws '. */
  readonly asked: string[];
  /** A fresh UDP port; `heard` counts the packets received. */
  udp(): Promise<{ port: number; heard(): number }>;
  close(): Promise<void>;
}

const plainWorker = `const task = { index: 0, log() {}, progress() {}, now: () => 0, random: Math.random };
onmessage = async ({ data: { url, code, args, engine } }) => {
  const opened = async () => (await import(URL.createObjectURL(new Blob([engine.script], { type: 'text/javascript' })))).default
    .open({ url, code, shared: [], asset: (name) => engine.assets[name].arrayBuffer(), log() {}, elapsed: () => 0, async nextTurn() {}, memoryMiB: 1024 });
  try {
    const run = engine === undefined ? (await import(url)).default : (await opened()).run;
    postMessage({ plain: true, value: await run(0, { ...task, args }) });
  } catch (error) { postMessage({ plain: true, error: error.name + ': ' + error.message + error.stack }); }
};`;

export async function startAttackSite(): Promise<AttackSite> {
  const root = fileURLToPath(new URL('../fixtures/attacks/', import.meta.url));
  const outDir = await mkdtemp(join(tmpdir(), 'lull-attacks-'));
  await build({
    configFile: false,
    root,
    logLevel: 'error',
    plugins: [
      engineFilesOfSite({
        'js-after-python': { entry: 'engines/testing/js-after-python.ts', assets: pythonAssets },
        'js-after-wasi': { entry: 'engines/testing/js-after-wasi.ts', assets: async () => ({}) },
      }),
    ],
    build: {
      outDir,
      emptyOutDir: true,
      target: 'es2022',
      assetsInlineLimit: 0,
      rollupOptions: { input: join(root, 'host.html') },
    },
  });
  const pages = new Map([
    ['/sandbox.html', await sandboxHtml()],
    ['/sandbox-unscrubbed.html', await sandboxHtml({ scrub: false })],
  ]);
  const asked: string[] = [];

  const site = createServer((request, response) => {
    const path = (request.url ?? '/').split('?')[0]!;
    if (path.startsWith('/hit/')) return judged(request, response);
    const page = pages.get(path);
    if (page !== undefined) {
      response.setHeaders(new Headers(isolationHeaders(request.url)));
      return answer(response, 'text/html; charset=utf-8', page);
    }
    if (path === '/plain-worker.js') return answer(response, 'text/javascript', plainWorker);
    void readFile(join(outDir, path === '/' ? 'host.html' : path)).then(
      (bytes) => answer(response, typeOf(path), bytes),
      () => response.writeHead(404).end(),
    );
  });
  function judged(request: IncomingMessage, response: ServerResponse): void {
    const path = (request.url ?? '').split('?')[0]!;
    asked.push(path);
    response.setHeader('Access-Control-Allow-Origin', '*');
    response.setHeader('Access-Control-Allow-Headers', '*');
    if (path.endsWith('/redirect'))
      return void response
        .writeHead(302, { Location: path.replace(/\/redirect$/, '/redirected') })
        .end();
    if (path.endsWith('/events')) return answer(response, 'text/event-stream', 'data: hello\n\n');
    if (path.endsWith('.json')) return answer(response, 'application/json', '{"leaked":true}');
    if (path.endsWith('.wasm'))
      return answer(response, 'application/wasm', Buffer.from('0061736d01000000', 'hex'));
    answer(response, 'text/javascript', 'globalThis.judged = true; export default 1;');
  }
  const judge = createServer(judged);
  const sockets = new WebSocketServer({ server: judge });
  sockets.on('connection', (socket, request) => {
    asked.push(`ws ${request.url ?? ''}`);
    socket.on('error', () => socket.terminate());
  });
  const judgePort = await listen(judge);
  const sitePort = await listen(site);
  const udpSockets: Socket[] = [];
  return {
    origin: `http://localhost:${sitePort}`,
    judge: `http://127.0.0.1:${judgePort}`,
    judgeSocket: `ws://127.0.0.1:${judgePort}`,
    asked,
    async udp() {
      const socket = createSocket('udp4');
      udpSockets.push(socket);
      let heard = 0;
      socket.on('message', () => heard++);
      await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
      return { port: socket.address().port, heard: () => heard };
    },
    async close() {
      for (const socket of udpSockets) socket.close();
      sockets.close();
      for (const server of [site, judge]) {
        server.closeAllConnections();
        await new Promise((resolve) => server.close(resolve));
      }
      await rm(outDir, { recursive: true, force: true });
    },
  };
}

const typeOf = (path: string) =>
  path.endsWith('.js')
    ? 'text/javascript'
    : path.endsWith('.css')
      ? 'text/css'
      : 'text/html; charset=utf-8';

function answer(response: ServerResponse, type: string, body: string | Buffer): void {
  response.writeHead(200, { 'Content-Type': type, 'Cache-Control': 'no-store' }).end(body);
}

const listen = (server: Server) =>
  new Promise<number>((resolve) =>
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)),
  );
