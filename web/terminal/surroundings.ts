// The context that every command receives (streams, environment, signal), the exit codes, and helpers for connecting to a site.
import type { NodeConnectOptions, NodeNet } from '../node/connect.ts';
import type { Environment } from '../node/folders.ts';
import { identityOf } from '../node/identity-file.ts';
import type { OfSite } from './commands/site-flags.ts';
import { harmless } from './item-report.ts';
import type { Output } from './output.ts';

export const exitCodes = {
  success: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  outputFailed: 4,
  hungUp: 129,
  interrupted: 130,
  brokenPipe: 141,
  terminated: 143,
} as const;

export interface Surroundings {
  readonly stdin: AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Pick<Output, 'isTerminal' | 'write'>;
  readonly stderr: NodeJS.WriteStream;
  readonly env: Environment;
  /** Aborted by SIGINT, SIGTERM or SIGHUP; its reason is the exit code. */
  readonly signal: AbortSignal;
  /** @throws LullError */
  connect(url: string | undefined, options: NodeConnectOptions): Promise<NodeNet>;
}

export const sayTo =
  ({ stderr }: Pick<Surroundings, 'stderr'>) =>
  (message: string): void =>
    void stderr.write(`lull: ${harmless(message)}\n`);

/** Resolves with the exit code when a signal arrives. */
export const calledOff = (signal: AbortSignal): Promise<number> =>
  new Promise((resolve) => {
    const end = () => resolve(signal.reason as number);
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });

/** Starts an embedded site only if `options.embed` is set. @throws LullError */
export async function connectFor(
  { url, identityFile, quiet }: OfSite,
  around: Pick<Surroundings, 'connect' | 'stderr' | 'signal'>,
  options: Pick<NodeConnectOptions, 'embed' | 'local'> = {},
): Promise<NodeNet> {
  const onNotice = quiet ? () => undefined : sayTo(around);
  return around.connect(url, { identity: await identityOf(identityFile), signal: around.signal, onNotice, embed: false, ...options });
}

/** Runs `use` until it returns an exit code or a signal arrives. */
export async function withNet(command: OfSite, around: Surroundings, use: (net: NodeNet) => Promise<number>): Promise<number> {
  const net = await connectFor(command, around);
  try {
    return await Promise.race([calledOff(around.signal), use(net)]);
  } finally {
    await net.close();
  }
}
