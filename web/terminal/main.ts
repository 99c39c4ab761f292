// Jobs and donors from the command line, as a program of a pipe. Built to dist/terminal/main.js, and started by lull.mjs.
import { closeSync } from 'node:fs';
import { runAppCommand } from './app-commands.ts';
import { commandOf, UsageError } from './arguments.ts';
import { Connection } from './connection.ts';
import { Output, OutputError } from './output.ts';
import { exitCodes, run } from './run.ts';
import { SiteError } from './site-error.ts';
import { printUsage } from './usage-command.ts';

/** One ^C may reach us by several ways: from the terminal, and from npm or whoever started us. */
const sameInterruptMs = 500;
const flushMsMax = 1_000;

const over = new AbortController();
const exitCode = await main();
// Not before all is written. After a signal, a reader that has stalled must not keep the process alive.
if (over.signal.aborted) setTimeout(() => process.exit(exitCode), flushMsMax);
await new Promise((resolve) => process.stdout.write('', resolve));
process.exit(exitCode);

async function main(): Promise<number> {
  let interruptedAt = -Infinity;
  const interrupt = (code: number) => {
    if (performance.now() - interruptedAt < sameInterruptMs) return;
    interruptedAt = performance.now();
    if (over.signal.aborted) process.exit(code);
    over.abort(code);
  };
  process.on('SIGINT', () => interrupt(exitCodes.calledOff));
  process.on('SIGTERM', () => interrupt(exitCodes.terminated));
  // Of a window that is closed only what was shown in it is over: a file or a pipe takes what comes, as under nohup.
  process.on('SIGHUP', () => process.stdout.isTTY && over.abort(exitCodes.hungUp));
  // At exit Node restores the terminal's settings, and crashes if it has hung up. It skips descriptors that are closed.
  process.once('SIGHUP', () =>
    process.on('exit', () => {
      for (const descriptor of [0, 1, 2]) closeSync(descriptor);
    }),
  );
  // What cannot be complained about is not worth a crash.
  process.stderr.on('error', () => undefined);
  try {
    const command = commandOf(process.argv.slice(2), process.env);
    if (command.kind === 'donors') {
      // Only now: the browser's driver takes longer to load than all the rest.
      await (await import('./donors.ts')).keepDonors(command, over.signal);
      return exitCodes.fine;
    }
    if (command.kind === 'gateway') {
      await (await import('./gateway/gateway.ts')).keepGateway(command, process, over.signal);
      return exitCodes.fine;
    }
    if (command.kind === 'prepare') {
      await (await import('./prepare-program.ts')).prepareProgram(command, process.env, console.error);
      return exitCodes.fine;
    }
    const { stdin, stdout, stderr, env } = process;
    if (env['npm_lifecycle_event'] === 'lull' && env['npm_config_loglevel'] !== 'silent' && !stdout.isTTY)
      console.error('lull: npm has written two lines of its own into the pipe: use "npx lull", or "npm run -s lull --".');
    const around = { stdin, stdout: new Output(stdout), stderr, env, signal: over.signal, connect: Connection.open };
    if (command.kind === 'host' || command.kind === 'call' || command.kind === 'apps') return await runAppCommand(command, around);
    return await (command.kind === 'usage' ? printUsage(command, around) : run(command, around));
  } catch (error) {
    if (error instanceof UsageError) {
      console.error(`lull: ${error.message}`);
      return exitCodes.usage;
    }
    if (error instanceof SiteError) {
      console.error(`lull: ${error.message}`);
      return error.code === 'unreachable' ? exitCodes.unreachable : error.code === 'bad-input' ? exitCodes.usage : exitCodes.failed;
    }
    if (error instanceof OutputError) {
      if (error.isReaderGone) return exitCodes.nobodyReads;
      console.error(`lull: ${error.message}`);
      return exitCodes.unwritten;
    }
    throw error;
  }
}
