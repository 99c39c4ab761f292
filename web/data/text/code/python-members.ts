import { parsePython, textOf } from './python-statements.ts';
import { contentOf, type Token } from './python-tokens.ts';

/** Whether the code may read the attribute `name`. Strings count only if it looks up or runs any. */
export function readsMember(code: string, name: string): boolean {
  const statements = parsePython(code).map(({ tokens }) => withFields(tokens));
  const tokens = statements.flat();
  const uses = (...words: string[]) => tokens.some(({ text }) => words.includes(text));
  // Every release of lull.py sends the sources of functions as strings in this call.
  const loads = statements.filter((each) => textOf(each).includes('("lull_worker").load('));
  const sources = stringsIn(uses('exec', 'eval') ? tokens : loads.flat());
  return (
    tokens.some(({ text }, at) => text === name && tokens[at - 1]?.text === '.') ||
    (uses('getattr', 'attrgetter', 'methodcaller') && stringsIn(tokens).includes(name)) ||
    sources.some((source) => source.includes(name) && readsMember(source, name))
  );
}

const withFields = (tokens: readonly Token[]): Token[] =>
  tokens.flatMap((token) => [token, ...withFields(token.fields)]);

const stringsIn = (tokens: readonly Token[]) =>
  tokens.filter(({ kind }) => kind === 'string').map(contentOf);
