// Turns an item into a command line's input: arguments, standard input, and files in the working
// directory.
import { equalBytes } from '../../web/lib/bytes/bytes.ts';
import { isFile } from '../../web/lib/encoding/file-values.ts';
import {
  columnsIn,
  CommandLineError,
  type CommandLine,
} from '../../web/data/values/wasi/command-line-parser.ts';
import { hasColumn } from '../../web/data/values/wasi/placeholders.ts';
import {
  expandCommand,
  nameClashMessage,
  redirectedName,
  type ExpandedCommand,
  type ItemFile,
} from '../../web/data/values/wasi/expand-command.ts';

export interface CommandInput extends Omit<ExpandedCommand, 'stdin' | 'files'> {
  readonly stdin: Uint8Array;
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** When each of `files` was modified, in ms since 1970. From manifest version 5 on. */
  readonly dates?: ReadonlyMap<string, number | undefined>;
}

/** Whether all files that programs write are returned, and their use of others is reported. */
export const watchesFiles = (version: number | undefined): boolean => (version ?? 0) >= 5;

const encoder = new TextEncoder();

/** @throws Error if the item lacks what the command line refers to */
export async function commandInputOf(
  line: CommandLine,
  item: unknown,
  version?: number,
  index = 0,
): Promise<CommandInput> {
  const expanded = expandCommand(line, item, index);
  const files = new Map<string, Uint8Array>();
  for (const file of expanded.files) {
    const [bytes, other] = [await bytesOf(file), files.get(file.name)];
    // From manifest version 3 on a file may occur twice, as on the diagonal of an all-against-all
    // comparison.
    if (other !== undefined && (version === undefined || !equalBytes(other, bytes)))
      throw new Error(nameClashMessage(file.name));
    files.set(file.name, bytes);
  }
  const input = { ...expanded, stdin: await stdinOf(expanded), files };
  const { to } = expanded;
  if (!watchesFiles(version))
    return { ...input, to: to && { ...to, file: formerTargetOf(to.file, line, item) } };
  const dates = expanded.files.map(
    ({ name, content }) => [name, isFile(content) ? content.lastModified : undefined] as const,
  );
  return { ...input, to: to && { ...to, file: targetOf(to.file) }, dates: new Map(dates) };
}

/** Output is redirected into `out`, where it cannot truncate an input. */
function targetOf(path: string): string {
  const name = redirectedName(path);
  return name === undefined ? path : `out/${name}`;
}

/** The rule of apps, and of jobs before manifest version 5. */
function formerTargetOf(path: string, line: CommandLine, item: unknown): string {
  // A command of only `{}` and columns could always name another folder, such as tmp.
  const isPlain = columnsIn(line).every((name) => hasColumn(item, name));
  if ((isPlain && /^out$|\//.test(path)) || /^(?:\.?\/)?dev\//.test(path)) return path;
  const name = path.replace(/^(?:(?:\.?\/)?out\/)?(?:\.\/)*/, '');
  if (name.includes('/'))
    throw new CommandLineError(
      `The command writes to ${path}, but donors have no such folder. Use {/} or {/.} after ">".`,
    );
  return `out/${name}`;
}

const bytesOf = async ({ content }: ItemFile): Promise<Uint8Array> =>
  isFile(content) ? new Uint8Array(await content.arrayBuffer()) : content;

async function stdinOf({ stdin }: ExpandedCommand): Promise<Uint8Array> {
  if (stdin === undefined) return new Uint8Array(0);
  if (typeof stdin !== 'string') return bytesOf(stdin);
  // Like `echo`, because line-based programs expect a final newline.
  return encoder.encode(stdin.endsWith('\n') ? stdin : `${stdin}\n`);
}
