// Analyses how JavaScript code uses `task`: which names refer to it, which members are accessed,
// and whether calls match the declared type. Pure.
import type { AnyNode, Identifier } from 'acorn';
import type { TaskMember, TaskParameter } from 'virtual:task-members';
import { isFunction, type ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { spanOf, unknownMember, type CodeDiagnostic } from './diagnostics.ts';

export interface TaskAnalysis {
  readonly remarks: readonly CodeDiagnostic[];
  /** Whether the name that starts at `from` refers to the task. */
  isTask(from: number): boolean;
  /** The member named at offset `at`. */
  memberAt(at: number): MemberMention | undefined;
}

interface MemberMention {
  readonly from: number;
  readonly to: number;
  readonly member: TaskMember;
}

export function analyseTask(module: ParsedModule, members: readonly TaskMember[]): TaskAnalysis {
  const tasks = new Set<number>();
  const mentions: MemberMention[] = [];
  const remarks: CodeDiagnostic[] = [];
  const report = (from: number, to: number, message: string | undefined) => {
    if (message !== undefined) remarks.push({ from, to, severity: 'error', message });
  };

  /** Follows the task into a pattern that it is assigned to. */
  function bind(pattern: AnyNode): void {
    if (pattern.type === 'Identifier') module.usesOf(pattern).forEach(follow);
    if (pattern.type !== 'ObjectPattern') return;
    for (const each of pattern.properties)
      if (each.type === 'Property' && !each.computed)
        checkMember(each.key, each.value.type === 'Identifier' ? module.usesOf(each.value) : []);
  }

  function follow(task: Identifier): void {
    if (tasks.has(task.start)) return;
    tasks.add(task.start);
    const parent = module.parentOf(task);
    if (parent?.type === 'VariableDeclarator') bind(parent.id);
    if (parent?.type === 'MemberExpression' && !parent.computed)
      checkMember(parent.property, [parent]);
  }

  /** `uses` are the expressions whose value is the member. */
  function checkMember(key: AnyNode, uses: readonly AnyNode[]): void {
    if (key.type !== 'Identifier') return;
    const member = members.find(({ name }) => name === key.name);
    if (member === undefined) return report(key.start, key.end, unknownMember(key.name, members));
    mentions.push({ ...spanOf(key), member });
    for (const use of uses) {
      const name: Identifier = use.type === 'Identifier' ? use : key;
      const parent = module.parentOf(use);
      mentions.push({ ...spanOf(name), member });
      if (parent?.type === 'CallExpression' && parent.callee === use)
        report(name.start, parent.end, callError(member, parent.arguments));
      if (name === key && module.isAssigned(use))
        report(use.start, use.end, `task.${key.name} cannot be set.`);
    }
  }

  for (const fn of module.nodes.filter(isFunction)) {
    const isMain = fn.params.length > 1 && isDefaultExport(module, fn);
    for (const [position, parameter] of fn.params.entries()) {
      const pattern = parameter.type === 'AssignmentPattern' ? parameter.left : parameter;
      if ((isMain && position === 1) || (pattern.type === 'Identifier' && pattern.name === 'task'))
        bind(pattern);
    }
    if (isMain && fn.params.length > 2)
      remarks.push({
        ...spanOf(fn.params[2]!),
        severity: 'warning',
        message: 'The code is called with two arguments, the item and the task.',
      });
  }
  return {
    remarks: remarks.toSorted((a, b) => a.from - b.from),
    isTask: (from) => tasks.has(from),
    memberAt: (at) => mentions.find(({ from, to }) => from <= at && at <= to),
  };
}

/** Directly, or by its name. */
function isDefaultExport(module: ParsedModule, fn: AnyNode): boolean {
  const declaration = fn.type === 'FunctionDeclaration' ? fn : module.parentOf(fn)!;
  const name = 'id' in declaration && declaration.id?.type === 'Identifier' ? declaration.id : null;
  return [fn, ...(name ? module.usesOf(name) : [])].some(
    (node) => module.parentOf(node)?.type === 'ExportDefaultDeclaration',
  );
}

const literalTypes: Readonly<Record<string, string>> = {
  TemplateLiteral: 'string',
  ArrayExpression: 'list',
  ObjectExpression: 'object',
  ArrowFunctionExpression: 'function',
  FunctionExpression: 'function',
};

function literalTypeOf(node: AnyNode): string | undefined {
  if (node.type !== 'Literal') return literalTypes[node.type];
  return node.regex ? 'regular expression' : node.value === null ? 'null' : typeof node.value;
}

/** An error message for an invalid call, or undefined. */
function callError(
  { name, type, parameters }: TaskMember,
  supplied: readonly AnyNode[],
): string | undefined {
  if (parameters === null) return `task.${name} is not a function: it is ${type}.`;
  const spreads = supplied.some((node) => node.type === 'SpreadElement');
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
    if (node.type === 'SpreadElement') return undefined;
    const parameter: TaskParameter | undefined = parameters[position];
    const literal = literalTypeOf(node);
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
