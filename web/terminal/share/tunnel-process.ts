// Runs a tunnel's command.
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import type { Environment } from '../../client/node/folders.ts';
import { UsageError } from '../commands/definition.ts';

const stopMsMax = 3_000;
/** How long to wait for the last output, which a child of the tunnel's program may keep open. */
const lastOutputMsMax = 500;

/**
 * Runs the tunnel's program, and resolves when it has ended, by itself or because of `signal`.
 * @throws UsageError if it cannot be started
 */
export function runTunnelProcess(
  [program, ...args]: readonly string[],
  env: Environment,
  onLine: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  // The program stays in this terminal, where ssh asks for passwords. Its input stays open, because
  // ssh exits when that ends.
  const child = spawn(program!, args, { env, stdio: 'pipe' });
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => onLine(stripVTControlCharacters(line)));
  const stop = () => {
    child.kill();
    setTimeout(() => child.kill('SIGKILL'), stopMsMax).unref();
  };
  signal.addEventListener('abort', stop);
  const watchdog = startWatchdog(child.pid);
  child.on('exit', () => watchdog?.kill());
  return new Promise<void>((resolve, reject) => {
    child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      reject(
        new UsageError(
          `The tunnel's program "${program}" ${code === 'ENOENT' ? 'is not installed' : `cannot be run: ${message}`}.`,
        ),
      ),
    );
    child.on('exit', () => setTimeout(resolve, lastOutputMsMax).unref());
    child.on('close', () => resolve());
  }).finally(() => signal.removeEventListener('abort', stop));
}

/**
 * Kills the tunnel when this process ends in any way, because it would otherwise expose the port's
 * next user. The watchdog waits for the end of a pipe that only this process holds open. Windows
 * ends a process's children by itself.
 */
function startWatchdog(pid: number | undefined): ChildProcess | undefined {
  if (pid === undefined || process.platform === 'win32') return undefined;
  // In a session of its own, it survives Ctrl-C and a closed terminal.
  return spawn('/bin/sh', ['-c', `read -r line; kill -9 ${pid}`], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
}
