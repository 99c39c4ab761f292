// Analyses how JavaScript code uses `task`: which names refer to it, which members are accessed,
// and whether calls match the declared type. Pure.
import type { syntaxTree } from '@codemirror/language';
import type { TaskMember, TaskParameter } from 'virtual:task-members';
import type { CodeDiagnostic } from './sandbox-globals.ts';

export type Tree = ReturnType<typeof syntaxTree>;
type Node = Tree['topNode'];

/** An access to a member: `log` in `task.log(1)` or in `const { log } = task`. */
interface MemberAccess {
  readonly from: number;
  readonly to: number;
  readonly name: string;
}

export interface TaskAnalysis {
  readonly remarks: readonly CodeDiagnostic[];
  /** Whether the name between `from` and `to` refers to the task. */
  isTask(from: number, to: number): boolean;
  /** The member named at offset `at`. */
  memberAt(at: number): (MemberAccess & { readonly member: TaskMember }) | undefined;
}

const functions = new Set([
  'FunctionDeclaration',
  'FunctionExpression',
  'ArrowFunction',
  'MethodDeclaration',
]);
const scopes = new Set([...functions, 'Block', 'ForStatement', 'CatchClause', 'Script']);

export function analyseTask(
  tree: Tree,
  text: string,
  members: readonly TaskMember[],
): TaskAnalysis {
  const of = (node: Node) => text.slice(node.from, node.to);
  /** The offset of each definition, by scope and name. */
  const definitions = new Map<string, number>();
  const calls: Node[] = [];
  const memberExpressions: Node[] = [];
  const declarations: Node[] = [];
  const assignments: Node[] = [];
  const functionsSeen: Node[] = [];
  tree.iterate({
    enter: ({ name, node }) => {
      if (name === 'VariableDefinition')
        definitions.set(`${scopeOf(node).from} ${of(node)}`, node.from);
      else if (name === 'CallExpression') calls.push(node);
      else if (name === 'MemberExpression') memberExpressions.push(node);
      else if (name === 'VariableDeclaration') declarations.push(node);
      else if (name === 'AssignmentExpression') assignments.push(node);
      else if (functions.has(name)) functionsSeen.push(node);
    },
  });

  /** The offset at which this name is defined; undefined if the code does not define it. */
  const definitionOf = (node: Node): number | undefined => {
    const name = of(node);
    for (let scope: Node | null = node; scope !== null; scope = scope.parent) {
      const at = scopes.has(scope.name) ? definitions.get(`${scope.from} ${name}`) : undefined;
      if (at !== undefined) return at;
    }
    return undefined;
  };

  /**
   * Offsets of the definitions that refer to the task, and of those that refer to one of its
   * members.
   */
  const tasks = new Set<number>();
  const destructured = new Map<number, string>();
  const accesses: MemberAccess[] = [];
  const remarks: CodeDiagnostic[] = [];

  /** Records that the task is assigned to this pattern. */
  const bind = (pattern: Node) => {
    if (pattern.name === 'VariableDefinition') tasks.add(pattern.from);
    if (pattern.name !== 'ObjectPattern') return;
    for (const property of pattern.getChildren('PatternProperty')) {
      const key = property.getChild('PropertyName') ?? property.getChild('VariableDefinition');
      if (key === null || of(property).startsWith('...')) continue;
      accesses.push({ from: key.from, to: key.to, name: of(key) });
      const variable = property.getChild('VariableDefinition');
      if (variable !== null) destructured.set(variable.from, of(key));
    }
  };

  const main = mainFunction(tree, of, functionsSeen);
  for (const each of functionsSeen) {
    const parameters = parametersOf(each);
    for (const [position, parameter] of parameters.entries())
      if (
        (each.from === main?.from && position === 1) ||
        (parameter.name === 'VariableDefinition' && of(parameter) === 'task')
      )
        bind(parameter);
    if (each.from === main?.from && parameters.length > 2)
      remarks.push({
        ...spanOf(parameters[2]!),
        severity: 'warning',
        message: 'The code is called with two arguments, the item and the task.',
      });
  }
  const isTask = (node: Node) => {
    const at = node.name === 'VariableName' ? definitionOf(node) : undefined;
    return at !== undefined && tasks.has(at);
  };
  for (const declaration of declarations)
    for (const [pattern, value] of initialised(declaration))
      if (value.name === 'VariableName' && isTask(value)) bind(pattern);

  /** The member that an expression accesses: `task.log`, or `log` if it was destructured. */
  const memberOf = (expression: Node): MemberAccess | undefined => {
    if (expression.name === 'VariableName') {
      const at = definitionOf(expression);
      const name = at === undefined ? undefined : destructured.get(at);
      return name === undefined ? undefined : { ...spanOf(expression), name };
    }
    const [object, property] = [expression.firstChild, expression.getChild('PropertyName')];
    return expression.name !== 'MemberExpression' ||
      object === null ||
      property === null ||
      !isTask(object)
      ? undefined
      : { ...spanOf(property), name: of(property) };
  };
  for (const expression of memberExpressions) {
    const found = memberOf(expression);
    if (found !== undefined) accesses.push(found);
  }
  const findMember = (name: string) => members.find((member) => member.name === name);
  for (const { name, ...span } of accesses)
    if (findMember(name) === undefined)
      remarks.push({ ...span, severity: 'error', message: unknownMember(name, members) });
  for (const call of calls) {
    const found = call.firstChild === null ? undefined : memberOf(call.firstChild);
    const member = found === undefined ? undefined : findMember(found.name);
    if (found === undefined || member === undefined) continue;
    const list = call.getChild('ArgList');
    const message = list === null ? undefined : callError(member, argumentsOf(list));
    if (message !== undefined)
      remarks.push({ from: found.from, to: call.to, severity: 'error', message });
  }
  for (const assignment of assignments) {
    const target = assignment.firstChild;
    const found = target?.name === 'MemberExpression' ? memberOf(target) : undefined;
    if (found !== undefined && findMember(found.name) !== undefined)
      remarks.push({
        ...spanOf(target!),
        severity: 'error',
        message: `task.${found.name} cannot be set.`,
      });
  }

  return {
    remarks: remarks.toSorted((a, b) => a.from - b.from),
    isTask: (from, to) => {
      const node = tree.resolveInner(to, -1);
      return node.from === from && isTask(node);
    },
    memberAt: (at) => {
      const found =
        accesses.find(({ from, to }) => from <= at && at <= to) ??
        destructuredAt(tree, at, memberOf);
      const member = found === undefined ? undefined : findMember(found.name);
      return found === undefined || member === undefined ? undefined : { ...found, member };
    },
  };
}

