// Finds the syntax errors that show in Python's tokens and indentation, and that no version of the
// language accepts. Errors within expressions are left to Python, so no valid code is refused.
import { CodeError, positionAt } from './code-error.ts';
import { logicalLineAt, type Token } from './python-tokens.ts';

interface Fault {
  readonly at: number;
  readonly reason: string;
}

const opensBlock = /^(?:if|elif|else|while|for|try|except|finally|with|def|class|async)$/;
const closers = new Map(['()', '[]', '{}'].map((pair) => [pair[0], pair[1]]));

/** Returns the first syntax error in the code's tokens or indentation, if there is one. */
export function pythonSyntaxError(code: string): CodeError | undefined {
  const [fault] = faultsIn(code);
  return fault && new CodeError(fault.reason, positionAt(code, fault.at));
}

function* faultsIn(code: string): Generator<Fault> {
  const indents = [0];
  /** The colon that ended the line before. */
  let colon: Token | undefined;
  const noBlock = 'Expected an indented block.';
  for (let start = 0; start < code.length;) {
    const { tokens, end } = logicalLineAt(code, start);
    const [first] = tokens;
    if (first !== undefined) {
      const at = first.from;
      // A form feed resets the count. Python refuses indentation that depends on a tab's width.
      const indent = /^(?:[ \t]*\f)*([ \t]*)/.exec(code.slice(start, at))![1]!.length;
      if (indent > indents.at(-1)!) {
        if (colon === undefined) yield { at, reason: 'Unexpected indent.' };
        indents.push(indent);
      } else if (colon !== undefined) yield { at, reason: noBlock };
      while (indent < indents.at(-1)!) indents.pop();
      if (indent !== indents.at(-1)) yield { at, reason: 'The indent matches no outer block.' };
      yield* faultsInLine(tokens);
      colon = tokens.at(-1)!.text === ':' ? tokens.at(-1) : undefined;
    }
    start = end + 1;
  }
  if (colon !== undefined) yield { at: colon.to, reason: noBlock };
}

function* faultsInLine(tokens: readonly Token[]): Generator<Fault> {
  const open: Token[] = [];
  for (const token of tokens) {
    const { kind, text, from: at } = token;
    if (kind === 'string' && !/^\w*(['"])[^]*\1$/.test(text))
      yield { at, reason: 'The string is not closed.' };
    else if (closers.has(text)) open.push(token);
    else if (/^[)\]}]$/.test(text) && closers.get(open.pop()?.text) !== text)
      yield { at, reason: `Unmatched '${text}'.` };
  }
  for (const { text, from } of open) yield { at: from, reason: `'${text}' is never closed.` };
  if (opensBlock.test(tokens[0]!.text) && !tokens.some(({ text, depth }) => text === ':' && !depth))
    yield { at: tokens.at(-1)!.to, reason: "Expected ':'." };
}
