// Parses the command line into data. Each command is defined in commands/.
import { Command as Parser, CommanderError, Option } from 'commander';
import type { Environment } from '../client/node/folders.ts';
import { appCommands } from './commands/apps.ts';
import { checkPackages } from './commands/check-packages.ts';
import { flagName, Flags, UsageError, type CommandDefinition } from './commands/definition.ts';
import { doctor } from './commands/doctor.ts';
import { donors } from './commands/donors.ts';
import { gateway } from './commands/gateway.ts';
import { isListSeparator } from './commands/input-flags.ts';
import { jobCommands } from './commands/jobs.ts';
import { prepare } from './commands/prepare.ts';
import { rows } from './commands/rows.ts';
import { peerCommands } from './commands/services.ts';
import { share } from './commands/share.ts';
import { operator, start } from './commands/site.ts';
import { storageCommands } from './commands/storage.ts';
import { backup, newLink } from './commands/store-maintenance.ts';
import { store } from './commands/store.ts';
import { map, run } from './commands/submit.ts';
import { usage } from './commands/usage.ts';
import { open } from './commands/open.ts';
import { version } from '../client/node/version.ts';
import { expandWildcards } from './input/expand-wildcards.ts';
import { noticeMisspeltVariables } from '../client/node/variable-names.ts';

const sections = {
  Jobs: [map, run, ...jobCommands, open, ...storageCommands, usage, prepare, rows],
  Apps: appCommands,
  Peers: peerCommands,
  Services: [
    share,
    start,
    doctor,
    store,
    backup,
    newLink,
    donors,
    gateway,
    operator,
    checkPackages,
  ],
};
const definitions = Object.values(sections).flat();

/** Help or the version, for standard output. */
interface PrintCommand {
  readonly kind: 'print';
  readonly text: string;
}

export type Command = ReturnType<(typeof definitions)[number]['parse']> | PrintCommand;

const epilogue = `
Run "lull <command> --help" for a command's options and examples.

Exit codes:
  0    success
  1    the job, an item, a call or a check failed
  2    invalid arguments or input
  3    the site, the browser or a peer cannot be reached
  4    standard output cannot be written; the job is kept
  130  Ctrl-C; the job is cancelled, or paused if results remain unwritten
  141  broken pipe; the job is paused
  143  SIGTERM (129 if the terminal was closed); the job is paused`;

const ownFlags = ({ flags }: CommandDefinition<unknown>) =>
  Object.values(flags).flatMap((group) => Object.keys(group));

/** The flags of all commands. They may stand before the command's name. */
const allFlags = new Map(definitions.flatMap(ownFlags).map((flag) => [flagName(flag), flag]));

/** `warn` is called for flags and variables that have no effect. @throws UsageError, LullError */
export function parseArguments(
  argv: readonly string[],
  env: Environment,
  warn: (message: string) => void = () => undefined,
  platform = process.platform,
): Command {
  noticeMisspeltVariables(env, warn);
  // What follows ::: may look like an option.
  const listsAt = argv.findIndex(isListSeparator);
  const [head, lists] = listsAt < 0 ? [argv, []] : [argv.slice(0, listsAt), argv.slice(listsAt)];
  if (argv.length === 0) throw new UsageError('Missing command. Run "lull help" for a list.');

  let command: Command | undefined;
  let text = '';
  const program = new Parser('lull')
    .description('Run jobs on the idle browser tabs of a volunteer network.')
    .usage('<command> [options]')
    .version(version)
    .helpCommand('help [command]', 'Show help for a command')
    .addHelpText('after', epilogue)
    .configureHelp({ subcommandTerm: (each) => each.name() })
    .configureOutput({ writeOut: (more) => (text += more), writeErr: () => undefined })
    .enablePositionalOptions()
    .exitOverride();
  for (const [heading, section] of Object.entries(sections))
    for (const definition of section)
      define(program.commandsGroup(`${heading}:`), definition, (words, flagValues) => {
        if (lists.length > 0 && definition !== run)
          throw new UsageError(
            '::: works only with "lull run". To pass files to "lull map", use --files.',
          );
        const ignore = (names: readonly string[], reason: string) => {
          for (const name of names)
            if (flagValues.delete(name)) warn(`--${name} has no effect ${reason}.`);
        };
        const expand = (paths: readonly string[]) =>
          paths.flatMap((path) => expandWildcards(path, platform));
        if (flagValues.has('shared')) flagValues.set('shared', expand(flagValues.get('shared')!));
        const operands = flagValues.has('files')
          ? [...words.slice(0, 1), ...expand(words.slice(1))]
          : words;
        command = definition.parse({
          words: operands,
          flags: new Flags(flagValues),
          lists: expand(lists),
          env,
          ignore,
        });
      });
  try {
    program.parse(withCommandFirst(head), { from: 'user' });
    return command!;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return { kind: 'print', text };
    const message =
      error.code === 'commander.help'
        ? 'Missing or unknown command. Run "lull help" for a list.'
        : error.message;
    const isUnquoted = program.args[0] === run.name && /unknown option '.*'$/.test(message);
    const remedy = isUnquoted ? ". If it is the program's, put the whole command in quotes." : '';
    throw new UsageError(
      `${message}${remedy}`
        .replace(/^error: (.)/, (_, letter: string) => letter.toUpperCase())
        .replaceAll('\n', ' '),
    );
  }
}

function define(
  program: Parser,
  definition: CommandDefinition<unknown>,
  action: (words: string[], flagValues: Map<string, string[]>) => void,
): void {
  const { name, usage: operands, summary, details, examples, flags } = definition;
  const flagValues = new Map<string, string[]>();
  const parser = program
    .command(name)
    .usage(`${operands} [options]`.trim())
    .summary(summary)
    .description([`${summary}.`, details ?? []].flat().join('\n\n'))
    .addHelpText('after', `\nExamples:\n${examples.map((example) => `  ${example}`).join('\n')}`)
    .allowExcessArguments()
    .action(() => action(parser.args, flagValues));
  const add = (option: Option, flag = flagName(option.flags)) => {
    const record = (value = '') =>
      void flagValues.set(flag, [...(flagValues.get(flag) ?? []), value]);
    parser.addOption(option).on(`option:${option.name()}`, record);
  };
  for (const [heading, group] of Object.entries(flags))
    for (const [flag, help] of Object.entries(group))
      add(new Option(flag, help).helpGroup(`${heading}:`));
  for (const [flag, alias] of Object.entries(definition.hiddenFlags ?? {}))
    add(new Option(flag).hideHelp(), alias);
}

/** The parser expects a command's flags after its name. */
function withCommandFirst(argv: readonly string[]): string[] {
  let at = 0;
  while (argv[at]?.startsWith('--')) at += allFlags.get(argv[at]!.slice(2))?.includes(' <') ? 2 : 1;
  return at < argv.length ? [argv[at]!, ...argv.toSpliced(at, 1)] : [...argv];
}
