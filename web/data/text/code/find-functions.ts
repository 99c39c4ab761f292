// Finds the functions that an expression may stand for, without running the module. Variables are
// followed by their scopes, and members by their names alone.
import type { AnyNode, Function as FunctionNode, Identifier } from 'acorn';
import { isFunction, type ParsedModule } from './parsed-module.ts';

/** The last name of `a`, `x.a`, `x['a']` or a key. */
export function nameOf(node: AnyNode | null | undefined): string | undefined {
  if (node?.type === 'MemberExpression')
    return node.computed && node.property.type !== 'Literal' ? undefined : nameOf(node.property);
  if (node?.type === 'Literal') return String(node.value);
  return node?.type === 'Identifier' || node?.type === 'PrivateIdentifier' ? node.name : undefined;
}

/** The expression or declaration that the module exports under a name. */
export function exportOf({ nodes }: ParsedModule, name: string): AnyNode | undefined {
  for (const node of nodes) {
    if (node.type === 'ExportDefaultDeclaration' && name === 'default') return node.declaration;
    if (node.type !== 'ExportNamedDeclaration' || node.source) continue;
    const { declaration, specifiers } = node;
    const specifier = specifiers.find(({ exported }) => nameOf(exported) === name);
    if (specifier !== undefined) return specifier.local;
    if (declaration?.type === 'FunctionDeclaration' && declaration.id.name === name)
      return declaration;
    if (declaration?.type === 'VariableDeclaration')
      for (const { id, init } of declaration.declarations)
        if (nameOf(id) === name && init) return init;
  }
  return undefined;
}

export function functionsOf(
  module: ParsedModule,
  node: AnyNode | null | undefined,
  seen = new Set<AnyNode>(),
): FunctionNode[] {
  if (!node || seen.has(node)) return [];
  if (isFunction(node)) return [node];
  seen.add(node);
  return sourcesOf(module, node, seen).flatMap((source) => functionsOf(module, source, seen));
}

function sourcesOf(
  module: ParsedModule,
  node: AnyNode,
  seen: Set<AnyNode>,
): readonly (AnyNode | null | undefined)[] {
  if (node.type === 'Identifier') return valuesOfVariable(module, node);
  if (node.type === 'MemberExpression')
    // The members of a global, such as `Math.pow`, are not the module's.
    return node.object.type === 'Identifier' && module.declarationOf(node.object) === undefined
      ? []
      : valuesOfMember(module, nameOf(node));
  if (node.type === 'CallExpression')
    return functionsOf(module, node.callee, seen).flatMap((fn) => resultsOf(module, fn));
  if (node.type === 'ClassDeclaration' || node.type === 'ClassExpression')
    return node.body.body.flatMap((member) =>
      member.type === 'MethodDefinition' && member.kind === 'constructor' ? [member.value] : [],
    );
  if (node.type === 'ConditionalExpression') return [node.consequent, node.alternate];
  if (node.type === 'LogicalExpression') return [node.left, node.right];
  if (node.type === 'SequenceExpression') return node.expressions.slice(-1);
  if (node.type === 'AssignmentExpression') return [node.right];
  if (node.type === 'ChainExpression') return [node.expression];
  return node.type === 'AwaitExpression' ? [node.argument] : [];
}

function valuesOfVariable(module: ParsedModule, use: Identifier): (AnyNode | null | undefined)[] {
  const declared = module.declarationOf(use);
  const parent = declared && module.parentOf(declared);
  if (!declared || !parent) return [];
  // The walk skips the properties of a pattern, so the pattern itself is the parent.
  if (parent.type === 'ObjectPattern')
    return parent.properties.flatMap((each) =>
      each.type === 'Property' && each.value === declared
        ? valuesOfMember(module, nameOf(each.key))
        : [],
    );
  if (parent.type === 'VariableDeclarator') return module.valuesOf(declared);
  if (!isFunction(parent) || parent.id === declared) return [parent];
  const owner = parent.id ?? declaratorIdOf(module.parentOf(parent));
  return (owner ? module.usesOf(owner) : []).map((callee) => {
    const call = module.parentOf(callee);
    return call?.type === 'CallExpression' && call.callee === callee
      ? call.arguments[parent.params.indexOf(declared)]
      : undefined;
  });
}

const declaratorIdOf = (node: AnyNode | undefined) =>
  node?.type === 'VariableDeclarator' && node.id.type === 'Identifier' ? node.id : undefined;

const valuesOfMember = ({ nodes }: ParsedModule, name: string | undefined) =>
  nodes.flatMap((node) => {
    if (name === undefined) return [];
    if ('key' in node && nameOf(node.key) === name) return node.value ?? [];
    return node.type === 'AssignmentExpression' && nameOf(node.left) === name ? node.right : [];
  });

export const resultsOf = (module: ParsedModule, fn: FunctionNode) =>
  fn.expression
    ? [fn.body]
    : module.nodes.flatMap((node) =>
        node.type === 'ReturnStatement' && module.ancestorsOf(node).find(isFunction) === fn
          ? [node.argument]
          : [],
      );