const spanOf = ({ from, to }: Node) => ({ from, to });

/** A use of a name that was destructured from the task. */
const destructuredAt = (
  tree: Tree,
  at: number,
  memberOf: (node: Node) => MemberAccess | undefined,
) => {
  const node = tree.resolveInner(at, 1);
  return node.name === 'VariableName' ? memberOf(node) : undefined;
};

/**
 * The scope of a definition. A parameter belongs to its function, a function's name to the
 * enclosing scope.
 */
function scopeOf(definition: Node): Node {
  let node = definition.parent!;
  if (node.name === 'FunctionDeclaration') node = node.parent!;
  while (!scopes.has(node.name) && node.parent !== null) node = node.parent;
  return node;
}

/** The patterns of a function's parameters, in order. */
function parametersOf(fn: Node): Node[] {
  const list = fn.getChild('ParamList');
  const patterns: Node[] = [];
  let expected = true;
  for (let child = list?.firstChild ?? null; child !== null; child = child.nextSibling) {
    if (child.name === ',') expected = true;
    else if (expected && /^(?:VariableDefinition|ObjectPattern|ArrayPattern)$/.test(child.name)) {
      patterns.push(child);
      expected = false;
    }
  }
  return patterns;
}

/** The default export, even if it is defined earlier. */
function mainFunction(
  tree: Tree,
  of: (node: Node) => string,
  all: readonly Node[],
): Node | undefined {
  const exported = tree.topNode
    .getChildren('ExportDeclaration')
    .find((each) => each.getChild('default') !== null);
  const value = exported?.getChild('default')?.nextSibling;
  if (value === null || value === undefined) return undefined;
  if (value.name !== 'VariableName') return all.find(({ from }) => from === value.from);
  const name = of(value);
  return all.find((fn) => {
    const parent = fn.parent!;
    if (fn.name === 'FunctionDeclaration')
      return (
        parent.name === 'Script' &&
        fn.getChild('VariableDefinition') !== null &&
        of(fn.getChild('VariableDefinition')!) === name
      );
    return (
      parent.name === 'VariableDeclaration' &&
      initialised(parent).some(
        ([pattern, supplied]) => supplied.from === fn.from && of(pattern) === name,
      )
    );
  });
}

