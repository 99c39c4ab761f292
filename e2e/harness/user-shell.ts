// Runs programs as a user would, with their own working and home directories.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const cli = fileURLToPath(new URL('../../web/terminal/lull.mjs', import.meta.url));

/** A path that does not exist would fall back to an installed browser. */
export const withoutBrowser = { CHROMIUM: '/bin/false' };

export interface ProgramOutput {
  code: number | null;
  stdout: string;
  stderr: string;
}

export interface RunningProgram {
  readonly child: ChildProcessWithoutNullStreams;
  /** Grows while the program runs. */
  readonly output: ProgramOutput;
  readonly ended: Promise<ProgramOutput>;
  prints(text: string): Promise<void>;
}

export class Shell {
  readonly env: NodeJS.ProcessEnv;
  readonly #started: RunningProgram[] = [];

  constructor(readonly folder: string) {
    const own = {
      XDG_CONFIG_HOME: folder,
      XDG_CACHE_HOME: folder,
      XDG_DATA_HOME: folder,
      LULL_URL: '',
      FORCE_COLOR: '0',
    };
    this.env = { ...process.env, ...own };
  }

  async write(files: Readonly<Record<string, string | Uint8Array>>): Promise<void> {
    for (const [name, data] of Object.entries(files)) {
      await mkdir(join(this.folder, name, '..'), { recursive: true });
      await writeFile(join(this.folder, name), data);
    }
  }

  start([program, ...args]: readonly string[], env: NodeJS.ProcessEnv = {}): RunningProgram {
    const child = spawn(program!, args, { cwd: this.folder, env: { ...this.env, ...env } });
    const output: ProgramOutput = { code: null, stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text) => (output[stream] += text));
    const ended = once(child, 'close').then(([code]) =>
      Object.assign(output, { code: code as number | null }),
    );
    const prints = (text: string) =>
      new Promise<void>((resolve, reject) => {
        const printed = () => output.stdout + output.stderr;
        const streams = [child.stdout, child.stderr];
        const check = () => {
          if (!printed().includes(text)) return;
          for (const stream of streams) stream.off('data', check);
          resolve();
        };
        for (const stream of streams) stream.on('data', check);
        check();
        ended.then(
          () => reject(new Error(`It ended without printing "${text}":\n${printed()}`)),
          reject,
        );
      });
    this.#started.push({ child, output, ended, prints });
    return this.#started.at(-1)!;
  }

  run(command: readonly string[], env?: NodeJS.ProcessEnv): Promise<ProgramOutput> {
    const { child, ended } = this.start(command, env);
    child.stdin.end();
    return ended;
  }

  async close(): Promise<void> {
    await Promise.all(this.#started.map(({ child, ended }) => (child.kill(), ended)));
  }
}

export const lull = (...args: string[]): string[] => [process.execPath, cli, ...args];

/** The command, with only a loopback interface. Needs root. */
export const offline = (command: readonly string[]) => [
  'unshare',
  '--net',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
  ...command,
];
