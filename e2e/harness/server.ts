// Runs the real server as a child process on its own port, so that tests can kill and restart it.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { freePort } from './ports.ts';

const entry = fileURLToPath(new URL('../../dist/server/main.js', import.meta.url));

export interface Server {
  readonly url: string;
  readonly port: number;
  /** Kills it immediately, like a crash. */
  kill(): Promise<void>;
  /** Stops it gracefully, and returns the exit code. */
  stop(): Promise<number | null>;
  /** Restarts it on the same port. */
  restart(): Promise<void>;
}

/** `program` selects the server of another release. */
export async function startServer(
  env: Record<string, string> = {},
  onPort?: number,
  program = entry,
): Promise<Server> {
  const port = onPort ?? (await freePort());
  let child = await launch(program, port, env);
  const end = async (signal: NodeJS.Signals) => {
    if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
    const exited = once(child, 'exit');
    child.kill(signal);
    await exited;
    return child.exitCode;
  };
  return {
    url: `http://localhost:${port}`,
    port,
    kill: async () => void (await end('SIGKILL')),
    stop: () => end('SIGTERM'),
    restart: async () => {
      child = await launch(program, port, env);
    },
  };
}

function launch(program: string, port: number, env: Record<string, string>): Promise<ChildProcess> {
  const child = spawn(process.execPath, [program], {
    env: { ...process.env, PORT: String(port), ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return new Promise((resolve, reject) => {
    let said = '';
    child.stdout.on('data', (chunk: Buffer) => {
      said += chunk.toString();
      if (said.includes('Lull is at ')) resolve(child);
    });
    child.once('exit', (code) =>
      reject(new Error(`the server ended with ${code} before it listened: ${said}`)),
    );
  });
}
