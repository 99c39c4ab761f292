// Reading and editing the source of a module.
import { extname } from './paths.ts';
import type { AnyNode, Program } from 'acorn';
import { host } from './host.ts';

export type { AnyNode };

export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export const isSourceFile = (file: string): boolean => /\.[cm]?[jt]sx?$/.test(file);

/** Syntax errors are left for the bundler to report. */
export const parse = (code: string, file = 'module.js'): Program => host.parse(code, extname(file));

const isNode = (value: unknown): value is AnyNode =>
  typeof (value as AnyNode | null)?.type === 'string';

export function childrenOf(node: AnyNode): AnyNode[] {
  // This runs for millions of nodes, and `flat()` takes several times as long.
  const children: AnyNode[] = [];
  for (const value of Object.values(node))
    if (isNode(value)) children.push(value);
    else if (Array.isArray(value)) for (const one of value) if (isNode(one)) children.push(one);
  return children;
}

/** Every node with its parent, parents first. */
export function* nodesOf(root: AnyNode): Generator<[node: AnyNode, parent: AnyNode]> {
  const pending: [AnyNode, AnyNode][] = [[root, root]];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    yield next;
    for (const child of childrenOf(next[0])) pending.push([child, next[0]]);
  }
}

export function stringOf(node: AnyNode | null | undefined): string | undefined {
  if (node?.type === 'TemplateLiteral' && node.expressions.length === 0)
    return node.quasis[0]!.value.cooked ?? undefined;
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

/** The dotted name of a variable or its member, such as `import.meta.url`; otherwise ''. */
export function nameOf(node: AnyNode | null | undefined): string {
  if (node?.type === 'Identifier') return node.name;
  if (node?.type === 'MetaProperty') return `${node.meta.name}.${node.property.name}`;
  return node?.type === 'MemberExpression' && !node.computed
    ? `${nameOf(node.object)}.${nameOf(node.property)}`
    : '';
}

export const replace = ({ start, end }: AnyNode, text: string): Edit => ({ start, end, text });

/** No line moves, so source maps stay valid. An edit inside another one is dropped. */
export function applyEdits(code: string, edits: readonly Edit[]): string {
  // An insertion goes before what is replaced at its place.
  const rank = ({ start, end }: Edit) => (start === end ? code.length + 1 : end);
  let [edited, done] = ['', 0];
  for (const { start, end, text } of edits.toSorted(
    (a, b) => a.start - b.start || rank(b) - rank(a),
  )) {
    if (start < done) continue;
    edited += code.slice(done, start) + text + code.slice(start, end).replaceAll(/[^\n]+/g, '');
    done = end;
  }
  return edited + code.slice(done);
}
