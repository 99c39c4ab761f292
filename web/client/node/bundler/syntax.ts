// Reading and editing the source of a module.
import { extname } from 'node:path';
import type { AnyNode, Program } from 'acorn';
import { parseSync } from 'rolldown/utils';

export type { AnyNode };

export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export const isSourceFile = (file: string): boolean => /\.[cm]?[jt]sx?$/.test(file);

/** Syntax errors are left for the bundler to report. */
export const parse = (code: string, file = 'module.js'): Program =>
  parseSync(`module${extname(file)}`, code, { preserveParens: false })
    .program as unknown as Program;

/** Every node with its parent, parents first. */
export function* nodesOf(root: AnyNode): Generator<[node: AnyNode, parent: AnyNode]> {
  const pending: [AnyNode, AnyNode][] = [[root, root]];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    yield next;
    const [node] = next;
    for (const value of Object.values(node) as unknown[])
      for (const child of (Array.isArray(value) ? value : [value]) as (AnyNode | null)[])
        if (typeof child?.type === 'string') pending.push([child, node]);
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
  let [edited, done] = ['', 0];
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start || b.end - a.end)) {
    if (start < done) continue;
    edited += code.slice(done, start) + text + code.slice(start, end).replaceAll(/[^\n]+/g, '');
    done = end;
  }
  return edited + code.slice(done);
}
