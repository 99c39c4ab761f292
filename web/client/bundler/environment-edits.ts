// Edits the reads of environment variables that shims/node/own-process.ts alone cannot answer:
// those behind a test for `process`, and tests of a variable whose value is withheld.
import { host } from './host.ts';
import { isSetMark } from './shims/node/refusals.ts';
import { nameOf, nodesOf, replace, stringOf, type AnyNode, type Edit } from './syntax.ts';

const findsProcess =
  /\btypeof process\b|\b(?:globalThis|global|self)\W{1,3}process\b|\bprocess\s*}\s*=/;
const variableRead = /\benv(?:\?\.|\.)?(?:\[['"])?\b(?!NODE_ENV\b)(\w+)/g;
const plainGuard = /^typeof process\W+\w+\W*(?:process\W+env\W*)?$/;
const realEnvironment = "require('node:process').env";

export const readsSetVariable = (code: string): boolean =>
  [...code.matchAll(variableRead)].some(([, name]) => Object.hasOwn(host.variables(), name!));

export function environmentEdits(program: AnyNode, code: string): Edit[] {
  const textOf = ({ start, end }: AnyNode) => code.slice(start, end);
  const [isGuarded, conditions] = [findsProcess.test(code), conditionsIn(program)];
  return [...nodesOf(program)].flatMap(([node, parent]) => {
    // Code that first tests for `process` would find none, and go on with its defaults.
    const guard = node.type === 'LogicalExpression' ? node.left : testOf(node);
    // A test for more than that, such as for Node's version, chooses a path that is meant for Node.
    if (guard && plainGuard.test(textOf(guard)) && readsSetVariable(textOf(node)))
      return { start: guard.start, end: guard.start + 'typeof process'.length, text: '"object"' };
    if (node.type !== 'MemberExpression' || !/^[\w$.?]*\benv$/.test(textOf(node.object))) return [];
    const name = (node.computed ? stringOf(node.property) : nameOf(node.property)) ?? '';
    if (name === 'NODE_ENV' || !Object.hasOwn(host.variables(), name) || isTarget(node, parent))
      return [];
    const isCondition = conditions.has(node);
    if (!isGuarded && !isCondition) return [];
    const reads = [textOf(node.object), ...(isGuarded ? [realEnvironment] : [])].flatMap((env) => [
      ...(isCondition ? [`${env}?.['${isSetMark}']?.('${name}')`] : []),
      `${env}?.['${name}']`,
    ]);
    // With a leading parenthesis, the replacement would continue a line that has no semicolon.
    return replace(node, `Array.of(${reads.join(' ?? ')})[0]`);
  });
}

const testOf = (node: AnyNode): AnyNode | undefined =>
  node.type === 'IfStatement' || node.type === 'ConditionalExpression' ? node.test : undefined;

const isTarget = (node: AnyNode, parent: AnyNode): boolean =>
  (parent.type === 'AssignmentExpression' && parent.left === node) ||
  (parent.type === 'UnaryExpression' && parent.operator === 'delete');

/** The expressions whose value is never used if it is truthy. */
export function conditionsIn(program: AnyNode): Set<AnyNode | undefined> {
  const conditions = new Set<AnyNode | undefined>();
  for (const [node] of nodesOf(program)) {
    conditions.add(testOf(node));
    if (node.type === 'UnaryExpression' && node.operator === '!') conditions.add(node.argument);
    if (node.type === 'CallExpression' && nameOf(node.callee) === 'Boolean')
      conditions.add(node.arguments[0]);
    if (node.type === 'LogicalExpression' && node.operator === '&&') conditions.add(node.left);
    if (!conditions.has(node)) continue;
    if (node.type === 'LogicalExpression') conditions.add(node.left).add(node.right);
    if (node.type === 'ChainExpression') conditions.add(node.expression);
  }
  return conditions;
}
