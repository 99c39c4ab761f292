// Does `lull host`, `lull call` and `lull apps`.
import { basename } from 'node:path';
import type { AppCommand, CallCommand, HostCommand } from './app-arguments.ts';
import { UsageError } from './arguments.ts';
import { asUsage, GivenFiles, isThere } from './given-files.ts';
import { identityOf, usualPlace } from './identity-file.ts';
import { GatheredLines } from './input.ts';
import { programOf } from './program.ts';
import { calledOff, exitCodes, type Surroundings } from './run.ts';
import { SiteError } from './site-error.ts';

type Page = Awaited<ReturnType<Surroundings['connect']>>;

const linesAtOnce = 256;

/** Answers with the exit code. @throws UsageError, SiteError, OutputError */
export function runAppCommand(command: AppCommand, around: Surroundings): Promise<number> {
  if (command.kind === 'host') return host(command, around);
  return withPage(command, around, async (page) => {
    if (command.kind === 'call') return call(page, command, around);
    await around.stdout.write(await (command.change === undefined ? page.call('apps') : page.call('changeApp', command.change)));
    return exitCodes.fine;
  });
}

async function withPage({ url, identityFile }: AppCommand, around: Surroundings, use: (page: Page) => Promise<number>): Promise<number> {
  const page = await around.connect(url, await identityOf(identityFile ?? usualPlace(around.env)));
  try {
    return await (around.signal.aborted ? calledOff(around.signal) : Promise.race([use(page), calledOff(around.signal)]));
  } finally {
    await page.close();
  }
}

async function host(command: HostCommand, around: Surroundings): Promise<number> {
  const { upgrades } = command;
  if (/^\S+\.py$/i.test(command.code)) throw new UsageError('An app is JavaScript or a compiled program; Python cannot be hosted.');
  // "qjs app.js" is a command line, unless a file has that very name.
  const isModule = /\.[cm]?[jt]s$/i.test(command.code) && (!command.code.includes(' ') || (await isThere(command.code)));
  const say = (sentence: string) => command.quiet || around.stderr.write(`lull: ${sentence}\n`);
  const files = new GivenFiles();
  try {
    const { code, shared, programs } = await programOf(
      { ...command, kind: isModule ? 'map' : 'run', packages: [], reduce: undefined },
      files,
      around.env,
    );
    const settings = { ...(isModule && upgrades === undefined && { name: basename(command.code) }), ...command.settings };
    const given = { ...(command.shared.length > 0 && { shared }), ...(!isModule && { programs }) };
    return await withPage(command, around, async (page) => {
      await page.give(files.take());
      if (!isModule) say('preparing the program; a large one takes a minute or more.');
      const { id, version } = await page.call('host', code, settings, given, upgrades);
      await around.stdout.write(`${id}\n`);
      say(`version ${version} is running at ${new URL(command.url).origin}/apps/${id}`);
      return exitCodes.fine;
    });
  } finally {
    await files.close();
  }
}

/** Goes on after a call that the app refuses, and stops when the app cannot be reached. */
async function call(page: Page, command: CallCommand, { stdin, stdout, stderr }: Surroundings): Promise<number> {
  const { line } = command;
  const isStream = line === undefined;
  if (isStream && stdin.isTTY === true) stderr.write('lull: each line is a call; Ctrl-D ends.\n');
  let exitCode: number = exitCodes.fine;
  let number = 0;
  for await (const lines of isStream ? runsOf(stdin) : [[line]])
    for (const { text, fault } of await page.call('callLines', command, lines)) {
      number++;
      await stdout.write(stdout.isTerminal ? harmless(text) : text);
      if (fault === undefined) continue;
      const message = `${isStream ? `line ${number}: ` : ''}${harmless(fault.message)}`;
      if (fault.code === 'unreachable') throw new SiteError(fault.code, message);
      stderr.write(`lull: ${message}\n`);
      exitCode = exitCodes.failed;
    }
  return exitCode;
}

/** A stranger's app wrote this, and a terminal obeys control characters. */
const harmless = (text: string) => text.replaceAll(/[^\P{Cc}\n\t]/gu, '');

/** Whatever lines have come, without waiting for more. */
async function* runsOf(stdin: Surroundings['stdin']): AsyncGenerator<readonly string[]> {
  const gathered = new GatheredLines(stdin, true);
  for (;;) {
    const { lines, last } = await gathered.take(Promise.resolve()).catch((error: unknown) => asUsage(error));
    for (let at = 0; at < lines.length; at += linesAtOnce) yield lines.slice(at, at + linesAtOnce);
    if (last) return;
  }
}
