// Substitutes an item into a command line. Donors run the result, submitters check it, and
// --dry-run prints it.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { isFile, type FileLike } from '../../../lib/encoding/file-values.ts';
import { toText } from '../write-json.ts';
import {
  CommandLineError,
  expandWord,
  type CommandLine,
  type ShellWord,
} from './command-line-parser.ts';
import { resolvePlaceholder } from './placeholders.ts';

export interface ItemFile {
  /** In the working directory. */
  readonly name: string;
  /** As the submitter named it, which may include a folder. */
  readonly path: string;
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

/**
 * On the side of the 'submitter', files keep their folders, as they would in a shell.
 * @throws CommandLineError if the item lacks what the command line refers to
 */
export function expandCommand(
  line: CommandLine,
  item: unknown,
  index: number,
  side: 'donor' | 'submitter' = 'donor',
): ExpandedCommand {
  const { commands, from, to, takesItem } = line;
  const files = new Map<unknown, ItemFile>();
  const textsOf = (column: string | null): string[] => {
    const { values, modify = (path) => path } = resolvePlaceholder(column, item, index);
    return values.map((value) => {
      const file = fileOf(value);
      if (file === undefined) return modify(textOf(value));
      files.set(value, file);
      if (side === 'submitter') return modify(file.path);
      // A name that begins with a dash would be taken for an option.
      return modify(file.name.startsWith('-') ? `./${file.name}` : file.name);
    });
  };
  const words = (word: ShellWord) => expandWord(word, textsOf);
  const text = (word: ShellWord) => words(word).join(' ');
  return {
    commands: commands.map(({ program, environment, args }) => ({
      args: [program, ...args.flatMap(words)],
      environment: environment.map(text),
    })),
    from: from && text(from),
    to: to && { ...to, file: text(to.file) },
    stdin: takesItem || from ? undefined : (fileOf(item) ?? textOf(item)),
    files: [...files.values()],
  };
}

/**
 * The name among a result's files of what a command redirects to `target`, on the donor's side.
 * Undefined for a device.
 */
export function redirectedName(target: string): string | undefined {
  const names = target.split('/').filter((name) => !['', '.', '..'].includes(name));
  if (/^dev\/(?:null|zero|full|u?random|std(?:in|out|err)|fd\/\d)$/.test(names.join('/')))
    return undefined;
  return names.slice(names[0] === 'out' ? 1 : 0).join('/');
}

function fileOf(value: unknown): ItemFile | undefined {
  const content = isFile(value) ? value : bytesIn(value);
  const path = isFile(value) ? (value.name ?? '') : '';
  const name = path.split(/[/\\]/).at(-1)!;
  if (content === undefined) return undefined;
  return ['', '.', '..'].includes(name)
    ? { name: unnamed, path: unnamed, content }
    : { name, path, content };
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
