// Finds a parameter that receives the task although its author expects something else, such as its
// default value or the index that `Array.prototype.map` passes.
import type { AnyNode, Function as FunctionNode, ObjectPattern } from 'acorn';
import type { Task } from '../../api/types.ts';
import { isFunction, type ParsedModule } from '../../../data/text/code/parsed-module.ts';

const taskMembers: Record<keyof Task, true> = {
  index: true,
  args: true,
  signal: true,
  read: true,
  text: true,
  progress: true,
  log: true,
  now: true,
  random: true,
  checkpoint: true,
  restored: true,
};
const isTaskMember = (name: string | undefined) => Object.hasOwn(taskMembers, name ?? '');

const keysOf = ({ properties }: ObjectPattern): string[] =>
  properties.flatMap((property) =>
    property.type === 'Property' && property.key.type === 'Identifier' ? [property.key.name] : [],
  );

export function* parameterWarnings(module: ParsedModule, taskAt: number): Generator<string> {
  const fn = module.nodes.filter(isFunction).find((node) => module.depthOf(node) === 0);
  if (fn === undefined) return;
  const last = fn.params.at(-1);
  const param = fn.params[taskAt] ?? (last?.type === 'RestElement' ? last : undefined);
  if (param?.type === 'RestElement')
    yield "The function's rest parameter also receives the task, as its last element. Name each parameter, or pass one array.";
  else if (param !== undefined) {
    const hasDefault = param.type === 'AssignmentPattern';
    const name = misusedName(module, fn, hasDefault ? param.left : param);
    if (name !== undefined)
      yield hasDefault
        ? `The parameter \`${name}\` receives the task, so its default value never applies. Make it a constant inside the function, or pass the value in \`args\`.`
        : `The parameter \`${name}\` receives the task, not an index or an optional value. Name it \`task\`, and use \`task.index\` or \`task.args\`.`;
  }
  // Transpilers also turn default values into uses of `arguments`.
  if (module.readsOf(fn, 'arguments').length > 0)
    yield 'The function reads `arguments`, which ends with the task. If a parameter has a default value, it receives the task instead: pass the value in `args`.';
  for (const later of fn.params.slice(taskAt + 1))
    if (later.type === 'Identifier' && module.readsOf(fn, later.name).length > 0)
      yield `The parameter \`${later.name}\` is undefined, because the task before it is the last argument. Pass the value in \`args\`.`;
}

/** The parameter as a message names it, unless it is unused or used as a task. */
function misusedName(module: ParsedModule, fn: FunctionNode, param: AnyNode): string | undefined {
  if (param.type === 'ObjectPattern')
    return keysOf(param).every(isTaskMember) ? undefined : `{ ${keysOf(param).join(', ')} }`;
  if (param.type !== 'Identifier') return '[…]';
  const readsMember = (node: AnyNode) => {
    const parent = module.parentOf(node);
    return parent?.type === 'VariableDeclarator' && parent.id.type === 'ObjectPattern'
      ? keysOf(parent.id).some(isTaskMember)
      : isTaskMember(module.memberOf(node));
  };
  const isLocal = (name: string | undefined) => name !== undefined && !module.freeNames.has(name);
  const reads = module.readsOf(fn, param.name);
  const isPassedOn =
    reads.every((read) => isLocal(module.calleeOf(read))) &&
    module.nodes.some(
      (node) => node.type === 'Identifier' && isLocal(node.name) && readsMember(node),
    );
  const isTask =
    param.name === 'task' || reads.length === 0 || reads.some(readsMember) || isPassedOn;
  return isTask ? undefined : param.name;
}
