// What a command has around it, and how it connects to its site.
import type { NodeConnectOptions, NodeNet } from '../node/connect.ts';
import type { Environment } from '../node/folders.ts';
import { identityOf } from '../node/identity-file.ts';
import type { OfSite } from './commands/site-flags.ts';
import { harmless } from './item-report.ts';
import type { Output } from './output.ts';

export const exitCodes = {
  fine: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  unwritten: 4,
  hungUp: 129,
  calledOff: 130,
  nobodyReads: 141,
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

/** Resolves with the exit code. */
export const calledOff = (signal: AbortSignal): Promise<number> =>
  new Promise((resolve) => {
    const end = () => resolve(signal.reason as number);
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });

/** Only a command that says `embed` may start a site of its own. @throws LullError */
export async function connectFor(
  { url, identityFile, quiet }: OfSite,
  around: Pick<Surroundings, 'connect' | 'stderr' | 'signal'>,
  options: Pick<NodeConnectOptions, 'embed' | 'local'> = {},
): Promise<NodeNet> {
  const onNotice = quiet ? () => undefined : sayTo(around);
  return around.connect(url, { identity: await identityOf(identityFile), signal: around.signal, onNotice, embed: false, ...options });
}

/** Runs `use` until it returns an exit code, or a signal comes. */
export async function withNet(command: OfSite, around: Surroundings, use: (net: NodeNet) => Promise<number>): Promise<number> {
  const net = await connectFor(command, around);
  try {
    return await Promise.race([calledOff(around.signal), use(net)]);
  } finally {
    await net.close();
  }
}
