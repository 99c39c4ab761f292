// Decides from a parameter's uses whether its author expects the task in it.
import type { AnyNode, Identifier, ObjectPattern } from 'acorn';
import type { Task } from './types.ts';
import { functionsOf, nameOf } from '../../data/text/code/find-functions.ts';
import type { ParsedModule } from '../../data/text/code/parsed-module.ts';

const taskMembers: Record<keyof Task, 'always' | 'optional'> = {
  index: 'always',
  args: 'optional',
  signal: 'always',
  restored: 'optional',
  read: 'always',
  text: 'always',
  progress: 'always',
  log: 'always',
  now: 'always',
  random: 'always',
  checkpoint: 'always',
};
const isTaskMember = (name: string | undefined): name is keyof Task =>
  Object.hasOwn(taskMembers, name ?? '');

/** What a use shows. 'other' is a use that makes no sense for the task. */
type Evidence = 'task' | 'other';

export const keysOf = ({ properties }: ObjectPattern): string[] =>
  properties.flatMap((property) =>
    property.type === 'Property' && !property.computed ? (nameOf(property.key) ?? []) : [],
  );

/**
 * Whether the parameter is meant to receive the task. An unused one counts as meant, because the
 * task does no harm there.
 */
export function isMeantForTask(module: ParsedModule, param: AnyNode): boolean {
  const pattern = param.type === 'AssignmentPattern' ? param.left : param;
  const evidence = new Set(evidenceOfPattern(module, param, new Set()));
  if (pattern.type !== 'Identifier') return !evidence.has('other');
  if (module.usesOf(pattern).length === 0) return true;
  return pattern.name === 'task'
    ? evidence.has('task') || !evidence.has('other')
    : evidence.has('task') && !evidence.has('other');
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
    return isConstant(pattern.right) ? ['other'] : evidenceOfPattern(module, pattern.left, seen);
  if (pattern.type === 'ArrayPattern') return ['other'];
  if (pattern.type === 'ObjectPattern')
    return pattern.properties.flatMap((property) => {
      if (property.type !== 'Property' || property.computed) return [];
      const [key, { value }] = [nameOf(property.key), property];
      // `{ log = false }` is an option that happens to have the name of a member.
      const isOption = value.type === 'AssignmentPattern' && isConstant(value.right);
      return isTaskMember(key) && !(isOption && taskMembers[key] === 'always') ? 'task' : 'other';
    });
  if (pattern.type !== 'Identifier') return evidenceOfMember(module, nameOf(pattern));
  const declared: Identifier = module.declarationOf(pattern) ?? pattern;
  return module.usesOf(declared).flatMap((use) => evidenceOfUse(module, use, seen));
}

function evidenceOfUse(module: ParsedModule, use: AnyNode, seen: Set<AnyNode>): Evidence[] {
  const parent = module.parentOf(use)!;
  const member = module.memberOf(use);
  if (member !== undefined) {
    if (isTaskMember(member)) return ['task'];
    return member in Object.prototype || module.isAssigned(parent) ? [] : ['other'];
  }
  if (parent.type === 'VariableDeclarator') return evidenceOfPattern(module, parent.id, seen);
  if (parent.type === 'AssignmentExpression') return evidenceOfPattern(module, parent.left, seen);
  if (parent.type === 'LogicalExpression' && parent.operator !== '&&')
    return evidenceOfUse(module, parent, seen);
  if (parent.type === 'Property') return evidenceOfMember(module, nameOf(parent.key));
  if (parent.type !== 'CallExpression' && parent.type !== 'NewExpression') return [];
  const at = parent.arguments.findIndex((argument) => argument === use);
  if (at < 0 || parent.arguments.slice(0, at).some(({ type }) => type === 'SpreadElement'))
    return [];
  const evidence = functionsOf(module, parent.callee).map((fn) =>
    evidenceOfPattern(module, fn.params[at], seen),
  );
  // A method is found by its name alone, so one function that takes the task is enough.
  return evidence.find((one) => one.includes('task') && !one.includes('other')) ?? evidence.flat();
}

/**
 * Returns the evidence for a value that is stored in a property. That cannot be followed, so
 * anything of the same name counts, and only in the task's favour.
 */
function evidenceOfMember(module: ParsedModule, name: string | undefined): Evidence[] {
  const readsTask = (node: AnyNode) => nameOf(node) === name && isTaskMember(module.memberOf(node));
  return name === 'task' || (name !== undefined && module.nodes.some(readsTask)) ? ['task'] : [];
}

const isConstant = (node: AnyNode): boolean =>
  node.type === 'Literal' ? node.raw !== 'null' : node.type === 'TemplateLiteral';
