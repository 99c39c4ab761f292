// Runs the real server as a child process on its own port, so that tests can kill and restart it.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const entry = fileURLToPath(new URL('../../dist/server/main.js', import.meta.url));

export interface Server {
  readonly url: string;
  readonly port: number;
  /** Changes with a restart. */
  pid(): number;
  /** Kills it immediately, like a crash. */
  kill(): Promise<void>;
  /** Stops it gracefully, and returns the exit code. */
  stop(): Promise<number | null>;
  /** Restarts it on the same port. */
  restart(): Promise<void>;
}

/** The server binds any free port, unless `onPort` is given. `program` selects the server of another release. */
export async function startServer(
  env: Record<string, string> = {},
  onPort = 0,
  program = entry,
): Promise<Server> {
  const { port, ...first } = await launch(program, onPort, env);
  let { child } = first;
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
    pid: () => child.pid!,
    kill: async () => void (await end('SIGKILL')),
    stop: () => end('SIGTERM'),
    restart: async () => {
      ({ child } = await launch(program, port, env));
    },
  };
}

/** The port in what a server has printed; undefined until it listens. */
export function portIn(output: string): number | undefined {
  const port = /Lull is at \S+:(\d+)\n/.exec(output)?.[1];
  return port === undefined ? undefined : Number(port);
}

function launch(
  program: string,
  onPort: number,
  env: Record<string, string>,
): Promise<{ child: ChildProcess; port: number }> {
  const child = spawn(process.execPath, [program], {
    env: { ...process.env, PORT: String(onPort), ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return new Promise((resolve, reject) => {
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString();
      const port = portIn(output);
      if (port !== undefined) resolve({ child, port });
    });
    child.once('exit', (code) =>
      reject(new Error(`the server ended with ${code} before it listened: ${output}`)),
    );
  });
}
