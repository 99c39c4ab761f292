// lull gateway: HTTP on this machine, for programs in any language, until it is called off.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { pageScript } from 'virtual:gateway-page-script';
import { UsageError, type GatewayCommand } from '../arguments.ts';
import { Connection } from '../connection.ts';
import { identityOf, usualPlace } from '../identity-file.ts';
import { aboutGateway } from './about.ts';
import { Bodies } from './bodies.ts';
import type { GatewayCalls } from './in-page.ts';
import { gatewayServer } from './server.ts';

/** @throws SiteError where the site cannot be reached; UsageError where the port cannot be had */
export async function keepGateway(
  command: GatewayCommand,
  { env, stdin }: Pick<NodeJS.Process, 'env' | 'stdin'>,
  signal: AbortSignal,
): Promise<void> {
  const { host, port } = command;
  const token = randomBytes(24).toString('base64url');
  const bodies = new Bodies();
  const identity = await identityOf(command.identityFile ?? usualPlace(env));
  const page = new LastingPage(() =>
    Connection.through<GatewayCalls>({ script: pageScript, answering: bodies.answering }, command.url, identity),
  );
  const over = new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
    if (command.attached) stdin.on('end', resolve).on('error', resolve).resume();
  });
  const file = join(dirname(usualPlace(env)), 'gateway');
  let line = '';
  let url = '';
  const server = createServer(gatewayServer({ call: page.call, bodies, about: aboutGateway(command), token, url: () => url }));
  try {
    await Promise.race([page.call('network'), over]);
    server.listen(port, host);
    await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
      throw new UsageError(
        `The gateway cannot listen at ${host}, port ${port}: ${error.code === 'EADDRINUSE' ? 'another program does' : error.message}.`,
      );
    });
    url = `http://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`;
    line = `LULL_GATEWAY=${url.replace('//', `//lull:${token}@`)}\n`;
    await mkdir(dirname(file), { recursive: true });
    // Only its owner may read it; a file that is there already would keep its mode.
    await rm(file, { force: true });
    await writeFile(file, line, { mode: 0o600 });
    console.log(`The gateway is at ${url}; ${file} has its address with the token. Ctrl-C ends it.`);
    await over;
  } finally {
    // Another gateway may have written it since.
    if ((await readFile(file, 'utf8').catch(() => '')) === line) await rm(file, { force: true });
    // Older copies of lull.py share an attached gateway, so other scripts may still be reading their results.
    await Promise.race([new Promise((drained) => server.close(drained)), signal.aborted || once(signal, 'abort')]);
    server.closeAllConnections();
    await page.close();
  }
}

/** A page that is opened again where its browser has died. */
class LastingPage {
  #opening: Promise<Connection<GatewayCalls>> | undefined;

  constructor(private readonly open: () => Promise<Connection<GatewayCalls>>) {}

  readonly call: Connection<GatewayCalls>['call'] = (name, ...args) => this.#opened().then((connection) => connection.call(name, ...args));

  async close(): Promise<void> {
    await (await this.#opening?.catch(() => undefined))?.close();
  }

  async #opened(): Promise<Connection<GatewayCalls>> {
    this.#opening ??= this.open();
    const opening = this.#opening;
    const connection = await opening.catch((error: unknown) => {
      // The site may be back for the next request.
      if (this.#opening === opening) this.#opening = undefined;
      throw error;
    });
    if (!connection.isGone) return connection;
    if (this.#opening === opening) {
      this.#opening = undefined;
      await connection.close();
    }
    return this.#opened();
  }
}
