// Implements `lull start`: serves a site until interrupted.
import { serve } from '../../../signaling/serve.ts';
import { builtFile } from '../../client/node/built-files.ts';
import type { ServeCommand } from '../commands/site.ts';
import { untilInterrupted, exitCodes, type CommandContext } from '../command-context.ts';
import { publicSite } from './public-site.ts';

export async function runSite(
  { port, lan, publicUrl, store }: ServeCommand,
  context: CommandContext,
): Promise<number> {
  const env = { ...context.env, ...(port !== undefined && { PORT: port }) };
  const site = publicUrl === undefined ? undefined : publicSite(publicUrl, store?.directory, env);
  const server = await serve({ environment: site?.environment ?? env, lan }, builtFile('.')).catch(
    (error: Error) => console.error(error.message),
  );
  if (server === undefined) return exitCodes.failed;
  if (site?.isBehindProxy) console.log(`Forward ${publicUrl} to that address, with WebSockets.`);
  if (site !== undefined) console.log(`Check the site with: npx lull doctor ${publicUrl}`);
  try {
    if (store === undefined) await untilInterrupted(context.signal);
    else {
      // The server's own certificate is valid only for the public name.
      const url = site?.isBehindProxy === false ? publicUrl! : server.url;
      const directory = site?.directory ?? store.directory;
      const { runStore } = await import('./store.ts');
      await runStore({ ...store, url, directory, publicUrl }, context);
    }
  } finally {
    await server.close();
  }
  return exitCodes.success;
}
