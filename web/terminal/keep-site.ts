// Implements `lull start`: serves a site until interrupted.
import { serve } from '../../signaling/serve.ts';
import { builtFile } from '../node/built-files.ts';
import type { ServeCommand } from './commands/site.ts';
import { calledOff, exitCodes, type Surroundings } from './surroundings.ts';

export async function keepSite({ port, lan, store }: ServeCommand, around: Surroundings): Promise<number> {
  const { env, signal } = around;
  const environment = { ...env, ...(port !== undefined && { PORT: port }) };
  const server = await serve({ environment, lan }, builtFile('.')).catch((error: Error) => console.error(error.message));
  if (server === undefined) return exitCodes.failed;
  try {
    if (store === undefined) await calledOff(signal);
    else await (await import('./keep-store.ts')).keepStore({ ...store, url: server.url }, around);
  } finally {
    await server.close();
  }
  return exitCodes.success;
}
