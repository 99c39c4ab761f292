// Turns an item into a command line's input: arguments, standard input, and files in the working
// directory.
import { equalBytes } from '../../web/kernel/lib/bytes/bytes.ts';
import { isFile } from '../../web/kernel/lib/encoding/file-values.ts';
import type { CommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import {
  expandCommand,
  nameClashMessage,
  type ExpandedCommand,
  type ItemFile,
} from '../../web/data/values/wasi/expand-command.ts';

export interface CommandInput extends Omit<ExpandedCommand, 'stdin' | 'files'> {
  readonly stdin: Uint8Array;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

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
  return { ...expanded, stdin: await stdinOf(expanded), files };
}

const bytesOf = async ({ content }: ItemFile): Promise<Uint8Array> =>
  isFile(content) ? new Uint8Array(await content.arrayBuffer()) : content;

async function stdinOf({ stdin }: ExpandedCommand): Promise<Uint8Array> {
  if (stdin === undefined) return new Uint8Array(0);
  if (typeof stdin !== 'string') return bytesOf(stdin);
  // Like `echo`, because line-based programs expect a final newline.
  return encoder.encode(stdin.endsWith('\n') ? stdin : `${stdin}\n`);
}
