// Substitutes an item into a command line. Donors run the result, submitters check it, and
// --dry-run prints it.
import { bytesIn } from '../../../kernel/lib/bytes/buffer-views.ts';
import { isFile, type FileLike } from '../../../kernel/lib/encoding/file-values.ts';
import { toText } from '../write-json.ts';
import {
  columnsIn,
  CommandLineError,
  expandWord,
  type CommandLine,
  type ShellWord,
} from './command-line-parser.ts';
import { hasColumn, resolvePlaceholder } from './placeholders.ts';

export interface ItemFile {
  /** In the working directory. */
  readonly name: string;
  readonly content: FileLike | Uint8Array;
}

export interface ExpandedCommand {
  readonly commands: readonly {
    readonly args: readonly string[];
    readonly environment: readonly string[];
  }[];
  readonly from: string | undefined;
  readonly to: { readonly file: string; readonly append: boolean } | undefined;
  /** The item, if the first program gets it on standard input. */
  readonly stdin: ItemFile | string | undefined;
  /** The files that placeholders refer to. Their names may clash. */
  readonly files: readonly ItemFile[];
}

/** The file name for unnamed bytes. */
const unnamed = 'item';

/** @throws CommandLineError if the item lacks what the command line refers to */
export function expandCommand(line: CommandLine, item: unknown, index: number): ExpandedCommand {
  const { commands, from, to, takesItem } = line;
  const files = new Map<unknown, ItemFile>();
  const textsOf = (column: string | null): string[] => {
    const { values, modify = (path) => path } = resolvePlaceholder(column, item, index);
    return values.map((value) => {
      const file = fileOf(value);
      if (file === undefined) return modify(textOf(value));
      files.set(value, file);
      // A name that begins with a dash would be taken for an option.
      return modify(file.name.startsWith('-') ? `./${file.name}` : file.name);
    });
  };
  const words = (word: ShellWord) => expandWord(word, textsOf);
  const text = (word: ShellWord) => words(word).join(' ');
  const target = (word: ShellWord) => {
    const path = text(word);
    // A command of only `{}` and columns could always name another folder, such as tmp.
    const isPlain = columnsIn(line).every((name) => hasColumn(item, name));
    return isPlain && /^out$|\//.test(path) ? path : inOutFolder(path);
  };
  return {
    commands: commands.map(({ program, environment, args }) => ({
      args: [program, ...args.flatMap(words)],
      environment: environment.map(text),
    })),
    from: from && text(from),
    to: to && { ...to, file: target(to.file) },
    stdin: takesItem || from ? undefined : (fileOf(item) ?? textOf(item)),
    files: [...files.values()],
  };
}

/** Only files in `out` are returned, so that is where `> {/.}.txt` writes. */
function inOutFolder(path: string): string {
  if (/^(?:\.?\/)?dev\//.test(path)) return path;
  const name = path.replace(/^(?:(?:\.?\/)?out\/)?(?:\.\/)*/, '');
  if (name.includes('/'))
    throw new CommandLineError(
      `The command writes to ${path}, but donors have no such folder. Use {/} or {/.} after ">".`,
    );
  return `out/${name}`;
}

function fileOf(value: unknown): ItemFile | undefined {
  const content = isFile(value) ? value : bytesIn(value);
  const name = isFile(value) ? (value.name?.split(/[/\\]/).at(-1) ?? '') : '';
  return content && { name: ['', '.', '..'].includes(name) ? unnamed : name, content };
}

function textOf(value: unknown): string {
  const text = toText(value);
  if (text.includes('\0'))
    throw new CommandLineError(
      'The item contains a NUL character, which is not allowed in a program argument.',
    );
  return text;
}

export const nameClashMessage = (name: string): string =>
  `Two files of the item are named "${name}".`;
