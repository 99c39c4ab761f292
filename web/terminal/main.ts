// The command line's main module: handles signals, dispatches the command and sets the exit code. Built to dist/terminal/main.js, and started by lull.mjs.
import { closeSync } from 'node:fs';
import { LullError } from '../sdk/errors.ts';
import { commandOf, type Command } from './arguments.ts';
import { UsageError } from './commands/definition.ts';
import { Output, OutputError } from './output.ts';
import { exitCodes, sayTo, type Surroundings } from './surroundings.ts';

/** One Ctrl-C may arrive twice: from the terminal, and forwarded by npm or another parent process. */
const sameInterruptMs = 500;
const flushMsMax = 1_000;

const over = new AbortController();
const exitCode = await main();
// Flush standard output before exiting. After a signal, a stalled reader must not keep the process alive.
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
  process.on('SIGINT', () => interrupt(exitCodes.interrupted));
  process.on('SIGTERM', () => interrupt(exitCodes.terminated));
  // Closing the terminal stops the command only if its output goes there. With a file or a pipe it continues, as under nohup.
  process.on('SIGHUP', () => process.stdout.isTTY && over.abort(exitCodes.hungUp));
  // At exit Node restores the terminal's settings, and crashes if it has hung up. It skips descriptors that are closed.
  process.once('SIGHUP', () =>
    process.on('exit', () => {
      for (const descriptor of [0, 1, 2]) closeSync(descriptor);
    }),
  );
  // A failed write to standard error cannot be reported, and is not worth a crash.
  process.stderr.on('error', () => undefined);
  const { stdin, stdout, stderr, env } = process;
  const say = sayTo(process);
  const connect: Surroundings['connect'] = async (...given) => (await import('../node/connect.ts')).connect(...given);
  try {
    const command = commandOf(process.argv.slice(2), env, (message) => say(`warning: ${message}`));
    if (env['npm_lifecycle_event'] === 'lull' && env['npm_config_loglevel'] !== 'silent' && !stdout.isTTY)
      say('npm has added two lines of its own to standard output. To avoid that, use "npx lull", or "npm run -s lull --".');
    return (await carryOut(command, { stdin, stdout: new Output(stdout), stderr, env, signal: over.signal, connect })) ?? exitCodes.success;
  } catch (error) {
    if (error instanceof OutputError && error.isBrokenPipe) return exitCodes.brokenPipe;
    if (error instanceof LullError && over.signal.aborted) return over.signal.reason as number;
    const code = exitCodeOf(error);
    if (code === undefined) throw error;
    say((error as Error).message);
    return code;
  }
}

/** Undefined for a bug. */
function exitCodeOf(error: unknown): number | undefined {
  if (error instanceof UsageError) return exitCodes.usage;
  if (error instanceof OutputError) return exitCodes.outputFailed;
  if (error instanceof AggregateError) return exitCodes.failed;
  if (!(error instanceof LullError)) return undefined;
  return error.code === 'unreachable' ? exitCodes.unreachable : error.code === 'bad-input' ? exitCodes.usage : exitCodes.failed;
}

/** Each command loads only its own code, which keeps startup fast. */
async function carryOut(command: Command, around: Surroundings): Promise<number | void> {
  switch (command.kind) {
    case 'print':
      return around.stdout.write(command.text);
    case 'start':
      return (await import('./keep-site.ts')).keepSite(command, around);
    case 'store':
      return (await import('./keep-store.ts')).keepStore(command, around);
    case 'donors':
      return (await import('./keep-donors.ts')).keepDonors(command, around);
    case 'gateway':
      return (await import('./gateway/gateway.ts')).keepGateway(command, around, process.stdin);
    case 'prepare':
      return (await import('./prepare-program.ts')).prepareProgram(command, around.env, console.error);
    case 'host':
    case 'call':
    case 'apps':
      return (await import('./app-commands.ts')).runAppCommand(command, around);
    case 'usage':
      return (await import('./usage-command.ts')).printUsage(command, around);
    case 'jobs':
      return (await import('./list-jobs.ts')).listJobs(command, around);
    case 'map':
    case 'run':
    case 'status':
    case 'results':
    case 'logs':
    case 'pause':
    case 'resume':
    case 'cancel':
    case 'retry':
      return (await import('./run.ts')).run(command, around);
  }
}
