// Implements `lull gateway`: serves the HTTP API on this machine until interrupted.
import { randomBytes } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import type { NodeNet } from '../../client/node/connect.ts';
import { configFolder } from '../../client/node/folders.ts';
import { UsageError } from '../commands/definition.ts';
import type { GatewayCommand } from '../commands/gateway.ts';
import {
  connectFor,
  exitCodes,
  untilInterrupted,
  type CommandContext,
} from '../command-context.ts';
import { succeedsInTime } from '../handlers/job-waits.ts';
import { gatewayInfoOf } from './gateway-info.ts';
import { gatewayServer } from './server.ts';

/**
 * Returns the exit code.
 * @throws LullError if the site cannot be reached; UsageError if the port is not available
 */
export async function runGateway(
  command: GatewayCommand,
  context: CommandContext,
  stdin: Readable,
): Promise<number> {
  const { host, port, local } = command;
  const { signal } = context;
  const token = randomBytes(24).toString('base64url');
  // An embedded site is chosen only at startup: work must not silently move from a site to this
  // machine.
  const first = await connectFor(command, context, { embed: true, local });
  const connection = reconnecting(first, () =>
    connectFor(command, context, { embed: first.embedded, local }),
  );
  const detached = new AbortController();
  const detach = () => detached.abort();
  if (command.attached) stdin.on('end', detach).on('error', detach).resume();
  // Unlike a promise, a signal forgets those who have stopped waiting for it.
  const stopping = AbortSignal.any([signal, detached.signal]);
  setMaxListeners(Infinity, stopping);
  const file = join(configFolder(context.env), 'gateway');
  let line = '';
  let url = '';
  let exitCode: number;
  const unfinished = new Set<Promise<unknown>>();
  const delayExit = (work: Promise<unknown>) => {
    const settled: Promise<unknown> = Promise.allSettled([work]).then(() =>
      unfinished.delete(settled),
    );
    unfinished.add(settled);
  };
  const app = gatewayServer({
    net: connection.current,
    about: gatewayInfoOf(command),
    delayExit,
    // No client can return to a gateway that is shutting down.
    gracePeriod: (ms) =>
      delay(ms, undefined, { ref: false, signal: stopping }).catch(() => undefined),
    token,
    url: () => url,
  });
  // A large upload may take longer than Node's default of five minutes.
  const server = createServer({ requestTimeout: 0 }, app);
  try {
    server.listen(port, host);
    await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
      throw new UsageError(
        `The gateway cannot listen on ${host}, port ${port}: ${error.code === 'EADDRINUSE' ? 'the port is already in use' : error.message}.`,
      );
    });
    url = `http://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`;
    line = `LULL_GATEWAY=${url.replace('//', `//lull:${token}@`)}\n`;
    await mkdir(dirname(file), { recursive: true });
    // Only the owner may read the file. An existing file would keep its mode, so it is removed
    // first.
    await rm(file, { force: true });
    await writeFile(file, line, { mode: 0o600 });
    console.log(
      `The gateway is at ${url}; its address and token are in ${file}. Press Ctrl-C to stop.`,
    );
    if (!stopping.aborted) await once(stopping, 'abort');
  } finally {
    // Another gateway may have written it since.
    if ((await readFile(file, 'utf8').catch(() => '')) === line) await rm(file, { force: true });
    // A script's last requests, such as acknowledgements, may still be in progress.
    const drained = new Promise((resolve) => server.close(resolve)).then(() =>
      Promise.all(unfinished),
    );
    await Promise.race([drained, signal.aborted || once(signal, 'abort')]);
    server.closeAllConnections();
    const net = await connection.last();
    exitCode = net === undefined ? exitCodes.success : await handOver(net, signal);
  }
  return exitCode;
}

/**
 * Clients were given the ids of jobs and files, so the gateway outlasts its script or a first Ctrl-C
 * until other peers have them. Returns the exit code.
 */
async function handOver(net: NodeNet, signal: AbortSignal): Promise<number> {
  const closing = net.close({ wait: true });
  if (signal.reason === exitCodes.interrupted) await closing;
  else await Promise.race([closing, untilInterrupted(signal)]);
  // A file may have been copied since it was last checked.
  await succeedsInTime(net.soleCopies());
  await net.close({ wait: false });
  const { jobs, files } = await net.soleCopies();
  return jobs.length + files.length === 0 ? exitCodes.success : exitCodes.failed;
}

/** Reconnects on the next request after the connection has ended. */
function reconnecting(first: NodeNet, open: () => Promise<NodeNet>) {
  let opening: Promise<NodeNet> | undefined;
  const reset = () => (opening = undefined);
  const use = (next: Promise<NodeNet>) => {
    next.then((net) => net.closed).then(reset, reset);
    return (opening = next);
  };
  void use(Promise.resolve(first));
  return {
    current: () => opening ?? use(open()),
    last: async () => opening?.catch(() => undefined),
  };
}
