// Splits Python into logical lines of tokens, as in the language reference's "Lexical analysis".
// Any text is accepted: reporting syntax errors is left to Python.

export interface Token {
  /** A word is a name, a keyword or digits. */
  readonly kind: 'word' | 'string' | 'operator';
  /** As written, so a string has its prefix and quotes. */
  readonly text: string;
  readonly from: number;
  readonly to: number;
  /** The number of brackets around it. */
  readonly depth: number;
  /** The tokens in the replacement fields of an f-string or t-string. */
  readonly fields: readonly Token[];
}

interface Scanned {
  readonly tokens: readonly Token[];
  readonly end: number;
}

const lexeme =
  /([^\S\n]+|\\\r?\n|#[^\n]*)|([rbuft]{0,2})('{3}|"{3}|'|")|(\p{XID_Continue}+)|[-+*/%&|^@<>=!:]=|[^]/iuy;

/** The logical line that starts at `from`, without comments. `end` is at its line break. */
export const logicalLineAt = (code: string, from: number): Scanned => scan(code, from, '\n');

/** Reads up to the first of the characters `terminators` that is outside brackets. */
function scan(code: string, start: number, terminators: string): Scanned {
  const tokens: Token[] = [];
  let [at, depth] = [start, 0];
  while (at < code.length && (depth > 0 || !terminators.includes(code[at]!))) {
    const from = (lexeme.lastIndex = at);
    const [text, blank, prefix = '', quote, word] = lexeme.exec(code)!;
    at += text.length;
    if (blank || text === '\n') continue;
    const string = quote ? scanString(code, at, quote, /[ft]/i.test(prefix)) : undefined;
    at = string?.end ?? at;
    if (')]}'.includes(text) && depth > 0) depth--;
    const kind = string ? 'string' : word ? 'word' : 'operator';
    const fields = string?.tokens ?? [];
    tokens.push({ kind, text: code.slice(from, at), from, to: at, depth, fields });
    if ('([{'.includes(text)) depth++;
  }
  return { tokens, end: at };
}

function scanString(code: string, start: number, quote: string, hasFields: boolean): Scanned {
  const tokens: Token[] = [];
  let at = start;
  while (at < code.length && (quote.length === 3 || code[at] !== '\n')) {
    if (code.startsWith(quote, at)) return { tokens, end: at + quote.length };
    const character = code[at++];
    if (character === '\\' && code[at] !== '{') at += code.startsWith('\r\n', at) ? 2 : 1;
    if (character !== '{' || !hasFields) continue;
    if (code[at] === '{') at++;
    else {
      // A field may reuse the string's quotes. After a colon comes its format, which is text again.
      const field = scan(code, at, ':}');
      tokens.push(...field.tokens);
      at = field.end;
    }
  }
  return { tokens, end: at };
}

/** The text between a string's quotes, with escaped quotes and backslashes resolved. */
export const contentOf = ({ text }: Token): string =>
  text.replace(/^\w*('{3}|"{3}|'|")([^]*)\1$/, '$2').replaceAll(/\\([\\'"])/g, '$1');
