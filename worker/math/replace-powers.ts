// Replaces the operator `**`, whose last digit differs between engines, with a call of the portable
// power. No line moves, so an error's stack still points into what the author wrote.
import { parse, tokenizer, type AnyNode } from 'acorn';
import { full } from 'acorn-walk';
import { powerName } from './portable-math.ts';

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

const options = { ecmaVersion: 'latest', sourceType: 'module', preserveParens: true } as const;
/** Most code has two asterisks only where a comment opens, and need not be parsed. */
const mayHavePower = /(?<!\s\/|^\/)\*\*/;

/** Returns code that cannot be parsed unchanged, so that the browser reports the error. */
export function replacePowers(code: string): string {
  if (!mayHavePower.test(code)) return code;
  const edits: Edit[] = [];
  try {
    full(parse(code, options), (node) => edits.push(...editsOf(node, code)));
  } catch {
    return code;
  }
  // A closing parenthesis comes before the operator that follows it at once.
  edits.sort((a, b) => a.start - b.start || a.end - b.end);
  const pieces = edits.map(({ end, text }, i) => text + code.slice(end, edits[i + 1]?.start));
  return code.slice(0, edits[0]?.start) + pieces.join('');
}

function editsOf(node: AnyNode, code: string): Edit[] {
  if (node.type !== 'BinaryExpression' && node.type !== 'AssignmentExpression') return [];
  const { operator, left, right, start, end } = node;
  if (operator !== '**' && operator !== '**=') return [];
  const at = left.end + tokenizer(code.slice(left.end, right.start), options).getToken().start;
  const replace = (text: string): Edit => ({ start: at, end: at + operator.length, text });
  const close = { start: end, end, text: ')' };
  // The space keeps the name apart from a keyword, as in `return(a)**b`.
  if (operator === '**')
    return [{ start, end: start, text: ` ${powerName}(` }, replace(','), close];
  const target = code.slice(left.start, left.end).replaceAll(/\s*\n\s*/g, ' ');
  return isRepeatable(left) && !target.includes('//')
    ? [replace(`= ${powerName}(${target},`), close]
    : [];
}

/** Whether evaluating the target of `**=` twice does no harm. Any other keeps the engine's power. */
function isRepeatable(node: AnyNode): boolean {
  if (node.type === 'MemberExpression')
    return isRepeatable(node.object) && isRepeatable(node.property);
  if (node.type === 'BinaryExpression') return isRepeatable(node.left) && isRepeatable(node.right);
  if (node.type === 'ParenthesizedExpression') return isRepeatable(node.expression);
  return ['Identifier', 'PrivateIdentifier', 'Literal', 'ThisExpression'].includes(node.type);
}
