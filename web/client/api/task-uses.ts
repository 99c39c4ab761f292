// Decides from a parameter's uses whether its author expects the task in it.
import type { AnyNode, Identifier, ObjectPattern } from 'acorn';
import type { Task } from './types.ts';
import { functionsOf, nameOf } from '../../data/text/code/find-functions.ts';
import type { ParsedModule } from '../../data/text/code/parsed-module.ts';

/** A 'distinctive' member is one that an object of options would hardly have. */
const taskMembers: Record<keyof Task, 'distinctive' | 'data' | 'method'> = {
  index: 'data',
  args: 'distinctive',
  signal: 'data',
  restored: 'distinctive',
  read: 'method',
  text: 'method',
  progress: 'method',
  log: 'method',
  now: 'method',
  random: 'method',
  checkpoint: 'method',
};
const isTaskMember = (name: string | undefined): name is keyof Task =>
  Object.hasOwn(taskMembers, name ?? '');
const givesValues = (member: keyof Task) => /^(?:random|now|read|text)$/.test(member);

/**
 * What a use shows. 'other' makes no sense for the task, and 'optional' allows for a missing value.
 */
type Evidence = 'certain' | 'task' | 'other' | 'optional';

/**
 * What a parameter is for. An 'option' works without an argument. A 'list' holds all arguments, so
 * that it only passes the task on, or must not have it. An unused parameter has the purpose 'none'.
 */
export type Purpose = 'task' | 'option' | 'list' | 'doubtful' | 'none';

export const keysOf = ({ properties }: ObjectPattern): string[] =>
  properties.flatMap((property) =>
    property.type === 'Property' && !property.computed ? (nameOf(property.key) ?? []) : [],
  );

export function purposeOfParameter(module: ParsedModule, param: AnyNode): Purpose {
  const [pattern, fallback] =
    param.type === 'AssignmentPattern' ? [param.left, param.right] : [param, undefined];
  if (pattern.type === 'Identifier' && module.usesOf(pattern).length === 0) return 'none';
  if (fallback && isConstant(fallback)) return 'option';
  // The bundler numbers a name that occurs twice.
  const name = nameOf(pattern)?.replace(/\$\d+$/, '');
  if (name === 'task') return 'task';
  const evidence = new Set(evidenceOfPattern(module, pattern, new Set()));
  if (fallback === undefined) {
    if (pattern.type === 'ObjectPattern' && evidence.size === 0) return 'task';
    // Neither a pattern nor the index that `Array.prototype.map` passes can do without a value.
    if (name === undefined || /^(?:i|idx|index)$/.test(name)) evidence.delete('optional');
    return purposeOf(evidence);
  }
  const purpose = purposeOf(evidence.add('optional'));
  if (purpose !== 'task' || evidence.has('certain') || isEmpty(fallback)) return purpose;
  // The task has the members of `logger = console`, and of `rng = Math`, only by chance.
  return /^(?:console|Math|Date|performance)$/.test(nameOf(fallback) ?? '') ? 'option' : 'doubtful';
}

/** The purpose of `list[at]`, as far as this use of a rest parameter or of `arguments` shows it. */
export function purposeOfElement(module: ParsedModule, list: AnyNode, at: number): Purpose {
  const parent = module.parentOf(list)!;
  const pattern =
    parent.type === 'VariableDeclarator' && parent.id.type === 'ArrayPattern'
      ? parent.id.elements[at]
      : undefined;
  if (pattern && pattern.type !== 'RestElement') return purposeOfParameter(module, pattern);
  if (module.memberOf(list) !== String(at)) return 'list';
  // A transpiler reads a parameter with a default value in this way.
  const purpose = purposeOf(new Set(evidenceOfUse(module, parent, new Set())).add('optional'));
  return purpose === 'option' ? 'list' : purpose;
}

function purposeOf(evidence: ReadonlySet<Evidence>): Purpose {
  if (evidence.has('certain')) return 'task';
  if (evidence.has('task')) return evidence.has('other') ? 'doubtful' : 'task';
  return evidence.has('optional') ? 'option' : 'doubtful';
}

/** Returns evidence of what the code does with a value that is bound or assigned to `pattern`. */
function evidenceOfPattern(
  module: ParsedModule,
  pattern: AnyNode | undefined,
  seen: Set<AnyNode>,
): Evidence[] {
  if (pattern === undefined || seen.has(pattern)) return [];
  seen.add(pattern);
  if (pattern.type === 'AssignmentPattern')
    return [
      'optional',
      ...(isConstant(pattern.right)
        ? ['other' as const]
        : evidenceOfPattern(module, pattern.left, seen)),
    ];
  if (pattern.type === 'ArrayPattern') return ['other'];
  if (pattern.type === 'ObjectPattern')
    return pattern.properties.flatMap((property): Evidence | Evidence[] => {
      if (property.type !== 'Property' || property.computed) return [];
      const [key, { value }] = [nameOf(property.key), property];
      if (!isTaskMember(key)) return 'other';
      if (taskMembers[key] === 'distinctive') return 'certain';
      // `{ log = false }` is an option that has a member's name. `{ index = 0 }` may be either.
      if (value.type === 'AssignmentPattern' && isConstant(value.right))
        return taskMembers[key] === 'method' ? 'other' : ['task', 'other'];
      // The task's member would replace a source of values that the author has chosen.
      if (value.type === 'AssignmentPattern' && givesValues(key) && nameOf(value.right) !== key)
        return ['task', 'other'];
      const uses = value.type === 'Identifier' ? module.usesOf(value) : [];
      const isFlag = uses.length > 0 && uses.every((use) => isUsedAsData(module, use));
      return taskMembers[key] === 'method' && isFlag ? 'optional' : 'task';
    });
  if (pattern.type !== 'Identifier') return evidenceOfMember(module, nameOf(pattern));
  const declared: Identifier = module.declarationOf(pattern) ?? pattern;
  return module.usesOf(declared).flatMap((use) => evidenceOfUse(module, use, seen));
}

