// A module's syntax tree, with its scopes and each node's parent.
import { parse, type AnyNode, type Function as FunctionNode, type Identifier } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { analyze, type Reference, type ScopeManager, type Variable } from 'eslint-scope';

export const isFunction = (node: AnyNode): node is AnyNode & FunctionNode =>
  node.type.includes('Function');

const identifierOf = ({ identifier }: Reference) => identifier as Identifier;

export class ParsedModule {
  /** In source order, children before their parent. */
  readonly nodes: readonly AnyNode[];
  /** The uses of each name that the module does not declare. */
  readonly freeNames = new Map<string, Identifier[]>();
  readonly #parents = new Map<AnyNode, AnyNode | undefined>();
  readonly #scopes: ScopeManager;

  /** @throws SyntaxError */
  constructor(code: string) {
    const program = parse(code, { ecmaVersion: 'latest', sourceType: 'module', ranges: true });
    fullAncestor(program, (node, _, ancestors) => this.#parents.set(node, ancestors.at(-2)));
    this.nodes = [...this.#parents.keys()];
    // Both libraries use ESTree, but each has its own types for it.
    this.#scopes = analyze(program as never, {
      ecmaVersion: 2022,
      sourceType: 'module',
      ignoreEval: true,
    });
    for (const use of this.#scopes.globalScope!.through.map(identifierOf)) {
      if (!this.freeNames.has(use.name)) this.freeNames.set(use.name, []);
      this.freeNames.get(use.name)!.push(use);
    }
  }

  parentOf(node: AnyNode): AnyNode | undefined {
    return this.#parents.get(node);
  }

  /** Innermost first. */
  ancestorsOf(node: AnyNode): AnyNode[] {
    const ancestors = [];
    for (let at = this.parentOf(node); at !== undefined; at = this.parentOf(at)) ancestors.push(at);
    return ancestors;
  }

  /** The number of functions around the node. */
  depthOf(node: AnyNode): number {
    return this.ancestorsOf(node).filter(isFunction).length;
  }

  /** Where a function's parameter, or its `arguments`, is read. */
  readsOf(fn: FunctionNode, name: string): Identifier[] {
    const references = this.#scopes.acquire(fn as never, true)?.set.get(name)?.references ?? [];
    return references.filter((reference) => reference.isRead()).map(identifierOf);
  }

  /** Where the variable that this identifier declares is read. */
  usesOf(declared: Identifier): Identifier[] {
    const references = this.#variableOf(declared)?.references ?? [];
    return references.filter((reference) => reference.isRead()).map(identifierOf);
  }

  /** The expressions that are assigned to the variable that this identifier declares. */
  valuesOf(declared: Identifier): AnyNode[] {
    const references = this.#variableOf(declared)?.references ?? [];
    return references.flatMap(({ writeExpr }) => (writeExpr as AnyNode | undefined) ?? []);
  }

  /** The identifier that declares the variable that this one uses; undefined for a global. */
  declarationOf(use: Identifier): Identifier | undefined {
    // The names of `export { a }` are not among the nodes, so they have no ancestors.
    for (const node of [...this.ancestorsOf(use), this.nodes.at(-1)]) {
      const variable = this.#scopes.acquire(node as never, true)?.set.get(use.name);
      if (variable !== undefined) return variable.identifiers[0] as Identifier | undefined;
    }
    return undefined;
  }

  #variableOf(declared: Identifier): Variable | undefined {
    return this.ancestorsOf(declared)
      .flatMap((node) => this.#scopes.getDeclaredVariables(node as never))
      .find(({ identifiers }) => identifiers.includes(declared as never));
  }

  /** 'b' for the node `a` of `a.b` or `a['b']`. */
  memberOf(node: AnyNode): string | undefined {
    const parent = this.parentOf(node);
    if (parent?.type !== 'MemberExpression' || parent.object !== node) return undefined;
    const { property, computed } = parent;
    if (property.type === 'Literal') return String(property.value);
    return property.type === 'Identifier' && !computed ? property.name : undefined;
  }

  /** The name of the function to which the node is an argument. */
  calleeOf(node: AnyNode): string | undefined {
    const parent = this.parentOf(node);
    if (parent?.type !== 'CallExpression' || parent.callee === node) return undefined;
    return parent.callee.type === 'Identifier' ? parent.callee.name : undefined;
  }

  isAssigned(node: AnyNode): boolean {
    const parent = this.parentOf(node);
    return parent?.type === 'AssignmentExpression' && parent.left === node;
  }
}
