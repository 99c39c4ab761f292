// `lull start`: serves a site until a signal comes.
import { serve } from '../../signaling/serve.ts';
import { builtFile } from '../node/built-files.ts';
import type { ServeCommand } from './commands/site.ts';
import { calledOff, exitCodes, type Surroundings } from './surroundings.ts';

export async function keepSite({ port, lan }: ServeCommand, { env, signal }: Surroundings): Promise<number> {
  const environment = { ...env, ...(port !== undefined && { PORT: port }) };
  const server = await serve({ environment, lan }, builtFile('.')).catch((error: Error) => console.error(error.message));
  if (server === undefined) return exitCodes.failed;
  await calledOff(signal);
  await server.close();
  return exitCodes.fine;
}
