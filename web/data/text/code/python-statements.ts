// Parses Python's statements and blocks. Expressions remain tokens, so new syntax in them does no
// harm. The editor's grammar, @lezer/python, fails on valid code such as `1.` and a bare `yield`.
import { logicalLineAt, type Token } from './python-tokens.ts';

/** A simple statement, or the header of a clause such as `if x` or `else`, without its colon. */
export interface Statement {
  readonly tokens: readonly Token[];
  /** The first token after any `async`. */
  readonly keyword: string;
  /** The headers of the enclosing blocks, outermost first. */
  readonly parents: readonly Statement[];
}

const compound = /^(?:if|elif|else|while|for|try|except|finally|with|def|class|async)$/;

/** All statements, nested ones too, in source order. */
export function parsePython(code: string): Statement[] {
  const statements: Statement[] = [];
  const blocks: { readonly header: Statement; readonly indent: number }[] = [];
  const add = (tokens: readonly Token[]) => {
    const keyword = tokens.find(({ text }) => text !== 'async')?.text ?? '';
    statements.push({ tokens, keyword, parents: blocks.map(({ header }) => header) });
    return statements.at(-1)!;
  };
  for (let start = 0; start < code.length;) {
    const { tokens, end } = logicalLineAt(code, start);
    const [first] = tokens;
    if (first !== undefined) {
      // Python refuses indentation whose meaning depends on the width of a tab.
      const indent = code.slice(start, first.from).replaceAll(/[^ \t]/g, '').length;
      while (blocks.length > 0 && blocks.at(-1)!.indent >= indent) blocks.pop();
      const colon = headerEnd(tokens, blocks.at(-1)?.header);
      if (colon >= 0) blocks.push({ header: add(tokens.slice(0, colon)), indent });
      for (const simple of split(tokens.slice(colon + 1), ';')) add(simple);
    }
    start = end + 1;
  }
  return statements;
}

/** The index of the colon that opens a block, or -1. */
function headerEnd(line: readonly Token[], parent: Statement | undefined): number {
  if (line.at(-1)!.text === ':') return line.length - 1;
  if (!compound.test(line[0]!.text) && parent?.keyword !== 'match') return -1;
  return line.findIndex(({ text, depth }) => text === ':' && depth === 0);
}

/** The non-empty runs of tokens between separators that are in at most `depth` brackets. */
function split(tokens: readonly Token[], separator: string, depth = 0): Token[][] {
  const runs: Token[][] = [[]];
  for (const token of tokens)
    if (token.text === separator && token.depth <= depth) runs.push([]);
    else runs.at(-1)!.push(token);
  return runs.filter((run) => run.length > 0);
}

/** Without spaces, and normalised as Python does with names. */
export const textOf = (tokens: readonly Token[]): string =>
  tokens
    .map(({ text }) => text)
    .join('')
    .normalize('NFKC');

export interface Import {
  /** Dotted, and relative if it starts with a dot. */
  readonly module: string;
  /** Of `from module import names`. */
  readonly names: readonly string[];
  /** The variables that it defines. */
  readonly binds: readonly string[];
  /** Where the module is named. */
  readonly from: number;
  readonly to: number;
}

export function importsIn({ keyword, tokens }: Statement): Import[] {
  if (keyword !== 'import' && keyword !== 'from') return [];
  const at = tokens.findIndex(({ text }) => text === 'import');
  const list = tokens.slice(at + 1).filter(({ text }) => text !== '(' && text !== ')');
  const entries = split(list, ',', 1).map((entry) => {
    const [path = entry, alias = entry.slice(0, 1)] = split(entry, 'as', 1);
    return { path, variable: textOf(alias) };
  });
  const moduleAt = (path: readonly Token[]) => ({
    module: textOf(path),
    from: path[0]!.from,
    to: path.at(-1)!.to,
  });
  if (keyword === 'import')
    return entries.map(({ path, variable }) => ({
      ...moduleAt(path),
      names: [],
      binds: [variable],
    }));
  const names = entries.map(({ path }) => textOf(path));
  const binds = entries.map(({ variable }) => variable);
  return at < 2 ? [] : [{ ...moduleAt(tokens.slice(1, at)), names, binds }];
}

/** The names that a definition, import or assignment binds; '*' for a wildcard import. */
export function namesBoundBy(statement: Statement): string[] {
  const { keyword, tokens } = statement;
  if (keyword === 'import' || keyword === 'from')
    return importsIn(statement).flatMap(({ binds }) => binds);
  if (keyword === 'def' || keyword === 'class')
    return [textOf(tokens.filter(({ text }) => text !== 'async').slice(1, 2))];
  const [beforeLambda = []] = split(tokens, 'lambda');
  const targets = beforeLambda.slice(0, beforeLambda.findLastIndex(isAssignment) + 1);
  return split(targets, '=')
    .flatMap((target) =>
      split(split(target, ':')[0] ?? [], ',', /^[([]/.test(target[0]!.text) ? 1 : 0),
    )
    .flatMap((target) => /^[([*]*(\p{XID_Continue}+)[)\]]*$/u.exec(textOf(target))?.[1] ?? []);
}

export const isAssignment = ({ text, depth }: Token): boolean => text === '=' && depth === 0;
