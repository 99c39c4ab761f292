// The files that are generated from definitions. Their test compares and writes them.
import { settingHelp } from '../../signaling/setting-names.ts';
import { routes } from './gateway/routes.ts';
import { definitions } from './parse-arguments.ts';
import { pythonTables } from './python-tables.ts';

/** Markdown would take `<path>` for a tag. */
const entry = (term: string, help: string) => `- \`${term}\`: ${help.replaceAll('<', '\\<')}`;

const page = (title: string, source: string, ...blocks: string[]) =>
  `${[`# ${title}`, `<!-- Generated from ${source}. -->`, ...blocks].join('\n\n')}\n`;

/** Each flag once, under the names of the commands that take it. */
function flagSections(): string[] {
  const commandsOf = new Map<string, string[]>();
  for (const { name, flags } of definitions)
    for (const group of Object.values(flags))
      for (const [flag, help] of Object.entries(group)) {
        const isNegation = flag.startsWith('--no-') && flag.replace('no-', '') in group;
        if (isNegation) continue;
        const shown = `--no-${flag.slice(2)}` in group ? `--[no-]${flag.slice(2)}` : flag;
        const line = entry(shown, help);
        commandsOf.set(line, [...(commandsOf.get(line) ?? []), name]);
      }
  const sections = new Map<string, string>();
  for (const [line, names] of commandsOf) {
    const others = definitions.map(({ name }) => name).filter((name) => !names.includes(name));
    const title = others.length < names.length ? `all but ${others.join(', ')}` : names.join(', ');
    const heading = `## ${title}\n`;
    sections.set(heading, `${sections.get(heading) ?? heading}\n${line}`);
  }
  return [...sections.values()];
}

export const generatedPages: Readonly<Record<string, () => string>> = {
  'web/python/lull/_options/generated.py': pythonTables,
  'docs/reference/flags.md': () =>
    page(
      'Commands and flags',
      'web/terminal/commands',
      '`lull <command> --help` adds examples. Each flag is listed under the commands that take it.',
      definitions
        .map(({ name, usage, summary }) => entry(`${name} ${usage}`.trim(), `${summary}.`))
        .join('\n'),
      ...flagSections(),
    ),
  'docs/reference/routes.md': () =>
    page(
      'HTTP routes',
      'web/terminal/gateway/routes.ts',
      "The [gateway's](http.md) `/openapi.json` has their parameters and schemas.",
      routes
        .map(({ method, path, summary }) => entry(`${method.toUpperCase()} ${path}`, `${summary}.`))
        .join('\n'),
    ),
  'docs/operating/settings.md': () =>
    page(
      'Settings',
      'signaling/setting-names.ts',
      "The server's settings are environment variables. [`--public`](deploying.md#on-the-internet) changes some defaults.",
      Object.entries(settingHelp)
        .map(([name, help]) => entry(name, help))
        .join('\n'),
    ),
};
