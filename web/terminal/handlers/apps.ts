// Implements `lull host`, `lull call` and `lull apps`.
import { basename } from 'node:path';
import { descriptorOf, runtimeOfFile } from '../../client/api/runtimes.ts';
import type { App, Apps } from '../../client/api/app-types.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { parseAppCall } from '../../data/text/parse-app-call.ts';
import { discoverApps } from './discover-apps.ts';
import type { AppCommand, AppsCommand, CallCommand, HostCommand } from '../commands/apps.ts';
import { pageLinkOf } from '../commands/site-flags.ts';
import { UsageError } from '../commands/definition.ts';
import { throwReadError, InputFiles, pathExists } from '../input/input-files.ts';
import { LineBatcher } from '../input/line-batcher.ts';
import { loadProgram } from '../submission/load-program.ts';
import { failureLine, toJsonLine } from '../output/formatted-result-stream.ts';
import { exitCodes, stderrReporter, withNet, type CommandContext } from '../command-context.ts';

const concurrentCallsMax = 256;

/** Returns the exit code. @throws UsageError, LullError, OutputError */
export function runAppCommand(command: AppCommand, context: CommandContext): Promise<number> {
  if (command.kind === 'host') return host(command, context);
  return withNet(command, context, async (net) => {
    if (command.kind === 'call')
      return call(net.app(command.id, { credential: command.credential }), command, context);
    await context.stdout.write(await listOrChange(net, command));
    return exitCodes.success;
  });
}

/** Returns the text to print. */
async function listOrChange(net: Apps, { change }: AppsCommand): Promise<string> {
  if (change === undefined)
    return (await Promise.all((await discoverApps(net)).map((info) => toJsonLine(info)))).join('');
  const app = net.app(change.id);
  const credential = await (change.action === 'restart'
    ? app.restart(change.restart)
    : app[change.action](change.name));
  return typeof credential === 'string' ? `${credential}\n` : '';
}

async function host(command: HostCommand, context: CommandContext): Promise<number> {
  const { upgrades } = command;
  // "qjs app.js" is a command line, unless a file has exactly that name.
  const runtime =
    !command.code.includes(' ') || (await pathExists(command.code))
      ? runtimeOfFile(command.code)
      : undefined;
  if (runtime !== undefined && runtime !== 'js')
    throw new UsageError(
      `An app must be JavaScript or a compiled program; ${descriptorOf(runtime).label} cannot be hosted.`,
    );
  const isModule = runtime !== undefined;
  const report = command.quiet ? () => undefined : stderrReporter(context);
  const files = new InputFiles();
  try {
    const { code, shared, programs } = await loadProgram(
      { ...command, kind: isModule ? 'map' : 'run', packages: [], reduce: undefined },
      files,
      context,
      true,
    );
    const options = {
      ...(isModule && upgrades === undefined && { name: basename(command.code) }),
      ...command.settings,
      ...(command.shared.length > 0 && { shared }),
      ...(!isModule && { programs }),
    };
    return await withNet(command, context, async (net) => {
      if (!isModule) report('preparing the program; a large one takes a minute or more.');
      const id = upgrades ?? (await net.host(code, options)).id;
      const { version } =
        upgrades === undefined ? { version: 1 } : await net.app(id).upgrade(code, options);
      await context.stdout.write(`${id}\n`);
      report(`version ${version} is running at ${pageLinkOf(`${net.site}/apps/${id}`, command)}`);
      return exitCodes.success;
    });
  } finally {
    await files.close();
  }
}

/** Continues after a call that the app rejects, and stops when the app is unreachable. */
async function call(
  app: App,
  { line, sendsText, printsJson }: CallCommand,
  { stdin, stdout, stderr }: CommandContext,
): Promise<number> {
  const isStream = line === undefined;
  if (isStream && stdin.isTTY === true)
    stderr.write('lull: enter one call per line; press Ctrl-D to finish.\n');
  const callWith = async (text: string): Promise<{ text: string; fault?: LullError }> => {
    try {
      const response = await app.call(sendsText ? text : parseAppCall(text, app.info!.runtime));
      return {
        text:
          typeof response !== 'string' || printsJson
            ? await toJsonLine(response)
            : response && `${response}\n`,
      };
    } catch (error) {
      if (!(error instanceof LullError)) throw error;
      return { text: printsJson ? failureLine(error.message) : '', fault: error };
    }
  };
  let exitCode: number = exitCodes.success;
  let number = 0;
  for await (const lines of isStream ? batchesOf(stdin) : [[line]]) {
    if (app.info === undefined) await app.find();
    for (const { text, fault } of await Promise.all(lines.map(callWith))) {
      number++;
      await stdout.write(stdout.isTerminal ? stripControlChars(text) : text);
      if (fault === undefined) continue;
      const message = `${isStream ? `line ${number}: ` : ''}${stripControlChars(fault.message)}`;
      if (fault.code === 'unreachable') throw new LullError(fault.code, message);
      stderr.write(`lull: ${message}\n`);
      exitCode = exitCodes.failed;
    }
  }
  return exitCode;
}

/** The app is untrusted, and a terminal executes escape sequences. */
const stripControlChars = (text: string) => text.replaceAll(/[^\P{Cc}\n\t]/gu, '');

/** Yields the lines that have arrived, without waiting for more. */
async function* batchesOf(stdin: CommandContext['stdin']): AsyncGenerator<readonly string[]> {
  const batcher = new LineBatcher(stdin, true);
  for (;;) {
    const { lines, last } = await batcher
      .take(Promise.resolve())
      .catch((error: unknown) => throwReadError(error));
    for (let at = 0; at < lines.length; at += concurrentCallsMax)
      yield lines.slice(at, at + concurrentCallsMax);
    if (last) return;
  }
}
