// Entry point of the signaling server and the operator's commands. It prints one line once it is
// listening and shuts down cleanly on SIGINT and SIGTERM. Built to dist/server/main.js, next to the
// site that it serves.
import { fileURLToPath } from 'node:url';
import { parseServerCommand } from './parse-arguments.ts';
import { runOperatorCommand } from './operator/operator-command.ts';
import { serve } from './serve.ts';
import type { RunningServer } from './server.ts';

const shutdownMsMax = 1_900;

try {
  const command = parseServerCommand(process.argv.slice(2), process.env);
  if (command.kind === 'start')
    await serve(command, fileURLToPath(new URL('..', import.meta.url)), shutDownOnSignals);
  else
    await runOperatorCommand(command.args, {
      directory: process.env.OPERATOR_DIRECTORY,
      print: console.log,
      now: Date.now,
    });
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

function shutDownOnSignals(server: RunningServer): void {
  let shuttingDown = false;
  const shutDown = () => {
    // A second signal forces the exit.
    if (shuttingDown) process.exit(0);
    shuttingDown = true;
    setTimeout(() => process.exit(0), shutdownMsMax).unref();
    server.close().then(
      () => process.exit(0),
      () => process.exit(0),
    );
  };
  process.on('SIGINT', shutDown);
  process.on('SIGTERM', shutDown);
}
