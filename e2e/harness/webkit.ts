// A lone tab in WebKitGTK, driven by WebDriver on a virtual display. Debian's build has no WebRTC,
// so the tab gets a stand-in that never connects.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  createServer as createHttpServer,
  get,
  type IncomingMessage,
  type Server as HttpServer,
} from 'node:http';
import { connect, createServer, type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect } from '@playwright/test';

export interface WebKitTab {
  evaluate<Argument, Value>(
    run: (argument: Argument) => Value | Promise<Value>,
    argument?: Argument,
  ): Promise<Value>;
  close(): Promise<void>;
}

/** The driver cannot bind port 0 and report the result. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const standIn = `globalThis.RTCPeerConnection = class extends EventTarget {
  createDataChannel() { return { ordered: true }; }
  close() {}
};`;

/** WebDriver cannot run a script before a page's own, so a proxy adds the stand-in to the page. */
async function proxyWithStandIn(sitePort: number): Promise<HttpServer> {
  const proxy = createHttpServer(({ url, headers }, response) => {
    if (url === '/stand-in.js')
      return void response.setHeader('Content-Type', 'text/javascript').end(standIn);
    const relay = async (reply: IncomingMessage) => {
      const body = await buffer(reply);
      const { 'content-length': _, ...rest } = reply.headers;
      const script = '<script src="/stand-in.js"></script>';
      response.writeHead(reply.statusCode!, rest);
      response.end(url === '/' ? String(body).replace('<script', `${script}<script`) : body);
    };
    const fail = () => response.destroy();
    const plain = { ...headers, 'accept-encoding': 'identity' };
    return void get({ port: sitePort, path: url, headers: plain })
      .on('response', (reply) => void relay(reply).catch(fail))
      .on('error', fail);
  });
  proxy.on('upgrade', ({ url, headers }, socket) => {
    const site = connect(sitePort);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    site.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`);
    pipeline(socket, site, socket, () => undefined);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return proxy;
}

export async function openInWebKit(sitePort: number): Promise<WebKitTab> {
  const proxy = await proxyWithStandIn(sitePort);
  const port = await freePort();
  const driver = spawn('xvfb-run', ['--auto-servernum', 'WebKitWebDriver', `--port=${port}`], {
    env: { ...process.env, LANG: 'en_US.UTF-8', LANGUAGE: 'en_US' },
    stdio: 'ignore',
    detached: true,
  });
  await once(driver, 'spawn');
  const command = async <Value>(path: string, body?: object): Promise<Value> => {
    const request = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, request);
    const { value } = (await response.json()) as { value: Value };
    if (!response.ok) throw new Error(`WebKit: ${JSON.stringify(value)}`);
    return value;
  };
  const close = async () => {
    const exited = once(driver, 'exit');
    process.kill(-driver.pid!);
    await exited;
    proxy.close();
  };
  try {
    await expect(() => command('/status')).toPass({ timeout: 60_000 });
    const { sessionId } = await command<{ sessionId: string }>('/session', {
      capabilities: { alwaysMatch: { timeouts: { script: 120_000 } } },
    });
    const evaluate: WebKitTab['evaluate'] = (run, argument) =>
      command(`/session/${sessionId}/execute/sync`, {
        script: `return (${run.toString()})(arguments[0])`,
        args: [argument ?? null],
      });
    await command(`/session/${sessionId}/url`, {
      url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/`,
    });
    await expect(() => evaluate(() => globalThis.lull.ready)).toPass({ timeout: 60_000 });
    return { evaluate, close };
  } catch (error) {
    await close();
    throw error;
  }
}
