// Rewrites an app's module so that each scope and class instance reports its variables to a hook
// (module-variable-watcher.ts). Line numbers stay the same.
import {
  parse,
  type AnyNode,
  type ClassBody,
  type Function as FunctionNode,
  type Pattern,
  type Program,
} from 'acorn';
import { ancestor } from 'acorn-walk';

/**
 * A global function, defined only while variables are being recorded. It gets an object with a
 * getter for each variable.
 */
export const scopeHook = 'lull$scope';

type Insertion = readonly [offset: number, text: string];

/** Code that does not parse is returned as it is, so that the browser reports the error. */
export function instrumentScopes(code: string): string {
  let insertions: Insertion[];
  try {
    insertions = insertionsFor(
      parse(code, { ecmaVersion: 'latest', sourceType: 'module', preserveParens: true }),
    );
  } catch {
    return code;
  }
  insertions.sort(([a], [b]) => a - b);
  const parts = insertions.map(
    ([offset, text], i) =>
      code.slice(insertions[i - 1]?.[0] ?? 0, offset) + (text && `/*lull{*/${text}/*}lull*/`),
  );
  return parts.join('') + code.slice(insertions.at(-1)?.[0] ?? 0);
}

/** Makes `toString()` of functions and classes return the source as its author wrote it. */
export function hideInstrumentation(): void {
  Function.prototype.toString = new Proxy(Function.prototype.toString, {
    apply: (toString, self) =>
      (Reflect.apply(toString, self, []) as string).replaceAll(
        /\/\*lull\{\*\/.*?(?:\/\*\}lull\*\/|$)/g,
        '',
      ),
  });
}

function insertionsFor(program: Program): Insertion[] {
  const insertions: Insertion[] = [];
  const uses = nestedUses(program);
  const declared = new Map<AnyNode, Set<string>>();
  const declare = (
    patterns: readonly (Pattern | null | undefined)[],
    scope: AnyNode | undefined,
    ancestors: readonly AnyNode[],
  ) => {
    if (scope === undefined || ancestors.some(isAsmModule)) return;
    // A variable outlives its scope only if a nested function uses it.
    const captured = uses.get(ancestors.findLast(isFunction) ?? program);
    for (const name of patterns.flatMap(namesIn))
      if (captured?.has(name)) declared.set(scope, (declared.get(scope) ?? new Set()).add(name));
  };
  ancestor(program, {
    VariableDeclaration(node, _, ancestors) {
      const parent = ancestors.at(-2) as AnyNode;
      const loopBody =
        parent.type.startsWith('For') && 'body' in parent ? (parent.body as AnyNode) : undefined;
      const path = ancestors as AnyNode[];
      const scope = loopBody?.type === 'BlockStatement' ? loopBody : path.findLast(isBlock);
      declare(
        node.declarations.map(({ id }) => id),
        scope,
        path,
      );
    },
    Function(node, _, ancestors) {
      const path = ancestors as AnyNode[];
      declare(node.params, node.body, path);
      if ((node as AnyNode).type === 'FunctionDeclaration')
        declare([node.id], path.findLast(isBlock), path.slice(0, -1));
    },
    Class(node, _, ancestors) {
      const path = ancestors as AnyNode[];
      if ((node as AnyNode).type === 'ClassDeclaration')
        declare([node.id], path.findLast(isBlock), path);
      insertions.push([node.body.start + 1, privateFieldReports(node.body)]);
    },
  });
  for (const [scope, names] of declared) {
    const report = reportOf([...names], '');
    if (isBlock(scope)) insertions.push([firstStatementOffset(scope), `;${report};`]);
    else insertions.push([scope.start, `(${report},`], [scope.end, ')']);
  }
  return insertions;
}

/**
 * For the module and each function, the names that the functions and classes nested in it use.
 * Shadowing is ignored.
 */
function nestedUses(program: Program): Map<AnyNode, Set<string>> {
  const uses = new Map<AnyNode, Set<string>>();
  const record = (
    { name }: { readonly name: string },
    _: unknown,
    ancestors: readonly unknown[],
  ) => {
    const owners = [
      program,
      ...(ancestors as AnyNode[]).filter(
        (node) => isFunction(node) || node.type === 'PropertyDefinition',
      ),
    ];
    for (const owner of owners.slice(0, -1))
      uses.set(owner, (uses.get(owner) ?? new Set()).add(name));
  };
  // The walker visits the target of an assignment as a `VariablePattern`, which its types omit.
  ancestor(program, { Identifier: record, ...{ VariablePattern: record } });
  return uses;
}

function privateFieldReports({ body }: ClassBody): string {
  const report = (isStatic: boolean, field: string) => {
    const names = body.flatMap((member) =>
      member.type === 'PropertyDefinition' &&
      member.static === isStatic &&
      member.key.type === 'PrivateIdentifier'
        ? [`#${member.key.name}`]
        : [],
    );
    return names.length === 0 ? '' : `${field}=${reportOf(names, 'this.')};`;
  };
  return report(false, '#lull$fields') + report(true, 'static #lull$statics');
}

/** `typeof` keeps it harmless wherever the hook is not defined. */
const reportOf = (names: readonly string[], prefix: string) =>
  `typeof ${scopeHook}=='function'&&${scopeHook}({${names.map((name) => `['${name}']:()=>${prefix}${name}`).join()}})`;

function namesIn(pattern: Pattern | null | undefined): string[] {
  if (pattern?.type === 'Identifier') return [pattern.name];
  if (pattern?.type === 'AssignmentPattern') return namesIn(pattern.left);
  if (pattern?.type === 'RestElement') return namesIn(pattern.argument);
  if (pattern?.type === 'ArrayPattern') return pattern.elements.flatMap(namesIn);
  if (pattern?.type !== 'ObjectPattern') return [];
  return pattern.properties.flatMap((property) =>
    namesIn(property.type === 'Property' ? property.value : property),
  );
}

type Block = Extract<AnyNode, { type: 'Program' | 'BlockStatement' | 'StaticBlock' }>;
const isBlock = (node: AnyNode): node is Block =>
  ['Program', 'BlockStatement', 'StaticBlock'].includes(node.type);
const isFunction = (node: AnyNode): node is AnyNode & FunctionNode =>
  node.type.includes('Function');
const directiveOf = (node: AnyNode | undefined) =>
  node?.type === 'ExpressionStatement' ? node.directive : undefined;

/** An added statement would make it ordinary, slower JavaScript. */
const isAsmModule = (node: AnyNode) =>
  node.type === 'BlockStatement' && directiveOf(node.body[0]) === 'use asm';

/** After directives, which count only at the start. */
const firstStatementOffset = ({ type, body, end }: Block) =>
  body.find((statement) => directiveOf(statement) === undefined)?.start ??
  (type === 'Program' ? end : end - 1);
