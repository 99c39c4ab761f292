// Implements `lull start`: serves a site until interrupted.
import { serve } from '../../../signaling/serve.ts';
import { builtFile } from '../../client/node/built-files.ts';
import type { ServeCommand } from '../commands/site.ts';
import { untilInterrupted, exitCodes, type CommandContext } from '../command-context.ts';

export async function runSite(
  { port, lan, store }: ServeCommand,
  context: CommandContext,
): Promise<number> {
  const { env, signal } = context;
  const environment = { ...env, ...(port !== undefined && { PORT: port }) };
  const server = await serve({ environment, lan }, builtFile('.')).catch((error: Error) =>
    console.error(error.message),
  );
  if (server === undefined) return exitCodes.failed;
  try {
    if (store === undefined) await untilInterrupted(signal);
    else await (await import('./store.ts')).runStore({ ...store, url: server.url }, context);
  } finally {
    await server.close();
  }
  return exitCodes.success;
}
