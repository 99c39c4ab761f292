// Parses a command line such as `fasttree -nt {} | tail -c 200 > out/end.txt` into words, as a
// shell does. Braces enclose placeholders (placeholders.ts), and single quotes make text literal.
// Syntax that needs a real shell is rejected with a specific message.

interface Placeholder {
  /** The text between the braces; null for `{}`. */
  readonly column: string | null;
  /** Inside double quotes. */
  readonly quoted: boolean;
  /** The position of the opening brace in the line. */
  readonly start: number;
}
type WordPart = string | Placeholder;
/** One word: literal text and placeholders. */
export type ShellWord = readonly WordPart[];

export interface Command {
  /** `NAME=value` before the program. */
  readonly environment: readonly ShellWord[];
  readonly program: string;
  readonly args: readonly ShellWord[];
  /** The position of the program's name in the line. */
  readonly place: { readonly start: number; readonly end: number };
}
/** A pipeline of commands. */
export interface CommandLine {
  readonly commands: readonly Command[];
  /** The file redirected to the first command's standard input. */
  readonly from: ShellWord | undefined;
  /** The file that the last command's standard output is redirected to. */
  readonly to: { readonly file: ShellWord; readonly append: boolean } | undefined;
  /**
   * Whether any word has a placeholder. Otherwise the first program reads the item from standard
   * input.
   */
  readonly takesItem: boolean;
}

export class CommandLineError extends Error {
  override readonly name = 'CommandLineError';
}

const quoteHint = 'Use single quotes for literal text.';
/**
 * Unsupported syntax and its error message. With `always`, it is rejected inside double quotes too.
 */
const unsupportedSyntax: readonly {
  readonly sign: RegExp;
  readonly reason: string;
  readonly always?: true;
}[] = [
  {
    sign: /^(?:\$\(|`)/,
    reason: `Command substitution is not supported, because there is no shell. ${quoteHint}`,
    always: true,
  },
  {
    sign: /^\$[\w{@*#?!$-]/,
    reason: `Shell variables are not supported. ${quoteHint}`,
    always: true,
  },
  {
    sign: /^(?:\|\||&|;)/,
    reason:
      '"||", "&" and ";" are not supported. Only "|" joins programs, piping the output of one into the next.',
  },
  {
    sign: /^\n/,
    reason: 'The command must be on one line. End a line with "\\" to continue on the next.',
  },
  {
    sign: /^(?:<[<>&(]|>[&|(]|>>[>&|(])/,
    reason:
      '"<", ">" and ">>" must be followed by the name of a file. Other redirections are not supported.',
  },
  { sign: /^[()]/, reason: `Parentheses (subshells) are not supported. ${quoteHint}` },
  { sign: /^[*?[]/, reason: `Wildcards ("*", "?" and "[") are not supported. ${quoteHint}` },
  {
    sign: /^[“”„‘’]/,
    reason:
      'The command contains curly quotes, probably from a word processor. Use straight quotes.',
  },
  {
    sign: /^[–—]/,
    reason:
      'The command contains a long dash, probably from a word processor. Options begin with - or --.',
  },
];
const numberedRedirectMessage =
  'A number before "<" or ">", as in 2>, is not supported. Standard error goes to the log of the item, and into its error message if it fails.';

const normalize = (line: string) => line.replaceAll('\r\n', '\n').trim();

/** @throws CommandLineError with a message for the user */
export function parseCommandLine(line: string): CommandLine {
  const parts: Token[][] = [[]];
  for (const token of tokensOf(normalize(line)))
    if (token.sign === '|') parts.push([]);
    else parts.at(-1)!.push(token);
  let from: CommandLine['from'];
  let to: CommandLine['to'];
  const commands = parts.map((tokens, part) => {
    const words: WordToken[] = [];
    for (let at = 0; at < tokens.length; at++) {
      const token = tokens[at]!;
      if (token.sign === undefined) {
        words.push(token);
        continue;
      }
      const { sign } = token;
      const file = tokens[++at]?.word;
      if (file === undefined)
        throw new CommandLineError(`"${sign}" must be followed by the name of a file.`);
      if (sign === '<' && part === 0 && from === undefined) from = file;
      else if (sign !== '<' && part === parts.length - 1 && to === undefined)
        to = { file, append: sign === '>>' };
      else
        throw new CommandLineError(
          '"<" is allowed once, with the first program, and ">" or ">>" once, with the last.',
        );
    }
    return commandOf(words, parts.length > 1);
  });
  const takesItem = placeholdersIn({ commands, from, to }).length > 0;
  return { commands, from, to, takesItem };
}

function commandOf(tokens: readonly WordToken[], isPiped: boolean): Command {
  const words = tokens.map(({ word }) => word);
  const first = words.findIndex(
    (word) => !(typeof word[0] === 'string' && /^[A-Za-z_]\w*=/.test(word[0])),
  );
  const program = words[first];
  if (program === undefined)
    throw new CommandLineError(
      isPiped ? '"|" needs a program on each side.' : 'The command line names no program.',
    );
  if (program.length !== 1 || typeof program[0] !== 'string')
    throw new CommandLineError('The first word must be a program name, not a placeholder.');
  return {
    environment: words.slice(0, first),
    program: program[0],
    args: words.slice(first + 1),
    place: tokens[first]!,
  };
}

interface WordToken {
  readonly sign?: undefined;
  readonly word: ShellWord;
  readonly start: number;
  readonly end: number;
}
type Token = WordToken | { readonly sign: string; readonly word?: undefined };

function tokensOf(line: string): Token[] {
  const tokens: Token[] = [];
  let word: WordPart[] | undefined;
  let start = 0;
  let at = 0;
  const add = (part: WordPart) => {
    word ??= [];
    const last = word.at(-1);
    if (typeof part === 'string' && typeof last === 'string') word[word.length - 1] = last + part;
    else word.push(part);
  };
  const endWord = (end: number) => {
    if (word !== undefined) tokens.push({ word, start, end });
    word = undefined;
  };
  let quoted = false;
  while (at < line.length) {
    const before = at;
    if (word === undefined) start = at;
    const rest = line.slice(at);
    const letter = rest[0]!;
    const [escaped] = (quoted ? /^\\["\\$`\n]/ : /^\\[^]/).exec(rest) ?? [];
    const [text] = (!quoted && /^'[^']*'/.exec(rest)) || [];
    const [place] = /^\{[^{}]*\}/.exec(rest) ?? [];
    const [sign] = (!quoted && /^(?:\||<|>>?)/.exec(rest)) || [];
    const error = unsupportedSyntax.find(
      (each) => (!quoted || each.always === true) && each.sign.test(rest),
    );
    at += (escaped ?? text ?? place ?? sign ?? letter).length;
    if (escaped !== undefined) {
      if (escaped !== '\\\n') add(escaped.slice(1));
    } else if (text !== undefined) add(text.slice(1, -1));
    else if (letter === "'" && !quoted)
      throw new CommandLineError("A single quote (') is never closed.");
    else if (letter === '"') {
      quoted = !quoted;
      add('');
    } else if (error !== undefined) throw new CommandLineError(error.reason);
    else if (word === undefined && !quoted && /^\d+[<>]/.test(rest))
      throw new CommandLineError(numberedRedirectMessage);
    else if (place !== undefined)
      add({ column: place === '{}' ? null : place.slice(1, -1), quoted, start: before });
    else if (sign !== undefined) {
      endWord(before);
      tokens.push({ sign });
    } else if (quoted || !/\s/.test(letter)) add(letter);
    else endWord(before);
  }
  if (quoted) throw new CommandLineError('A double quote (") is never closed.');
  endWord(at);
  return tokens;
}

