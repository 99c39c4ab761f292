// The context that every command receives (streams, environment, signal), the exit codes, and
// helpers for connecting to a site.
import { withOptOutFlag } from '../data/text/opt-out.ts';
import type { NodeConnectOptions, NodeNet } from '../client/node/connect.ts';
import type { Environment } from '../client/node/folders.ts';
import { readOrCreateIdentity } from '../client/node/identity-file.ts';
import { redact } from '../client/sdk/redact.ts';
import type { SiteFlagValues } from './commands/site-flags.ts';
import { sanitizeForTerminal } from './output/sanitize.ts';
import type { StdoutWriter } from './output/stdout-writer.ts';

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

export interface CommandContext {
  readonly stdin: AsyncIterable<Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Pick<StdoutWriter, 'isTerminal' | 'write' | 'isDelivered'>;
  readonly stderr: NodeJS.WriteStream;
  readonly env: Environment;
  /** Aborted by SIGINT, SIGTERM or SIGHUP; its reason is the exit code. */
  readonly signal: AbortSignal;
  /** @throws LullError */
  connect(url: string | undefined, options: NodeConnectOptions): Promise<NodeNet>;
}

export const stderrReporter =
  ({ stderr }: Pick<CommandContext, 'stderr'>) =>
  (message: string): void =>
    void stderr.write(`lull: ${sanitizeForTerminal(withOptOutFlag(redact(message)))}\n`);

/** Resolves with the exit code when a signal arrives. */
export const untilInterrupted = (signal: AbortSignal): Promise<number> =>
  new Promise((resolve) => {
    const end = () => resolve(signal.reason as number);
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });

/** Starts an embedded site only if `options.embed` is set. @throws LullError */
export async function connectFor(
  { url, identityFile, quiet }: SiteFlagValues,
  context: Pick<CommandContext, 'connect' | 'stderr' | 'signal'>,
  options: Pick<NodeConnectOptions, 'embed' | 'embeddedFolder' | 'local'> = {},
): Promise<NodeNet> {
  const onNotice = quiet ? () => undefined : stderrReporter(context);
  return context.connect(url, {
    identity: await readOrCreateIdentity(identityFile),
    signal: context.signal,
    onNotice,
    embed: false,
    ...options,
  });
}

/** Runs `use` until it returns an exit code or a signal arrives. */
export async function withNet(
  command: SiteFlagValues,
  context: CommandContext,
  use: (net: NodeNet) => Promise<number>,
): Promise<number> {
  const net = await connectFor(command, context);
  try {
    return await Promise.race([untilInterrupted(context.signal), use(net)]);
  } finally {
    await net.close({ wait: false });
  }
}
