// Runs requests in the user's own Python. web/python/lull_terminal is the other half.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { NodeNet } from '../../client/node/connect.ts';
import { UsageError } from '../commands/definition.ts';
import type { InputFiles } from '../input/input-files.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import { toJsonLine } from '../output/formatted-result-stream.ts';
import { toTypedJson } from '../../data/text/json/typed-json.ts';
import type { CommandContext } from '../command-context.ts';

/** Environments on Windows have no python3, so that name would find another Python or none. */
const defaultCommands = process.platform === 'win32' ? ['python', 'py'] : ['python3', 'python'];

export class LocalPythonError extends Error {}

/** Python has rejected one request, and takes further ones. */
export class PythonRefusal extends LocalPythonError {}

/** What Python adds to a job. */
export interface Workspace {
  /** The path on disk of each shared file, by its path in the job. */
  readonly files: Readonly<Record<string, string>>;
  /** Follows the job's own code. */
  readonly code: string;
}

/** What a Python job says about its packages. */
export interface PythonProgram {
  readonly code: string;
  readonly packages: readonly File[];
  /** The top-level modules that Python code needs from packages. */
  readonly libraries?: readonly string[];
  /** The site's versions that --package accepts, such as pandas==3.*. */
  readonly acceptedVersions?: readonly string[];
}

export interface LocalPackages {
  readonly wheels: readonly File[];
  /** Files that tell donors which libraries have another major version here. */
  readonly shared: Readonly<Record<string, File>>;
}

export type PackageIndex = Pick<NodeNet, 'pythonPackages' | 'pythonRequirements'>;

type Message<Answer> =
  | { readonly requirementsOf: string }
  | { readonly refusal: string }
  | { readonly answer: Answer };

/** One process, which answers one request at a time. */
export class PythonSession {
  readonly #lines: AsyncIterator<string, undefined>;
  readonly #closed: Promise<unknown>;

  constructor(private readonly child: ChildProcessWithoutNullStreams) {
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    this.#closed = once(child, 'close').catch(() => undefined);
  }

  /** @throws LocalPythonError */
  async request<Answer>(request: object, site?: PackageIndex): Promise<Answer> {
    const { stdin, spawnfile } = this.child;
    stdin.write(await toJsonLine(request, toTypedJson));
    for (;;) {
      const { value: line } = await this.#lines.next();
      if (line === undefined) throw new LocalPythonError(`${spawnfile} exited without a response.`);
      const message = JSON.parse(line) as Message<Answer>;
      if ('answer' in message) return message.answer;
      if ('refusal' in message) throw new PythonRefusal(message.refusal);
      stdin.write(`${JSON.stringify(await site!.pythonRequirements(message.requirementsOf))}\n`);
    }
  }

  async close(): Promise<void> {
    this.child.stdin.end();
    await this.#closed;
  }
}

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
    for (const command of env['PYTHON'] ? [env['PYTHON']] : defaultCommands) {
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

  /** @throws UsageError that names `flag` */
  static async require(
    flag: string,
    files: InputFiles,
    context: CommandContext,
  ): Promise<LocalPython> {
    const python = await LocalPython.find(files, context);
    if (python !== undefined) return python;
    throw new UsageError(
      `${flag} needs Python 3.9 or later: put ${defaultCommands[0]} on the PATH, or set PYTHON.`,
    );
  }

  /** What donors need from this environment to import the program's libraries. */
  async packages(program: PythonProgram, site: PackageIndex): Promise<LocalPackages> {
    const { wheels, shared } = await this.#request<
      Record<keyof LocalPackages, Record<string, string>>
    >(
      {
        command: 'pack',
        modules: program.libraries,
        code: program.code,
        given: program.packages.map(({ name }) => name),
        accepted: program.acceptedVersions ?? [],
        listing: await site.pythonPackages(),
        folder: await this.files.folder(),
      },
      site,
    );
    const files: Record<string, File> = {};
    for (const [name, path] of Object.entries(shared)) files[name] = await this.files.add(path);
    const added = Object.values(wheels).map((path) => this.files.add(path));
    return { wheels: await Promise.all(added), shared: files };
  }

  /** What makes donors treat paths and text files as this Python does. */
  async platform(mirrors: boolean): Promise<Workspace> {
    return this.#request({ command: 'platform', folder: await this.files.folder(), mirrors });
  }

  /** The indexes of the items that a cross-check recomputes, in ascending order. */
  sample(size: number, count: number) {
    return this.#request<number[]>({ command: 'sample', size, count });
  }

  /** Recomputes each case. Returns a message for each result that differs. */
  crossCheck(
    file: string,
    source: string,
    args: string,
    cases: readonly (readonly [index: number, item: unknown, value: unknown])[],
  ) {
    return this.#request<string[]>({ command: 'cross-check', file, source, args, cases });
  }

  /** @throws LocalPythonError */
  async #request<Answer>(request: object, site?: PackageIndex): Promise<Answer> {
    const session = await this.start(this.context.signal);
    try {
      return await session.request(request, site);
    } finally {
      await session.close();
    }
  }

  async start(signal?: AbortSignal): Promise<PythonSession> {
    const { env, stderr } = this.context;
    const script = join(await this.files.folder(), 'lull_terminal.py');
    await writeFile(script, (await import('virtual:lull-terminal')).source);
    const child = spawn(this.command, [script], {
      env: { ...env, PYTHONIOENCODING: 'utf-8' },
      signal,
    });
    // An early exit is reported as a missing response.
    child.stdin.on('error', () => undefined);
    child.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => stderr.write(sanitizeForTerminal(text)));
    return new PythonSession(child);
  }
}