/** The same line, with other names for its programs. @throws CommandLineError */
export function withProgramNames(line: string, nameOf: (program: string) => string): string {
  let renamed = normalize(line);
  // Right to left, so that earlier positions stay valid.
  for (const { program, place } of parseCommandLine(line).commands.toReversed()) {
    const word = quoteWord(nameOf(program));
    renamed = renamed.slice(0, place.start) + word + renamed.slice(place.end);
  }
  return renamed;
}

/** The same line, with `{0}` for each `{}`. @throws CommandLineError */
export function withAllArguments(line: string): string {
  const starts = placeholdersIn(parseCommandLine(line)).map(({ start }) => start);
  return normalize(line).replaceAll('{}', (text, at: number) =>
    starts.includes(at) ? '{0}' : text,
  );
}

export const quoteWord = (text: string): string =>
  /^[\w./+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

/** Substitutes every placeholder. Outside double quotes, each further value starts a new word. */
export function expandWord(
  word: ShellWord,
  valuesOf: (column: string | null) => readonly string[],
): string[] {
  const words: string[] = [];
  for (const part of word) {
    const values = typeof part === 'string' ? [part] : valuesOf(part.column);
    const [first, ...rest] = typeof part !== 'string' && part.quoted ? [values.join(' ')] : values;
    if (first !== undefined) words.push((words.pop() ?? '') + first, ...rest);
  }
  return words;
}

export const placeholdersIn = ({
  commands,
  from,
  to,
}: Pick<CommandLine, 'commands' | 'from' | 'to'>): Placeholder[] =>
  [
    ...commands.flatMap(({ environment, args }) => [...environment, ...args]),
    ...(from ? [from] : []),
    ...(to ? [to.file] : []),
  ]
    .flat()
    .filter((part) => typeof part !== 'string');

/** Every column that the command line names. */
export const columnsIn = (line: CommandLine): string[] =>
  placeholdersIn(line).flatMap(({ column }) => column ?? []);