/** `a = 1, { b } = c` as pairs of pattern and value. */
function initialised(declaration: Node): (readonly [pattern: Node, value: Node])[] {
  const pairs: (readonly [Node, Node])[] = [];
  let pattern: Node | undefined;
  for (let child = declaration.firstChild; child !== null; child = child.nextSibling) {
    if (/^(?:VariableDefinition|ObjectPattern|ArrayPattern)$/.test(child.name)) pattern = child;
    else if (child.name === 'Equals' && pattern !== undefined && child.nextSibling !== null)
      pairs.push([pattern, child.nextSibling]);
    else if (child.name === ',') pattern = undefined;
  }
  return pairs;
}

/** null stands for a spread, whose length is unknown. */
function argumentsOf(list: Node): (Node | null)[] {
  const supplied: (Node | null)[] = [];
  let spread = false;
  for (let child = list.firstChild; child !== null; child = child.nextSibling) {
    if (child.name === 'Spread') spread = true;
    else if (!/^[(),]$|Comment$/.test(child.name)) {
      supplied.push(spread ? null : child);
      spread = false;
    }
  }
  return supplied;
}

const literals: Readonly<Record<string, string>> = {
  Number: 'number',
  String: 'string',
  TemplateString: 'string',
  BooleanLiteral: 'boolean',
  null: 'null',
  ArrayExpression: 'list',
  ObjectExpression: 'object',
  ArrowFunction: 'function',
  FunctionExpression: 'function',
  RegExp: 'regular expression',
};

/** An error message for an invalid call, or undefined. */
function callError(
  { name, type, parameters }: TaskMember,
  supplied: readonly (Node | null)[],
): string | undefined {
  if (parameters === null) return `task.${name} is not a function: it is ${type}.`;
  const spreads = supplied.includes(null);
  const argumentsMin = parameters.filter(({ optional, rest }) => !optional && !rest).length;
  const argumentsMax = parameters.some(({ rest }) => rest)
    ? Number.POSITIVE_INFINITY
    : parameters.length;
  const signature = `task.${name} is ${type}`;
  if (!spreads && supplied.length < argumentsMin)
    return `${signature}: called with ${supplied.length === 0 ? 'no arguments' : `too few arguments (${supplied.length})`}.`;
  if (!spreads && supplied.length > argumentsMax)
    return `${signature}: called with too many arguments (${supplied.length}).`;
  for (const [position, node] of supplied.entries()) {
    if (node === null) return undefined;
    const parameter: TaskParameter | undefined = parameters[position];
    const literal = literals[node.name];
    if (
      parameter !== undefined &&
      /^(?:number|string|boolean)$/.test(parameter.type) &&
      literal !== undefined &&
      literal !== parameter.type
    )
      return `${signature}: ${parameter.name} must be a ${parameter.type}, not a ${literal}.`;
  }
  return undefined;
}

/** The error message for an unknown member, with a suggestion if one is close. */
export function unknownMember(name: string, members: readonly TaskMember[]): string {
  const near = members.find(
    (member) =>
      editDistance(member.name, name.toLowerCase()) <=
      Math.max(1, Math.floor(member.name.length / 3)),
  );
  return near === undefined
    ? `task has no ${name}: it has ${members.map((each) => each.name).join(', ')}.`
    : `task has no ${name}. Did you mean ${near.name}?`;
}

/** The Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let before = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++)
      row.push(
        Math.min(before[j]! + 1, row[j - 1]! + 1, before[j - 1]! + Number(a[i - 1] !== b[j - 1])),
      );
    before = row;
  }
  return before[b.length]!;
}
