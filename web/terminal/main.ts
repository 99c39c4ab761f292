// The command line's main module: handles signals, dispatches the command and sets the exit code.
// Built to dist/terminal/main.js, and started by lull.mjs.
import { closeSync } from 'node:fs';
import module from 'node:module';
import { join } from 'node:path';
import { cacheFolder } from '../client/node/folders.ts';
import { needsNpmPackage } from '../client/node/needs-npm-package.ts';
import { findSharedSite, sharedSiteNotice } from '../client/node/shared-site.ts';
import { LullError } from '../client/sdk/errors.ts';
import { watchNpmShell } from './npm-shell.ts';
import { parseArguments, type Command } from './parse-arguments.ts';
import { excludeWorkingFolder } from './program-search.ts';
import { UsageError } from './commands/definition.ts';
import { StdoutWriter, OutputError } from './output/stdout-writer.ts';
import { exitCodes, stderrReporter, type CommandContext } from './command-context.ts';

/**
 * One Ctrl-C may arrive twice: from the terminal, and forwarded by npm or another parent process.
 */
const sameInterruptMs = 500;
const flushMsMax = 1_000;

// Compiling a command's modules is the largest part of its start. Node 20 has no such cache.
(module as { enableCompileCache?(folder: string): unknown }).enableCompileCache?.(
  join(cacheFolder(process.env), 'node'),
);

excludeWorkingFolder(process.env);

const shutdown = new AbortController();
const exitCode = await main();
// Flush standard output before exiting. After a signal, a stalled reader must not keep the process
// alive.
if (shutdown.signal.aborted) setTimeout(() => process.exit(exitCode), flushMsMax);
await new Promise((resolve) => process.stdout.write('', resolve));
process.exit(exitCode);

async function main(): Promise<number> {
  let interruptedAt = -Infinity;
  const interrupt = (code: number) => {
    if (performance.now() - interruptedAt < sameInterruptMs) return;
    interruptedAt = performance.now();
    if (shutdown.signal.aborted) process.exit(code);
    shutdown.abort(code);
  };
  process.on('SIGINT', () => interrupt(exitCodes.interrupted));
  process.on('SIGTERM', () => interrupt(exitCodes.terminated));
  // Closing the terminal stops the command only if its output goes there. With a file or a pipe it
  // continues, as under nohup.
  process.on('SIGHUP', () => process.stdout.isTTY && shutdown.abort(exitCodes.hungUp));
  // At exit Node restores the terminal's settings, and crashes if it has hung up. It skips
  // descriptors that are closed.
  process.once('SIGHUP', () =>
    process.on('exit', () => {
      for (const descriptor of [0, 1, 2]) closeSync(descriptor);
    }),
  );
  // A failed write to standard error cannot be reported, and is not worth a crash.
  process.stderr.on('error', () => undefined);
  const { stdin, stdout, stderr, env } = process;
  const report = stderrReporter(process);
  const connect: CommandContext['connect'] = async (...args) =>
    (await import('../client/node/connect.ts')).connect(...args);
  try {
    const args = process.argv.slice(2);
    // In the npm package, lull.mjs passes this command to the server.
    if (args[0] === 'operator' && !args.some((arg) => arg === '--help' || arg === '-h'))
      throw needsNpmPackage('Operating a site', env);
    const shared = env['LULL_URL'] ? undefined : await findSharedSite(env);
    const command = parseArguments(
      args,
      shared ? { ...env, LULL_URL: shared.link } : env,
      (message) => report(`warning: ${message}`),
    );
    if (shared && 'url' in command && command.url === shared.link && !args.includes('--quiet'))
      report(sharedSiteNotice(shared));
    if ('form' in command && command.form === 'xlsx' && stdout.isTTY)
      throw new UsageError('A workbook cannot be shown in a terminal. Add "> results.xlsx".');
    if (command.kind === 'gateway' || command.kind === 'share')
      (await import('../client/node/system-certificates.ts')).trustSystemCertificates();
    if (['share', 'start', 'store', 'donors'].includes(command.kind))
      watchNpmShell(() => shutdown.abort(exitCodes.terminated));
    if (
      env['npm_lifecycle_event'] === 'lull' &&
      env['npm_config_loglevel'] !== 'silent' &&
      !stdout.isTTY
    )
      report(
        'npm has added two lines of its own to standard output. To avoid that, use "npx lull", or "npm run -s lull --".',
      );
    return (
      (await dispatch(command, {
        stdin,
        stdout: new StdoutWriter(stdout),
        stderr,
        env,
        signal: shutdown.signal,
        connect,
      })) ?? exitCodes.success
    );
  } catch (error) {
    if (error instanceof OutputError && error.isBrokenPipe) return exitCodes.brokenPipe;
    const isAbort = error instanceof Error && error.name === 'AbortError';
    if ((error instanceof LullError || isAbort) && shutdown.signal.aborted)
      return shutdown.signal.reason as number;
    const code = exitCodeOf(error);
    if (code === undefined) throw error;
    report((error as Error).message);
    return code;
  }
}

