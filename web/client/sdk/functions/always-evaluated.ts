// Decides whether every call of a submitted function evaluates an expression. In doubt it does not.
import type { AnyNode } from 'acorn';
import { isFunction, type ParsedModule } from '../../../data/text/code/parsed-module.ts';

/** Nodes that evaluate all their children. */
const sequential =
  /^(?:(?:Array|Await|Binary|Call|Member|New|Object|Sequence|TaggedTemplate|Unary|Update)Expression|(?:Block|Expression|Return)Statement|Property|SpreadElement|TemplateLiteral|VariableDeclarat(?:ion|or))$/;

function evaluates(parent: AnyNode, child: AnyNode): boolean {
  if (
    parent.type === 'IfStatement' ||
    parent.type === 'ConditionalExpression' ||
    parent.type === 'WhileStatement'
  )
    return child === parent.test;
  if (parent.type === 'ForStatement') return child === parent.init || child === parent.test;
  if (parent.type === 'ForOfStatement') return child === parent.right;
  if (parent.type === 'LogicalExpression') return child === parent.left;
  if (parent.type === 'AssignmentExpression')
    return !['&&=', '||=', '??='].includes(parent.operator);
  return sequential.test(parent.type);
}

export function isAlwaysEvaluated(module: ParsedModule, node: AnyNode): boolean {
  const path = [node, ...module.ancestorsOf(node)];
  const fnAt = path.findLastIndex(isFunction);
  const fn = path[fnAt];
  if (fn === undefined) return false;
  const returnsEarlier = (other: AnyNode) =>
    other.type === 'ReturnStatement' &&
    other.end <= node.start &&
    module.ancestorsOf(other).find(isFunction) === fn;
  return (
    path.slice(1, fnAt).every((parent, i) => evaluates(parent, path[i]!)) &&
    !path.slice(fnAt).some(isOptionalExport) &&
    !module.nodes.some(returnsEarlier)
  );
}

/** An app can answer calls without ever running these. */
const isOptionalExport = (node: AnyNode): boolean =>
  node.type === 'VariableDeclarator' &&
  node.id.type === 'Identifier' &&
  ['save', 'restore'].includes(node.id.name);
