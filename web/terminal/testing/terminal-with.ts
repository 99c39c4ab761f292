// Runs job commands on a network with one donor, in virtual time.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { RunningNetwork } from '../../client/node/testing/running-network.ts';
import type { CommandContext } from '../command-context.ts';
import { runJobCommand } from '../handlers/job-runner.ts';
import { parseArguments } from '../parse-arguments.ts';

/** Each command has a connection of its own. An argument that names one of `files` gets its path. */
export async function terminalWith(files: Readonly<Record<string, string>>) {
  const network = await RunningNetwork.open('terminal', 1);
  const folder = await mkdtemp(join(tmpdir(), 'lull-terminal-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const pathOf = (name: string) => join(folder, name);
  for (const [name, text] of Object.entries(files)) await writeFile(pathOf(name), text);
  const lullWith = async (overrides: Partial<CommandContext>, ...args: string[]) => {
    const output = { stdout: '', stderr: '' };
    const env = { LULL_IDENTITY: pathOf('identity'), XDG_DATA_HOME: folder };
    const context = {
      stdin: Readable.from([]),
      stdout: {
        isDelivered: async () => true,
        write: async (text: string) => void (output.stdout += text),
      },
      stderr: { write: (text: string) => (output.stderr += text) },
      env,
      signal: new AbortController().signal,
      connect: () => network.inNode(),
      ...overrides,
    } as unknown as CommandContext;
    const argv = args.map((arg) => (arg in files ? pathOf(arg) : arg));
    const command = parseArguments(argv, env) as Parameters<typeof runJobCommand>[0];
    return { exitCode: await runJobCommand(command, context), ...output };
  };
  return { lull: (...args: string[]) => lullWith({}, ...args), lullWith, pathOf, network };
}
