// Entry point of the signaling server and the operator's commands. It prints one line once it is listening and shuts down cleanly on SIGINT and SIGTERM.
// Built to dist/server/main.js, next to the site that it serves.
import { fileURLToPath } from 'node:url';
import { serverCommandOf } from './arguments.ts';
import { operatorCommand } from './operator-command.ts';
import { serve } from './serve.ts';
import type { RunningServer } from './server.ts';

const shutdownMsMax = 1_900;

try {
  const command = serverCommandOf(process.argv.slice(2), process.env);
  if (command.kind === 'start') await serve(command, fileURLToPath(new URL('..', import.meta.url)), endOnSignals);
  else await operatorCommand(command.args, { directory: process.env.OPERATOR_DIRECTORY, print: console.log, now: Date.now });
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

function endOnSignals(server: RunningServer): void {
  let ending = false;
  const end = () => {
    // A second signal forces the exit.
    if (ending) process.exit(0);
    ending = true;
    setTimeout(() => process.exit(0), shutdownMsMax).unref();
    server.close().then(
      () => process.exit(0),
      () => process.exit(0),
    );
  };
  process.on('SIGINT', end);
  process.on('SIGTERM', end);
}
