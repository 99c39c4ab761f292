// Runs the built command line in real processes, with a new home folder for each test.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, onTestFinished } from 'vitest';

export const root = fileURLToPath(new URL('../../..', import.meta.url));
export const program = join(root, 'dist/terminal/main.js');

interface RunOptions {
  /** The working directory, which is the home folder by default. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
}

export function builtProgram() {
  let home: string;
  beforeEach(async () => {
    home = await mkdtemp(join(tmpdir(), 'lull-lab-'));
    onTestFinished(() => rm(home, { recursive: true }));
  });

  function run(command: string, args: string[], { cwd = home, env }: RunOptions = {}) {
    const child = spawn(command, args, {
      cwd,
      env: { ...process.env, XDG_DATA_HOME: home, XDG_CONFIG_HOME: home, ...env },
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    const ended = once(child, 'close').then(([code]) => `exit ${code}: ${output}`);
    const stop = () => (child.kill(), ended);
    onTestFinished(async () => void (await stop()));
    const says = async (pattern: RegExp) => {
      await expect.poll(() => output, { timeout: 120_000 }).toMatch(pattern);
      return pattern.exec(output)![0];
    };
    return { ended, stop, says };
  }

  const lull = (...args: string[]) => run(process.execPath, [program, ...args]);

  async function startSite(...args: string[]) {
    const site = lull('start', '--port', '0', ...args);
    const url = await site.says(/http:\S+(?=\n)/);
    return {
      ...site,
      url,
      health: async (): Promise<unknown> => (await fetch(`${url}/health`)).json(),
    };
  }

  return {
    get home() {
      return home;
    },
    run,
    lull,
    startSite,
  };
}
