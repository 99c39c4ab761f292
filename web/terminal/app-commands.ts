// Implements `lull host`, `lull call` and `lull apps`.
import { basename } from 'node:path';
import { descriptorOf, runtimeOfFile } from '../api/runtimes.ts';
import type { App, Apps } from '../sdk/app-types.ts';
import { LullError } from '../sdk/errors.ts';
import { typedCall } from '../text/typed-call.ts';
import { allApps } from './all-apps.ts';
import type { AppCommand, AppsCommand, CallCommand, HostCommand } from './commands/apps.ts';
import { UsageError } from './commands/definition.ts';
import { asUsage, GivenFiles, isThere } from './given-files.ts';
import { GatheredLines } from './input.ts';
import { programOf } from './program.ts';
import { lineOf } from './reading.ts';
import { exitCodes, sayTo, withNet, type Surroundings } from './surroundings.ts';

const linesAtOnce = 256;

/** Returns the exit code. @throws UsageError, LullError, OutputError */
export function runAppCommand(command: AppCommand, around: Surroundings): Promise<number> {
  if (command.kind === 'host') return host(command, around);
  return withNet(command, around, async (net) => {
    if (command.kind === 'call') return call(net.app(command.id, { credential: command.credential }), command, around);
    await around.stdout.write(await listOrChange(net, command));
    return exitCodes.success;
  });
}

/** Returns the text to print. */
async function listOrChange(net: Apps, { change }: AppsCommand): Promise<string> {
  if (change === undefined) return (await Promise.all((await allApps(net)).map((info) => lineOf(info)))).join('');
  const app = net.app(change.id);
  const credential = await (change.action === 'restart' ? app.restart(change.restart) : app[change.action](change.name));
  return typeof credential === 'string' ? `${credential}\n` : '';
}

async function host(command: HostCommand, around: Surroundings): Promise<number> {
  const { upgrades } = command;
  // "qjs app.js" is a command line, unless a file has exactly that name.
  const runtime = !command.code.includes(' ') || (await isThere(command.code)) ? runtimeOfFile(command.code) : undefined;
  if (runtime !== undefined && runtime !== 'js')
    throw new UsageError(`An app must be JavaScript or a compiled program; ${descriptorOf(runtime).label} cannot be hosted.`);
  const isModule = runtime !== undefined;
  const say = command.quiet ? () => undefined : sayTo(around);
  const files = new GivenFiles();
  try {
    const { code, shared, programs } = await programOf(
      { ...command, kind: isModule ? 'map' : 'run', packages: [], reduce: undefined },
      files,
      around.env,
      true,
    );
    const options = {
      ...(isModule && upgrades === undefined && { name: basename(command.code) }),
      ...command.settings,
      ...(command.shared.length > 0 && { shared }),
      ...(!isModule && { programs }),
    };
    return await withNet(command, around, async (net) => {
      if (!isModule) say('preparing the program; a large one takes a minute or more.');
      const id = upgrades ?? (await net.host(code, options)).id;
      const { version } = upgrades === undefined ? { version: 1 } : await net.app(id).upgrade(code, options);
      await around.stdout.write(`${id}\n`);
      say(`version ${version} is running at ${net.site}/apps/${id}`);
      return exitCodes.success;
    });
  } finally {
    await files.close();
  }
}

/** Continues after a call that the app rejects, and stops when the app is unreachable. */
async function call(app: App, { line, sendsText, printsJson }: CallCommand, { stdin, stdout, stderr }: Surroundings): Promise<number> {
  const isStream = line === undefined;
  if (isStream && stdin.isTTY === true) stderr.write('lull: enter one call per line; press Ctrl-D to finish.\n');
  const answerTo = async (text: string): Promise<{ text: string; fault?: LullError }> => {
    try {
      const answer = await app.call(sendsText ? text : typedCall(text, app.info!.runtime));
      return { text: typeof answer !== 'string' || printsJson ? await lineOf(answer) : answer && `${answer}\n` };
    } catch (error) {
      if (!(error instanceof LullError)) throw error;
      return { text: printsJson ? 'null\n' : '', fault: error };
    }
  };
  let exitCode: number = exitCodes.success;
  let number = 0;
  for await (const lines of isStream ? runsOf(stdin) : [[line]]) {
    if (app.info === undefined) await app.find();
    for (const { text, fault } of await Promise.all(lines.map(answerTo))) {
      number++;
      await stdout.write(stdout.isTerminal ? harmless(text) : text);
      if (fault === undefined) continue;
      const message = `${isStream ? `line ${number}: ` : ''}${harmless(fault.message)}`;
      if (fault.code === 'unreachable') throw new LullError(fault.code, message);
      stderr.write(`lull: ${message}\n`);
      exitCode = exitCodes.failed;
    }
  }
  return exitCode;
}

/** The app is untrusted, and a terminal executes escape sequences. */
const harmless = (text: string) => text.replaceAll(/[^\P{Cc}\n\t]/gu, '');

/** Yields the lines that have arrived, without waiting for more. */
async function* runsOf(stdin: Surroundings['stdin']): AsyncGenerator<readonly string[]> {
  const gathered = new GatheredLines(stdin, true);
  for (;;) {
    const { lines, last } = await gathered.take(Promise.resolve()).catch((error: unknown) => asUsage(error));
    for (let at = 0; at < lines.length; at += linesAtOnce) yield lines.slice(at, at + linesAtOnce);
    if (last) return;
  }
}
