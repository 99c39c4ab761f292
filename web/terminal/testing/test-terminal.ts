// Runs commands in the test's own thread, each with a new connection to a network in virtual time.
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { onTestFinished, vi } from 'vitest';
import type { NodeNet } from '../../client/node/connect.ts';
import { exitCodes, type CommandContext } from '../command-context.ts';
import { runGateway } from '../gateway/run-gateway.ts';
import { runJobCommand } from '../handlers/job-runner.ts';
import { parseArguments } from '../parse-arguments.ts';

type Handler = (
  command: never,
  context: CommandContext,
  stdin: PassThrough,
) => Promise<number | void>;

export class TestTerminal {
  readonly env: Record<string, string>;

  private constructor(
    readonly folder: string,
    private readonly connect: () => Promise<NodeNet>,
  ) {
    this.env = { XDG_CONFIG_HOME: folder, LULL_IDENTITY: this.pathOf('identity') };
  }

  static async open(
    connect: () => Promise<NodeNet>,
    files: Readonly<Record<string, string | Uint8Array>> = {},
  ): Promise<TestTerminal> {
    const folder = await mkdtemp(join(tmpdir(), 'lull-terminal-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    for (const [name, data] of Object.entries(files)) await writeFile(join(folder, name), data);
    return new TestTerminal(folder, connect);
  }

  pathOf(name: string): string {
    return join(this.folder, name);
  }

  /** A thread has no working folder of its own, so the names of files are replaced by their paths. */
  start(args: readonly string[], handler: Handler = runJobCommand) {
    const output = { stdout: '', stderr: '' };
    const [stdin, signals] = [new PassThrough(), new AbortController()];
    const context: CommandContext = {
      stdin,
      stdout: {
        isTerminal: false,
        isDelivered: async () => true,
        write: async (data: string | Uint8Array) =>
          void (output.stdout += Buffer.from(data).toString()),
      },
      stderr: { write: (text: string) => (output.stderr += text) } as unknown as NodeJS.WriteStream,
      env: this.env,
      signal: signals.signal,
      connect: this.connect,
    };
    const argv = args.map((arg) => (existsSync(this.pathOf(arg)) ? this.pathOf(arg) : arg));
    const ended = handler(parseArguments(argv, this.env) as never, context, stdin).then(
      (exitCode) => ({ exitCode: exitCode ?? exitCodes.success, ...output }),
    );
    const terminate = () => signals.abort(exitCodes.terminated);
    onTestFinished(async () => {
      terminate();
      await Promise.allSettled([ended]);
    });
    return { stdin, output, ended, terminate };
  }

  run(args: readonly string[], handler?: Handler, input = '') {
    const { stdin, ended } = this.start(args, handler);
    stdin.end(input);
    return ended;
  }

  /** Resolves once it has published its address, which includes the token. */
  async startGateway(...flags: string[]) {
    const gateway = this.start(['gateway', ...flags], runGateway);
    const addressFile = this.pathOf('lull/gateway');
    const address = await vi.waitFor(
      async () => /^LULL_GATEWAY=(.*)\n/.exec(await readFile(addressFile, 'utf8'))![1]!,
      { timeout: 60_000 },
    );
    return { ...gateway, addressFile, address };
  }
}
