// Finds a parameter that receives the task although its author expects something else, such as its
// default value or the index that `Array.prototype.map` passes.
import type { AnyNode, Function as FunctionNode } from 'acorn';
import { exportOf, functionsOf, nameOf } from '../../data/text/code/find-functions.ts';
import { isFunction, ParsedModule } from '../../data/text/code/parsed-module.ts';
import { expressionOfText, isNative } from '../../data/text/code/function-expression.ts';
import { isMeantForTask, keysOf } from './task-uses.ts';

const hiddenParameters =
  'The function is bound or built in, so Lull cannot see which of its parameters receives the task. Export one that names its arguments, as in (x) => f(x).';

export interface CalledFunction {
  /** The position of the argument that is the task. Default 1. */
  readonly taskAt?: number;
  /** The name under which the function is exported. Default 'default'. */
  readonly exportName?: string | undefined;
  /** The function's own text, if the module has been loaded. It settles which one is called. */
  readonly text?: string | undefined;
}

/**
 * Returns warnings for the function that a JavaScript module exports, each with its remedy. There
 * are none for source that cannot be parsed.
 */
export function taskParameterWarnings(
  source: string | ParsedModule,
  { taskAt = 1, exportName = 'default', text }: CalledFunction = {},
): string[] {
  if (text !== undefined && isNative(text)) return [hiddenParameters];
  // A bundle takes seconds to parse, and most functions are cleared by their own text.
  const alone = text && parse(`export default ${expressionOfText(text)}`);
  if (alone && taskParameterWarnings(alone, { taskAt }).length === 0) return [];
  const module = typeof source === 'string' ? parse(source) : source;
  if (module === undefined) return [];
  const exported = exportOf(module, exportName);
  if (exported?.type === 'CallExpression' && nameOf(exported.callee) === 'bind')
    return [hiddenParameters];
  const start = text !== undefined && typeof source === 'string' ? source.indexOf(text) : -1;
  const called =
    start < 0
      ? functionsOf(module, exported)
      : module.nodes
          .filter(isFunction)
          .filter((fn) => fn.start >= start && fn.end === start + text!.length)
          .slice(-1);
  return [...new Set(called.flatMap((fn) => [...parameterWarnings(module, fn, taskAt)]))];
}

function parse(source: string): ParsedModule | undefined {
  try {
    return new ParsedModule(source);
  } catch {
    return undefined;
  }
}

/** @param wrappers the functions that have passed all their arguments on to `fn` */
export function* parameterWarnings(
  module: ParsedModule,
  fn: FunctionNode,
  taskAt: number,
  wrappers: readonly FunctionNode[] = [],
): Generator<string> {
  const last = fn.params.at(-1);
  const param = fn.params[taskAt] ?? (last?.type === 'RestElement' ? last : undefined);
  const lists = [
    ...(param?.type === 'RestElement' ? module.readsOf(fn, nameOf(param.argument) ?? '') : []),
    ...module.readsOf(fn, 'arguments'),
  ];
  const wrapped = lists.flatMap((list) => forwardedTo(module, list));
  if (wrapped.length > 0) {
    const shift = param?.type === 'RestElement' ? fn.params.length - 1 : 0;
    for (const [inner, at] of wrapped)
      if (!wrappers.includes(inner))
        yield* parameterWarnings(module, inner, taskAt - shift + at, [...wrappers, fn]);
    return;
  }
  if (param?.type === 'RestElement')
    yield "The function's rest parameter also receives the task, as its last element. Name each parameter, or pass one array.";
  else if (param !== undefined && !isMeantForTask(module, param))
    yield param.type === 'AssignmentPattern'
      ? `The parameter \`${labelOf(param.left)}\` receives the task, so its default value never applies. Make it a constant inside the function, or pass the value in \`args\`.`
      : `The parameter \`${labelOf(param)}\` receives the task, not an index or an optional value. Name it \`task\`, and use \`task.index\` or \`task.args\`.`;
  // Transpilers also turn default values into uses of `arguments`.
  if (module.readsOf(fn, 'arguments').length > 0)
    yield 'The function reads `arguments`, which ends with the task. If a parameter has a default value, it receives the task instead: pass the value in `args`.';
  for (const later of fn.params.slice(taskAt + 1))
    if (later.type === 'Identifier' && module.readsOf(fn, later.name).length > 0)
      yield `The parameter \`${labelOf(later)}\` is undefined, because the task before it is the last argument. Pass the value in \`args\`.`;
}

/** Finds `f` in `f(...list)` or `f.apply(self, list)`, and the position of the list's start. */
function forwardedTo(module: ParsedModule, list: AnyNode): [FunctionNode, number][] {
  const parent = module.parentOf(list)!;
  const call = parent.type === 'SpreadElement' ? module.parentOf(parent) : parent;
  if (call?.type !== 'CallExpression') return [];
  const { callee } = call;
  if (parent.type === 'SpreadElement')
    return functionsOf(module, callee).map((fn) => [fn, call.arguments.indexOf(parent)]);
  return callee.type === 'MemberExpression' && nameOf(callee) === 'apply'
    ? functionsOf(module, callee.object).map((fn) => [fn, 0])
    : [];
}

function labelOf(param: AnyNode): string {
  if (param.type === 'ObjectPattern') return `{ ${keysOf(param).join(', ')} }`;
  // The bundler numbers a name that occurs twice.
  return param.type === 'Identifier' ? param.name.replace(/(?<=.)\$\d+$/, '') : '[…]';
}
