// Turns an item into a command line's input: arguments, standard input, and files in the working
// directory.
import { bytesIn } from '../../web/kernel/lib/bytes/buffer-views.ts';
import { equalBytes } from '../../web/kernel/lib/bytes/bytes.ts';
import { missingColumnMessage } from '../../web/values/wasi/command-line-check.ts';
import {
  expandWord,
  wordsIn,
  type CommandLine,
  type ShellWord,
} from '../../web/values/wasi/command-line-parser.ts';
import { isFile } from '../../web/kernel/lib/encoding/file-values.ts';
import type { TableCell } from '../../web/values/table-cell.ts';
import { cellsOf } from '../../web/values/table-row-codec.ts';

export interface CommandInput {
  readonly commands: readonly {
    readonly args: readonly string[];
    readonly environment: readonly string[];
  }[];
  /** Redirection targets, as written in the command line. */
  readonly from: string | undefined;
  readonly to: { readonly file: string; readonly append: boolean } | undefined;
  readonly stdin: Uint8Array;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

const encoder = new TextEncoder();
/** The file name for unnamed bytes. */
const unnamed = 'item';

/** @throws Error if the item lacks what the command line refers to */
export async function commandInputOf(
  line: CommandLine,
  item: unknown,
  version?: number,
): Promise<CommandInput> {
  const { commands, from, to, takesItem } = line;
  const files = new Map<string, Uint8Array>();
  const texts = new Map<string | null, string>();
  for (const part of wordsIn(line).flat())
    if (typeof part !== 'string' && !texts.has(part.column))
      texts.set(part.column, await textOf(valueIn(item, part.column), files, version));
  const text = (word: ShellWord) => expandWord(word, (column) => texts.get(column)!);
  return {
    commands: commands.map(({ program, environment, args }) => ({
      args: [program, ...args.map(text)],
      environment: environment.map(text),
    })),
    from: from && text(from),
    to: to && { ...to, file: text(to.file) },
    stdin:
      takesItem || from
        ? new Uint8Array(0)
        : ((await contentOf(item)) ?? lines(await textOf(item, files))),
    files,
  };
}

function valueIn(item: unknown, column: string | null): unknown {
  if (column === null) return item;
  if (typeof item !== 'object' || item === null || isFile(item) || bytesIn(item) !== undefined)
    throw new Error(
      `The command uses {${column}}, but the item is not a table row. Put literal braces in single quotes.`,
    );
  if (!Object.hasOwn(item, column))
    throw new Error(missingColumnMessage(column, Object.keys(item)));
  const cell = cellsOf(item)?.find((each) => each.column === column);
  return cell === undefined ? (item as Record<string, unknown>)[column] : argumentOf(cell);
}

/**
 * As written, except for numbers in a local notation: programs run in the C locale, where "0,5"
 * silently parses as 0.
 */
const argumentOf = ({ value, text }: TableCell): string =>
  Number.isFinite(value) && Number(text) !== value ? String(value) : text;

/** A file is added to the working directory, and substituted by its name. */
async function textOf(
  value: unknown,
  files: Map<string, Uint8Array>,
  version?: number,
): Promise<string> {
  const bytes = await contentOf(value);
  if (bytes !== undefined) {
    const name = nameOf(value);
    // From manifest version 3 on a file may occur twice, as on the diagonal of an all-against-all
    // comparison.
    if (files.has(name) && (version === undefined || !equalBytes(files.get(name)!, bytes)))
      throw new Error(`Two files of the item are named "${name}".`);
    files.set(name, bytes);
    // A name that begins with a dash would be taken for an option.
    return name.startsWith('-') ? `./${name}` : name;
  }
  const text =
    value === undefined || value === null
      ? ''
      : typeof value === 'object'
        ? json(value)
        : String(value);
  if (text.includes('\0'))
    throw new Error(
      'The item contains a NUL character, which is not allowed in a program argument.',
    );
  return text;
}

const contentOf = async (value: unknown): Promise<Uint8Array | undefined> =>
  isFile(value) ? new Uint8Array(await value.arrayBuffer()) : bytesIn(value);

function nameOf(value: unknown): string {
  const name = isFile(value) ? (value.name?.split(/[/\\]/).at(-1) ?? '') : '';
  return ['', '.', '..'].includes(name) ? unnamed : name;
}

/** JSON has no big integers, maps and sets. */
const json = (value: object): string =>
  JSON.stringify(value, (_key, part: unknown) => {
    if (typeof part === 'bigint') return String(part);
    if (part instanceof Map) return Object.fromEntries(part) as unknown;
    return part instanceof Set ? [...part] : part;
  });

/** Ends with a newline, like `echo`, because line-based programs expect one. */
const lines = (text: string) => encoder.encode(text.endsWith('\n') ? text : `${text}\n`);