function evidenceOfUse(module: ParsedModule, use: AnyNode, seen: Set<AnyNode>): Evidence[] {
  const parent = module.parentOf(use)!;
  const member = module.memberOf(use);
  if (member !== undefined) {
    const optional: Evidence[] = 'optional' in parent && parent.optional ? ['optional'] : [];
    if (!isTaskMember(member))
      return member in Object.prototype || module.isAssigned(parent) ? [] : ['other', ...optional];
    if (taskMembers[member] === 'distinctive') return ['certain'];
    if (member === 'index' && hasConstantFallback(module, parent)) return ['task', 'other'];
    return taskMembers[member] === 'method' && isUsedAsData(module, parent) ? optional : ['task'];
  }
  if (isTested(module, use)) return ['optional'];
  if (parent.type === 'VariableDeclarator') return evidenceOfPattern(module, parent.id, seen);
  if (parent.type === 'AssignmentExpression')
    return parent.left === use
      ? /^[?|]{2}=$/.test(parent.operator)
        ? ['optional']
        : []
      : evidenceOfPattern(module, parent.left, seen);
  if (parent.type === 'LogicalExpression' && parent.operator !== '&&')
    return ['optional', ...evidenceOfUse(module, parent, seen)];
  if (parent.type === 'ConditionalExpression') return evidenceOfUse(module, parent, seen);
  if (parent.type === 'Property') return evidenceOfMember(module, nameOf(parent.key));
  if (parent.type !== 'CallExpression' && parent.type !== 'NewExpression') return [];
  const at = parent.arguments.findIndex((argument) => argument === use);
  if (at < 0 || parent.arguments.slice(0, at).some(({ type }) => type === 'SpreadElement'))
    return [];
  const evidence = functionsOf(module, parent.callee).map((fn) =>
    evidenceOfPattern(module, fn.params[at], seen),
  );
  // A method is found by its name alone, so one function that takes the task is enough.
  return evidence.find((one) => purposeOf(new Set(one)) === 'task') ?? evidence.flat();
}

/**
 * Returns the evidence for a value that is stored in a property. That cannot be followed, so
 * anything of the same name counts, and only in the task's favour.
 */
function evidenceOfMember(module: ParsedModule, name: string | undefined): Evidence[] {
  const readsTask = (node: AnyNode) => nameOf(node) === name && isTaskMember(module.memberOf(node));
  return name === 'task' || (name !== undefined && module.nodes.some(readsTask)) ? ['task'] : [];
}

/** Whether the code only asks if the value is there, as in `x ? a : b` or `x === undefined`. */
function isTested(module: ParsedModule, node: AnyNode): boolean {
  const parent = module.parentOf(node)!;
  if (parent.type === 'UnaryExpression') return /^(?:!|typeof)$/.test(parent.operator);
  if (parent.type === 'LogicalExpression')
    return parent.operator === '&&' && (parent.left === node || isTested(module, parent));
  if (parent.type === 'BinaryExpression')
    return /^[!=]==?$/.test(parent.operator) && [parent.left, parent.right].some(isMissing);
  return 'test' in parent && parent.test === node;
}

/** Whether the value serves as a flag, a number or a text, which a method of the task cannot. */
function isUsedAsData(module: ParsedModule, node: AnyNode): boolean {
  const parent = module.parentOf(node)!;
  if (parent.type === 'ChainExpression') return isUsedAsData(module, parent);
  if (hasConstantFallback(module, node)) return true;
  const member = module.memberOf(node);
  if (member !== undefined) return !/^(?:call|apply|bind)$/.test(member);
  return isTested(module, node) || /^(?:BinaryExpression|TemplateLiteral)$/.test(parent.type);
}

/** Whether the value is followed by a default, as in `x ?? 7`. */
function hasConstantFallback(module: ParsedModule, node: AnyNode): boolean {
  const parent = module.parentOf(node)!;
  if (parent.type === 'ChainExpression') return hasConstantFallback(module, parent);
  return parent.type === 'LogicalExpression' && isConstant(parent.right);
}

const isMissing = (node: AnyNode): boolean =>
  node.type === 'Literal'
    ? node.raw === 'null'
    : node.type === 'UnaryExpression'
      ? node.operator === 'void'
      : node.type === 'Identifier' && node.name === 'undefined';

const isEmpty = (node: AnyNode): boolean =>
  isMissing(node) || (node.type === 'ObjectExpression' && node.properties.length === 0);

/** A minifier writes `true` as `!0`. */
const isConstant = (node: AnyNode): boolean =>
  !isMissing(node) && /^(?:Literal|TemplateLiteral|UnaryExpression)$/.test(node.type);
