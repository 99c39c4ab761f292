// Runs a request in the user's own Python. web/python/lull_terminal is the other half.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { InputFiles } from '../input/input-files.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import { toJsonLine } from '../output/formatted-result-stream.ts';
import { typedJsonReplacer } from '../../text/json/typed-json.ts';
import type { CommandContext } from '../command-context.ts';

export class LocalPythonError extends Error {}

type Message = { readonly siteHas: string } | { readonly answer: string[] };

export class LocalPython {
  private constructor(
    private readonly command: string,
    private readonly files: InputFiles,
    private readonly context: Pick<CommandContext, 'env' | 'stderr' | 'signal'>,
  ) {}

  /**
   * Uses PYTHON, or the first interpreter on the PATH. Undefined if none has version 3.9 or later.
   */
  static async find(
    files: InputFiles,
    context: Pick<CommandContext, 'env' | 'stderr' | 'signal'>,
  ): Promise<LocalPython | undefined> {
    const { env } = context;
    for (const command of env['PYTHON'] ? [env['PYTHON']] : ['python3', 'python']) {
      const probe = spawn(
        command,
        ['-S', '-c', 'import sys; sys.exit(sys.version_info < (3, 9))'],
        { env, stdio: 'ignore' },
      );
      const [code] = await once(probe, 'exit').catch(() => []);
      if (code === 0) return new LocalPython(command, files, context);
    }
    return undefined;
  }

  /**
   * Wheels of the pure-Python packages that provide `modules`, if the site lacks them. `ownWheels`:
   * the names of the job's other wheels.
   */
  async wheels(
    modules: readonly string[],
    ownWheels: readonly string[],
    siteHas: (name: string) => Promise<boolean>,
  ): Promise<File[]> {
    const folder = await this.files.folder();
    const names = await this.#request(
      { command: 'pack', modules, given: ownWheels, folder },
      siteHas,
    );
    return Promise.all(names.map((name) => this.files.add(join(folder, name))));
  }

  /** Recomputes each case. Returns a message for each result that differs. */
  crossCheck(
    file: string,
    source: string,
    args: string,
    cases: readonly (readonly [index: number, item: unknown, value: unknown])[],
  ) {
    return this.#request({ command: 'cross-check', file, source, args, cases });
  }

  /** @throws LocalPythonError */
  async #request(request: object, siteHas?: (name: string) => Promise<boolean>): Promise<string[]> {
    const line = await toJsonLine(request, typedJsonReplacer);
    const child = await this.#start();
    const closed = once(child, 'close').catch(() => undefined);
    try {
      child.stdin.write(line);
      // The job's code must not wait for input.
      if (siteHas === undefined) child.stdin.end();
      for await (const text of createInterface(child.stdout)) {
        const message = JSON.parse(text) as Message;
        if ('answer' in message) return message.answer;
        child.stdin.write(`${await siteHas!(message.siteHas)}\n`);
      }
      throw new LocalPythonError(`${this.command} exited without a response.`);
    } finally {
      child.stdin.end();
      await closed;
    }
  }

  async #start(): Promise<ChildProcessWithoutNullStreams> {
    const { env, stderr, signal } = this.context;
    const script = join(await this.files.folder(), 'lull_terminal.py');
    await writeFile(script, (await import('virtual:lull-terminal')).source);
    const child = spawn(this.command, [script], { env, signal });
    // An early exit is reported as a missing response.
    child.stdin.on('error', () => undefined);
    child.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => stderr.write(sanitizeForTerminal(text)));
    return child;
  }
}
