import type { AnyNode } from 'acorn';
import { ParsedModule } from './parsed-module.ts';

/**
 * Whether the code may read the property `name`. Strings count only if it looks up or runs any.
 * @throws SyntaxError
 */
export function readsMember(code: string, name: string): boolean {
  const { nodes, freeNames } = new ParsedModule(code);
  const strings = nodes.flatMap((node) => stringOf(node) ?? []);
  const runsStrings = freeNames.has('eval') || freeNames.has('Function');
  const looksUp = freeNames.has('Reflect') || nodes.some(callsComputedMember);
  return (
    nodes
      .flatMap(keysReadBy)
      .some((key) => (key.type === 'Identifier' ? key.name : stringOf(key)) === name) ||
    (looksUp && strings.includes(name)) ||
    (runsStrings && strings.some((text) => text.includes(name)))
  );
}

function keysReadBy(node: AnyNode): AnyNode[] {
  if (node.type === 'MemberExpression') return [node.property];
  if (node.type !== 'ObjectPattern') return [];
  return node.properties.flatMap((each) => (each.type === 'Property' ? [each.key] : []));
}

function stringOf(node: AnyNode): string | undefined {
  if (node.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.raw).join('');
  return node.type === 'Literal' ? String(node.value) : undefined;
}

const callsComputedMember = (node: AnyNode) =>
  node.type === 'CallExpression' && node.callee.type === 'MemberExpression' && node.callee.computed;
