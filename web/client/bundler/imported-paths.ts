// Finds which parts of its imports a module may read.
import { nameOf, nodesOf, stringOf, type AnyNode } from './syntax.ts';

/** The keys that lead from a module's exports to a value of which code may read everything. */
export type Path = readonly string[];

export interface Import {
  readonly source: string;
  readonly paths: readonly Path[];
  /** The name under which the code has the module's namespace. */
  readonly namespace?: string;
}

export const keyOf = (key: AnyNode, isComputed: boolean) =>
  !isComputed && key.type === 'Identifier' ? key.name : stringOf(key);

export function importsIn(program: AnyNode): Import[] {
  const parents = new Map(nodesOf(program));
  const variables = [...parents.keys()].filter(({ type }) => type.endsWith('Identifier'));
  // A variable of the same name in another scope only adds paths.
  const readsOf = (variable: AnyNode): Path[] =>
    variables
      .filter((use) => 'name' in use && use.name === nameOf(variable) && !isName(use))
      .flatMap((use) => pathsFrom(use));
  const isName = (node: AnyNode) => {
    const parent = parents.get(node)!;
    if (parent.type === 'MemberExpression') return parent.property === node && !parent.computed;
    if (parent.type === 'VariableDeclarator') return parent.id === node;
    return /^(?:Import\w*Specifier|TSTypeQuery)$/.test(parent.type);
  };
  const pathsFrom = (node: AnyNode, isModule = false): Path[] => {
    const parent = parents.get(node)!;
    if (parent.type === 'MemberExpression' && parent.object === node) {
      const key = keyOf(parent.property, parent.computed);
      return key === undefined ? [[]] : pathsFrom(parent).map((path) => [key, ...path]);
    }
    if (parent.type !== 'VariableDeclarator') return [[]];
    const isExported = parents.get(parents.get(parent)!)!.type === 'ExportNamedDeclaration';
    if (isModule && !isExported && parent.id.type === 'Identifier') return readsOf(parent.id);
    return pathsInto(parent.id);
  };
  return [...parents].flatMap(([node, parent]): Import[] => {
    const isRequire = node.type === 'CallExpression' && nameOf(node.callee).endsWith('require');
    const source = stringOf(isRequire ? node.arguments[0] : 'source' in node ? node.source : null);
    if (source === undefined) return [];
    if (isRequire) return [{ source, paths: pathsFrom(node, true) }];
    if (parent.type === 'AwaitExpression') return [{ source, paths: pathsFrom(parent, true) }];
    if (node.type !== 'ImportDeclaration') return [{ source, paths: [[]] }];
    return node.specifiers.map((one) => {
      const paths = readsOf(one.local);
      if (one.type === 'ImportNamespaceSpecifier')
        return { source, paths, namespace: one.local.name };
      const name = one.type === 'ImportSpecifier' ? keyOf(one.imported, false)! : 'default';
      return { source, paths: paths.map((path) => [name, ...path]) };
    });
  });
}

function pathsInto(pattern: AnyNode): Path[] {
  if (pattern.type !== 'ObjectPattern') return [[]];
  return pattern.properties.flatMap((one) => {
    const key = one.type === 'Property' ? keyOf(one.key, one.computed) : undefined;
    return one.type === 'Property' && key !== undefined
      ? pathsInto(one.value).map((path) => [key, ...path])
      : [[]];
  });
}
