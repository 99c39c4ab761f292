// A user's project in a new folder, for installing the npm package.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { cachedBuild } from './build-cache.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const tool = (name: string): string => join(root, 'node_modules', '.bin', name);

export class NpmProject {
  #searchPath = process.env['PATH']!;

  private constructor(readonly folder: string) {}

  static async create(): Promise<NpmProject> {
    return new NpmProject(await mkdtemp(join(tmpdir(), 'lull installed ')));
  }

  remove(): Promise<void> {
    return rm(this.folder, { recursive: true });
  }

  /** Excludes the settings of the user who runs the tests, and of the npm that started them. */
  environment(): NodeJS.ProcessEnv {
    return {
      ...Object.fromEntries(
        Object.entries(process.env).filter(
          ([name]) =>
            !/^(?:LULL_URL$|PYTHONPATH$|FORCE_COLOR$|npm_package_|npm_config_local_prefix)/.test(
              name,
            ),
        ),
      ),
      PATH: this.#searchPath,
      XDG_CONFIG_HOME: join(this.folder, 'config'),
      LULL_IDENTITY: join(this.folder, 'identity'),
      npm_config_audit: 'false',
      PIP_NO_INDEX: '1',
    };
  }

  /** Resolves with the standard output. */
  async run(command: string, ...args: string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(command, args, {
      cwd: this.folder,
      env: this.environment(),
    }).catch((error: Error & { stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`, { cause: error });
    });
    return stdout;
  }

  lull(...args: string[]): Promise<string> {
    return this.run('npx', '--no-install', 'lull', ...args);
  }

  write(name: string, text: string): Promise<void> {
    return writeFile(join(this.folder, name), text);
  }

  async switchToNpm(major: number): Promise<void> {
    const npm = await cachedBuild(`npm-${major}`, [], (prefix) =>
      this.run('npm', 'install', '--prefix', prefix, `npm@${major}`),
    );
    this.#searchPath = join(npm, 'node_modules/.bin') + delimiter + this.#searchPath;
    // npm 12 does not support Node 20.
    if (major >= 12) {
      const node = await cachedBuild('node-24', [], async (parent) => {
        const prefix = join(parent, 'env');
        await this.run(
          'micromamba',
          'create',
          '-qy',
          '-p',
          prefix,
          '-c',
          'conda-forge',
          'nodejs=24',
        );
        for (const name of ['npm', 'npx']) await rm(join(prefix, 'bin', name));
      });
      this.#searchPath = join(node, 'env/bin') + delimiter + this.#searchPath;
    }
    assert.equal(Number.parseInt(await this.run('npm', '--version')), major);
  }

  /** A Node project: no DOM, and the package's types are checked too. */
  async compileProgram(): Promise<void> {
    await this.write(
      'program.mts',
      `import { connect, LullError, type CommandResult, type Job, type JobId, type NodeNet } from 'lull';
    const net = await connect();
    const job: Job<number> = net.map((n: number) => n * n, [1, 2, 3]);
    const squares: number[] = await job.values();
    console.log([...squares, net.embedded, LullError.name].join());
    await net.close();

    export const id: JobId = 'plain text';
    export const printed = (net: NodeNet): Promise<CommandResult[]> => net.run('a', { programs: {}, inputs: [1] }).values();
    // @ts-expect-error The results are numbers.
    export const wrong: Job<string> = job;`,
    );
    const common = [
      '--strict',
      '--skipLibCheck',
      'false',
      '--target',
      'es2022',
      '--lib',
      'es2022',
      '--types',
      'node',
    ];
    const compile = (...args: string[]) =>
      this.run(tool('tsc'), ...common, '--typeRoots', join(root, 'node_modules/@types'), ...args);
    await compile('--module', 'nodenext', 'program.mts');
    const bundler = ['--noEmit', '--module', 'esnext', '--moduleResolution', 'bundler'];
    await compile(...bundler, '--customConditions', 'node', 'program.mts');
    await this.write(
      'page.ts',
      "import { connect } from 'lull'; export const all: number[] = await (await connect()).map((n: number) => n, [1]).values();",
    );
    await compile(...bundler, 'page.ts');
  }
}
