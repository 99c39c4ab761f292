// Runs conda-forge's Node and Python for Windows under Debian's Wine, which .ci/run installs.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { open } from 'lmdb';
import { testCache } from '../harness/build-cache.ts';

const programs = join(testCache, 'windows');
const pollMs = 200;
const databaseBytes = 2 ** 28;
/** Under Wine, Node cannot write to a pipe that Linux has opened, nor Python to such a file. */
const redirect = `import subprocess, sys
_, out, err, *command = sys.argv
sys.exit(subprocess.call(command, stdin=subprocess.DEVNULL, stdout=open(out, "w"), stderr=open(err, "w")))`;

/** Wine's drive Z: is the root of this machine. */
export const onDriveZ = (path: string): string => `Z:${path.replaceAll('/', '\\')}`;

export interface WindowsProgram {
  /** The first match in its standard output. */
  prints(pattern: RegExp): Promise<string>;
  /** Resolves with both outputs, and rejects unless the exit code is 0. */
  succeeds(): Promise<{ stdout: string; stderr: string }>;
}

export class Wine {
  readonly driveC: string;
  readonly #env: NodeJS.ProcessEnv;
  #started = 0;

  private constructor(
    private readonly folder: string,
    private readonly logs: string,
  ) {
    this.driveC = join(folder, 'wine/drive_c');
    this.#env = {
      PATH: process.env['PATH'],
      HOME: folder,
      // Wine takes code page 1252 from this.
      LC_ALL: 'C.UTF-8',
      WINEPREFIX: join(folder, 'wine'),
      WINEPATH: [programs, join(programs, 'Library/bin')].map(onDriveZ).join(';'),
      WINEDEBUG: '-all',
      // Wine would offer to download .NET and a browser, and its C library lacks parts that NumPy needs.
      WINEDLLOVERRIDES: 'mscoree,mshtml=;ucrtbase=n,b',
      NODE_SKIP_PLATFORM_CHECK: '1',
      NODE_OPTIONS: `--require "Z:${import.meta.dirname}/wine-workarounds.cjs"`,
      PYTHON_MIRROR: 'off',
      REGISTRY_NPM: 'off',
      REGISTRY_PYPI: 'off',
      PIP_NO_INDEX: '1',
      npm_config_update_notifier: 'false',
    };
  }

  /** Creates a Windows 10 in `folder`. `logs` gets the output of every program. */
  static async create(folder: string, logs: string): Promise<Wine> {
    assert(existsSync(programs), 'Run this through ".ci/run soak windows", which installs Wine.');
    const wine = new Wine(folder, logs);
    await wine.start(folder, ['winecfg', '-v', 'win10']).succeeds();
    await wine.#addRandomSource();
    return wine;
  }

  start(cwd: string, command: readonly string[], env: NodeJS.ProcessEnv = {}): WindowsProgram {
    const name = join(this.logs, String(this.#started++));
    const [stdout, stderr] = [`${name}.out`, `${name}.err`];
    for (const path of [stdout, stderr]) writeFileSync(path, '');
    const launcher = [
      join(programs, 'python.exe'),
      '-c',
      redirect,
      onDriveZ(stdout),
      onDriveZ(stderr),
    ];
    const child = spawn('wine', [...launcher, ...command], {
      cwd,
      env: { ...this.#env, ...env },
      stdio: 'ignore',
    });
    const ended = once(child, 'exit');
    const read = (path: string) => readFileSync(path, 'utf8').replaceAll('\r\n', '\n');
    const report = () => `${command.join(' ')}\n${read(stdout)}${read(stderr)}`;
    return {
      async prints(pattern) {
        for (;;) {
          const [found] = pattern.exec(read(stdout)) ?? [];
          if (found !== undefined) return found;
          assert.equal(child.exitCode ?? child.signalCode, null, report());
          await sleep(pollMs);
        }
      },
      async succeeds() {
        assert.equal((await ended)[0], 0, report());
        return { stdout: read(stdout), stderr: read(stderr) };
      },
    };
  }

  /** Ends the programs of this Windows, and no others. */
  shutDown(): void {
    execFileSync('sh', ['-c', 'wineserver --kill; wineserver --wait'], { env: this.#env });
  }

  /** Programs written in Rust need `ProcessPrng`, which Wine 8 lacks. An older function equals it. */
  async #addRandomSource(): Promise<void> {
    const library = join(this.driveC, 'windows/system32/bcryptprimitives.dll');
    if (existsSync(library)) return;
    const options = { cwd: this.folder };
    await writeFile(join(this.folder, 'a.def'), 'EXPORTS ProcessPrng=advapi32.SystemFunction036');
    execFileSync(
      'clang',
      ['--target=x86_64-windows', '-c', '-xc', '/dev/null', '-oa.obj'],
      options,
    );
    execFileSync(
      'lld-link',
      ['/dll', '/noentry', '/def:a.def', 'a.obj', `/out:${library}`],
      options,
    );
  }
}

/** LMDB cannot grow a mapped file under Wine, so these are large from the start. */
export async function preallocateStore(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const name of ['data.mdb', 'owner.mdb']) {
    await open({ path: join(folder, name) }).close();
    await truncate(join(folder, name), databaseBytes);
  }
}
