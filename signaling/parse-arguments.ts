// Parses the server's command line. Settings come from the environment; the most common ones also
// have a flag.
import { parseArgs } from 'node:util';

type Environment = Readonly<Record<string, string | undefined>>;

export type ServerCommand =
  | {
      readonly kind: 'start';
      readonly environment: Environment;
      /** Serve the local network. */ readonly lan: boolean;
    }
  | { readonly kind: 'operator'; readonly args: readonly string[] };

/**
 * @param argv `start [<options>]` or `operator <command>`. `start` is optional, and may precede
 * `operator` because `npm start -- operator` puts it there
 * @throws Error with a one-line message for the user
 */
export function parseServerCommand(
  argv: readonly string[],
  environment: Environment,
): ServerCommand {
  const args = argv[0] === 'start' ? argv.slice(1) : argv;
  if (args[0] === 'operator') return { kind: 'operator', args: args.slice(1) };
  const { port, lan = false } = parseArgs({
    args: [...args],
    options: { port: { type: 'string' }, lan: { type: 'boolean' } },
  }).values;
  return {
    kind: 'start',
    environment: { ...environment, ...(port !== undefined && { PORT: port }) },
    lan,
  };
}