/** Undefined for a bug. */
function exitCodeOf(error: unknown): number | undefined {
  if (error instanceof UsageError) return exitCodes.usage;
  if (error instanceof OutputError) return exitCodes.outputFailed;
  if (error instanceof AggregateError) return exitCodes.failed;
  if (!(error instanceof LullError)) return undefined;
  return error.code === 'unreachable'
    ? exitCodes.unreachable
    : error.code === 'bad-input' || error.code === 'too-large'
      ? exitCodes.usage
      : exitCodes.failed;
}

/** Each command loads only its own code, which keeps startup fast. */
async function dispatch(command: Command, context: CommandContext): Promise<number | void> {
  switch (command.kind) {
    case 'print':
      return context.stdout.write(command.text);
    case 'start':
      return (await import('./handlers/start.ts')).runSite(command, context);
    case 'share':
      return (await import('./share/run-share.ts')).runShare(command, context);
    case 'doctor':
      return (await import('./handlers/doctor.ts')).runDoctor(command, context);
    case 'store':
      return (await import('./handlers/store.ts')).runStore(command, context);
    case 'backup':
      return (await import('./handlers/store-maintenance.ts')).runBackup(command, context);
    case 'new-link':
      return (await import('./handlers/store-maintenance.ts')).runNewLink(command, context);
    case 'donors':
      return (await import('./handlers/donors.ts')).runDonors(command, context);
    case 'gateway':
      return (await import('./gateway/run-gateway.ts')).runGateway(command, context, process.stdin);
    case 'prepare':
      return (await import('./handlers/prepare-program.ts')).prepareProgram(
        command,
        context.env,
        console.error,
      );
    case 'rows':
      return (await import('./gateway/print-rows.ts')).printRows(context);
    case 'host':
    case 'call':
    case 'apps':
      return (await import('./handlers/apps.ts')).runAppCommand(command, context);
    case 'peers':
    case 'services':
    case 'request':
      return (await import('./handlers/services.ts')).runPeerCommand(command, context);
    case 'check-packages':
      return (await import('./handlers/check-packages.ts')).checkPackages(command, context);
    case 'usage':
      return (await import('./handlers/usage.ts')).printUsage(command, context);
    case 'jobs':
      return (await import('./handlers/list-jobs.ts')).listJobs(command, context);
    case 'open':
      return (await import('./handlers/open.ts')).openDashboard(command, context);
    case 'storage':
      return (await import('./handlers/storage.ts')).listStorage(command, context);
    case 'delete':
      return (await import('./handlers/storage.ts')).deleteData(command, context);
    case 'map':
    case 'run':
    case 'status':
    case 'results':
    case 'logs':
    case 'pause':
    case 'resume':
    case 'cancel':
    case 'extend':
    case 'retry':
      return (await import('./handlers/job-runner.ts')).runJobCommand(command, context);
  }
}
