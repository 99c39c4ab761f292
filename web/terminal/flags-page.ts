// The sections of docs/reference/flags.md: one for each command, then the flags that several share.
import type { CommandDefinition, FlagHelp } from './commands/definition.ts';
import { tableFlags } from './commands/input-flags.ts';
import { outputFlags } from './commands/output-flags.ts';
import { siteFlags } from './commands/site-flags.ts';
import { jobFlags } from './commands/submit.ts';
import { entry, escapeTags } from './markdown.ts';
import { definitions } from './parse-arguments.ts';

type Definition = CommandDefinition<unknown>;

const sharedGroups: readonly (readonly [title: string, flags: FlagHelp])[] = [
  ['Table flags', tableFlags],
  ['Job flags', jobFlags],
  ['Output flags', outputFlags],
  ['Site flags', siteFlags],
];

const linkTo = (title: string, text = title) =>
  `[${text}](#${title.toLowerCase().replaceAll(' ', '-')})`;
const linkToCommand = ({ name }: Definition) => linkTo(name, `\`${name}\``);
const codeBlock = (lines: readonly string[]) => ['```', ...lines, '```'].join('\n');

const flagsOf = ({ flags }: Definition): FlagHelp =>
  Object.fromEntries(Object.values(flags).flatMap((group) => Object.entries(group)));

/**
 * Whether a command takes all flags of a group. Their help texts must match too, because a flag
 * such as --json means something else in other commands.
 */
const takes = (definition: Definition, group: FlagHelp) =>
  Object.entries(group).every(([flag, help]) => flagsOf(definition)[flag] === help);

/** A flag and its negation become one entry. */
const entriesOf = (group: FlagHelp) =>
  Object.entries(group)
    .filter(([flag]) => !(flag.startsWith('--no-') && flag.replace('no-', '') in group))
    .map(([flag, help]) => ({
      usage: `--no-${flag.slice(2)}` in group ? `--[no-]${flag.slice(2)}` : flag,
      help,
    }));

const describe = (group: FlagHelp) => entriesOf(group).map(({ usage, help }) => entry(usage, help));

const namesIn = (group: FlagHelp) =>
  entriesOf(group)
    .map(({ usage }) => `\`${usage.replace(/ <.*/, '')}\``)
    .join(', ');

function commandSection(definition: Definition): string[] {
  const { name, usage, summary, details, examples } = definition;
  const shared = sharedGroups.filter(([, group]) => takes(definition, group));
  const own = Object.entries(flagsOf(definition)).filter(
    ([flag]) => !shared.some(([, group]) => flag in group),
  );
  const flags = [
    ...describe(Object.fromEntries(own)),
    ...shared.map(([title, group]) => `- ${linkTo(title)}: ${namesIn(group)}.`),
  ];
  return [
    `## ${name}`,
    codeBlock([['lull', name, usage, flags.length > 0 && '[options]'].filter(Boolean).join(' ')]),
    `${summary}.`,
    ...(details === undefined ? [] : [escapeTags(details)]),
    ...(flags.length === 0 ? [] : [flags.join('\n')]),
    'For example:',
    codeBlock(examples),
  ];
}

export const flagSections = (): string[] => [
  definitions.map((each) => `- ${linkToCommand(each)}: ${each.summary}.`).join('\n'),
  ...definitions.flatMap(commandSection),
  '## Shared flags',
  ...sharedGroups.flatMap(([title, group]) => [
    `### ${title}`,
    `For ${definitions
      .filter((each) => takes(each, group))
      .map(linkToCommand)
      .join(', ')}.`,
    describe(group).join('\n'),
  ]),
];
