// Finds where a module uses the exports that jobs lack (shims/node/refusals.ts).
import type { ImportDeclaration, Program } from 'acorn';
import { conditionsIn } from './environment-edits.ts';
import { isWithheld } from './environment.ts';
import { cannotRead, refusalsOf, refusedMark } from './shims/node/refusals.ts';
import { childrenOf, nameOf, nodesOf, stringOf, type AnyNode, type Edit } from './syntax.ts';

const importedModule = /\b(?:from|import|require)\w*\s*\(?\s*["'](?:node:)?([\w/]+)["']/g;

function lastName(node: AnyNode | null | undefined): string {
  if (node?.type === 'ChainExpression') return lastName(node.expression);
  return node?.type === 'MemberExpression'
    ? (stringOf(node.property) ?? nameOf(node.property))
    : nameOf(node);
}

/**
 * Returns the refused exports that `code` may refer to. Those of `process` count only in the user's
 * own code.
 */
export function refusedNamesIn(code: string, isOwn: boolean): Set<string> {
  const modules = new Set([...code.matchAll(importedModule)].map(([, name]) => name!));
  if (isOwn && /\bprocess\b/.test(code)) modules.add('process');
  for (const parent of ['fs', 'timers']) if (modules.has(parent)) modules.add(`${parent}/promises`);
  if (modules.has('util')) modules.add('util/types');
  const names = [...modules].flatMap(refusalsOf).map(({ name }) => name.replace(/.*\./, ''));
  return new Set(
    names.length > 0 ? code.match(new RegExp(`\\b(?:${names.join('|')})\\b`, 'g')) : [],
  );
}

/**
 * Returns the edits that make a test for a refused export find it missing, so that the code takes
 * its other path.
 */
export function featureTestEdits(
  program: AnyNode,
  end: number,
  refused: ReadonlySet<string>,
): Edit[] {
  const nodes = [...nodesOf(program)];
  const variables = new Set(
    nodes.flatMap(([node, parent]) => {
      const [source, variable] = copiedBy(node, parent);
      return refused.has(lastName(source)) && variable?.type === 'Identifier' ? variable.name : [];
    }),
  );
  const wrap = ({ start, end }: AnyNode, key?: string): Edit[] => [
    { start, end: start, text: ' lull$hide((' },
    { start: end, end, text: `)${key === undefined ? '' : `, '${key}'`})` },
  ];
  const edits = nodes.flatMap(([node]) => {
    const [owner, key] = probedBy(node);
    if (owner !== undefined) return refused.has(key!) ? wrap(owner, key) : [];
    return testedBy(node)
      .filter((one) =>
        one.type === 'Identifier' ? variables.has(one.name) : refused.has(lastName(one)),
      )
      .flatMap((one) => wrap(one));
  });
  return edits.length === 0 ? [] : [...edits, { start: end, end, text: hideFunction }];
}

/**
 * The source of a function that returns its value, unless that is a refused export or has one under
 * `key`.
 */
const hideFunction = `
;function lull$hide(value, key) {
  const one = key ? value?.[key] : value;
  if (typeof one === 'function' && one['${refusedMark}']) return key && {};
  return key ? value ?? {} : value;
}`;

/** The object and the key in `'key' in object` and in `object.key?.()`. */
function probedBy(node: AnyNode): [AnyNode?, string?] {
  if (node.type === 'BinaryExpression' && node.operator === 'in')
    return [node.right, stringOf(node.left) ?? ''];
  const callee = node.type === 'CallExpression' && node.optional ? node.callee : undefined;
  return callee?.type === 'MemberExpression' && callee.object.type !== 'Super'
    ? [callee.object, lastName(callee)]
    : [];
}

function copiedBy(node: AnyNode, parent: AnyNode): (AnyNode | null | undefined)[] {
  if (node.type === 'ImportSpecifier') return [node.imported, node.local];
  if (node.type === 'VariableDeclarator') return [node.init, node.id];
  if (node.type === 'AssignmentExpression') return [node.right, node.left];
  return node.type === 'Property' && parent.type === 'ObjectPattern' ? [node.key, node.value] : [];
}

function testedBy(node: AnyNode): AnyNode[] {
  if (node.type === 'UnaryExpression')
    return /^(?:typeof|!)$/.test(node.operator) ? [node.argument] : [];
  if (node.type === 'IfStatement' || node.type === 'ConditionalExpression') return [node.test];
  if (node.type === 'LogicalExpression')
    return node.operator === '&&' ? [node.left, node.right] : [node.left];
  if (node.type === 'BinaryExpression')
    return /^[!=]=/.test(node.operator) ? [node.left, node.right] : [];
  if (node.type === 'MemberExpression' && node.optional) return [node.object];
  return node.type === 'CallExpression' && node.optional && node.callee.type === 'Identifier'
    ? [node.callee]
    : [];
}

/** The refusal that every call of the module's default function would meet, if there is one. */
export function certainRefusal(program: Program): string | undefined {
  const imported = new Map([['process', 'process']]);
  for (const node of program.body)
    for (const one of node.type === 'ImportDeclaration' ? node.specifiers : []) {
      const module = stringOf((node as ImportDeclaration).source)!.replace(/^node:/, '');
      imported.set(
        one.local.name,
        'imported' in one ? `${module}.${nameOf(one.imported)}` : module,
      );
    }
  const job = program.body.find((node) => node.type === 'ExportDefaultDeclaration')?.declaration;
  if (job === undefined || !('params' in job)) return undefined;
  // A variable may hide an import, and an assignment may supply what it lacks.
  for (const [node] of nodesOf(program))
    for (const declared of [
      ...('params' in node ? node.params : []),
      ...(node.type === 'AssignmentExpression' ? [node.left] : []),
      ...('id' in node && node.id ? [node.id] : []),
    ])
      for (const [part] of nodesOf(declared)) imported.delete(nameOf(part));
  const conditions = conditionsIn(program);
  for (const node of alwaysRun(job.body as AnyNode)) {
    const isCall = node.type === 'CallExpression' || node.type === 'NewExpression';
    const [variable, ...path] = nameOf(isCall ? node.callee : node).split('.');
    const name = [imported.get(variable!), ...path]
      .join('.')
      .replace('.promises.', '/promises.')
      .replace('crypto.webcrypto.', 'crypto.');
    const [module, first, second = ''] = name.split('.');
    if (module === 'process' && first === 'env' && isWithheld(second) && !conditions.has(node))
      return cannotRead(`env.${second}`);
    const refusal = refusalsOf(module!).find((one) =>
      one.isValue ? name.startsWith(`${module}.${one.name}.`) : name === `${module}.${one.name}`,
    );
    if (isCall && refusal) return refusal.message;
  }
  return undefined;
}

const runsAllChildren =
  /^(?:(?:Expression|Return)Statement|VariableDeclarat|(?:Array|Await|Binary|Call|Member|New|Object|TS\w+|Unary)Expression|Property|SpreadElement|TemplateLiteral)/;

function* alwaysRun(node: AnyNode): Generator<AnyNode> {
  yield node;
  if (node.type === 'LogicalExpression') yield* alwaysRun(node.left);
  if (node.type !== 'BlockStatement' && !runsAllChildren.test(node.type)) return;
  for (const child of childrenOf(node)) {
    yield* alwaysRun(child);
    const mayLeave =
      node.type === 'BlockStatement' &&
      [...nodesOf(child)].some(([one]) => /^(?:Return|Throw)/.test(one.type));
    if (mayLeave) return;
  }
}
