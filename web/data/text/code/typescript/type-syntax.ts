// Tells which parts of Babel's syntax tree exist only for the type checker.
import type { Node, Statement } from '@babel/types';

/** The fields of a node that hold a type, with its colon or angle brackets. */
export const typeFields = new Set([
  'typeAnnotation',
  'typeParameters',
  'typeArguments',
  'superTypeArguments',
  'returnType',
]);

export const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value;

/** Whether the statement or class member has no effect at run time. */
export function isTypeOnly(node: Node): boolean {
  if ('declare' in node && node.declare) return true;
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- most of the 250 types are plain JavaScript
  switch (node.type) {
    case 'TSInterfaceDeclaration':
    case 'TSTypeAliasDeclaration':
    case 'TSDeclareFunction':
    case 'TSDeclareMethod':
    case 'TSIndexSignature':
      return true;
    case 'ClassProperty':
      return node.abstract === true;
    case 'TSModuleDeclaration':
      return node.body.body.every(isTypeOnly);
    case 'ImportDeclaration':
    case 'TSImportEqualsDeclaration':
      return node.importKind === 'type';
    case 'ExportAllDeclaration':
      return node.exportKind === 'type';
    case 'ExportNamedDeclaration':
    case 'ExportDefaultDeclaration':
      return node.declaration ? isTypeOnly(node.declaration) : node.exportKind === 'type';
    default:
      return false;
  }
}

/** The names that the statements declare as a type, and not also as a value. */
export function typeNamesIn(statements: readonly Statement[]): Set<string> {
  const declarations = statements.map((each) =>
    each.type === 'ExportNamedDeclaration' ? (each.declaration ?? each) : each,
  );
  const namesIn = (nodes: readonly Node[]) =>
    nodes
      .flatMap((node): Node[] => (node.type === 'VariableDeclaration' ? node.declarations : [node]))
      .flatMap((node) => ('id' in node && node.id?.type === 'Identifier' ? [node.id.name] : []));
  const values = new Set(namesIn(declarations.filter((each) => !isTypeOnly(each))));
  const imported = statements.flatMap((each) =>
    each.type === 'ImportDeclaration'
      ? each.specifiers.filter((name) => isTypeOnly(each) || isTypeSpecifier(name))
      : [],
  );
  return new Set([
    ...namesIn(declarations.filter(isTypeOnly)).filter((name) => !values.has(name)),
    ...imported.map(({ local }) => local.name),
  ]);
}

/** Whether the node is a `type T` between the braces of an import or export. */
export const isTypeSpecifier = (node: Node): boolean =>
  (node.type === 'ImportSpecifier' && node.importKind === 'type') ||
  (node.type === 'ExportSpecifier' && node.exportKind === 'type');
