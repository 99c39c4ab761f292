// Reads a module before it is submitted: how must its function be called, and may it run at all?
import type { AnyNode, Function as FunctionNode } from 'acorn';
import { exportOf, functionsOf, nameOf } from '../../data/text/code/find-functions.ts';
import { expressionOfText, isNative } from '../../data/text/code/function-expression.ts';
import { isFunction, ParsedModule } from '../../data/text/code/parsed-module.ts';
import { calleesOf, type Callee } from './called-functions.ts';
import { mayHaveGenerator, sharedGeneratorOf } from './shared-generator.ts';
import { decideOnTask, taskPositionsOf } from './task-parameter.ts';

/** Lull calls the function with an item, with a wrapped call's arguments, or as that step. */
export type FunctionRole = 'item' | 'call' | 'reduce' | 'compare';

export interface CalledFunction {
  /** The name under which the function is exported. Default 'default'. */
  readonly exportName?: string | undefined;
  /** The function's own text, if the module has been loaded. It settles which one is called. */
  readonly text?: string | undefined;
  /** A bundle's code without its packages. Their generators mostly choose pivots and hashes. */
  readonly ownCode?: string | undefined;
}

export interface ModuleCheck {
  /** Why the module must not run, each with its remedy. */
  readonly refusals: readonly string[];
  /** The positions at which the function takes the task. Undefined: after its other arguments. */
  readonly taskPositions?: readonly number[] | undefined;
}

/** Source that cannot be parsed passes, because donors may know newer syntax than the parser. */
export function checkModule(
  source: string,
  role: FunctionRole,
  called: CalledFunction = {},
): ModuleCheck {
  let whole: ParsedModule | undefined;
  const parseWhole = () => (whole ??= parse(source));
  // A bundle takes seconds to parse, and most functions are settled by their own text.
  const alone = called.text && parse(`export default ${expressionOfText(called.text)}`);
  const byText = alone && role !== 'call' ? checkParameters(alone, '', role, {}) : undefined;
  const isSettled = byText?.refusals.length === 0 && byText.taskPositions === undefined;
  const parameters = isSettled ? byText : checkParameters(parseWhole(), source, role, called);
  const own = role === 'item' || role === 'call' ? (called.ownCode ?? source) : '';
  if (!mayHaveGenerator(own) || /\ballowRandomAtLoad\b/.test(source)) return parameters;
  const generator = generatorOf(own === source ? parseWhole() : parse(own), own, role, called);
  if (generator === undefined) return parameters;
  const refusal = `\`${generator}\` is a generator with a fixed seed outside the function. Each worker would start it again, so items would draw the same numbers. Use \`task.random()\` with the option \`seed\`, or create the generator inside the function, seeded from the item. If no result depends on it, add \`export const allowRandomAtLoad = true\`.`;
  return { ...parameters, refusals: [...parameters.refusals, refusal] };
}

function checkParameters(
  module: ParsedModule | undefined,
  source: string,
  role: FunctionRole,
  called: CalledFunction,
): ModuleCheck {
  if (module === undefined) return { refusals: [] };
  const { exported, callees } = locate(module, source, role, called);
  if (callees.length === 0) {
    const isBuiltIn = isNative(called.text ?? '') || isGlobal(module, valueOf(module, exported));
    return { refusals: [], taskPositions: isBuiltIn ? [] : undefined };
  }
  if (role === 'call') return { refusals: [], taskPositions: taskPositionsOf(module, callees) };
  const { isWithheld, refusal } = decideOnTask(module, callees, role === 'compare' ? 2 : 1);
  return { refusals: refusal ? [refusal] : [], taskPositions: isWithheld ? [] : undefined };
}

function generatorOf(
  module: ParsedModule | undefined,
  source: string,
  role: FunctionRole,
  called: CalledFunction,
): string | undefined {
  if (module === undefined) return undefined;
  // CommonJS declares no names, but its bundle's default export leads to the named function.
  const isDeclared = exportOf(module, called.exportName ?? 'default') !== undefined;
  const { callees } = locate(module, source, role, isDeclared ? called : { text: called.text });
  return sharedGeneratorOf(
    module,
    callees.map(([fn]) => fn),
  );
}

function locate(
  module: ParsedModule,
  source: string,
  role: FunctionRole,
  { exportName = 'default', text }: CalledFunction,
): { readonly exported: AnyNode | undefined; readonly callees: Callee[] } {
  let exported = exportOf(module, exportName);
  // The default export of a module for `wrap` only spreads the arguments.
  if (
    role === 'call' &&
    exportName === 'default' &&
    exported?.type === 'ArrowFunctionExpression' &&
    exported.body.type === 'CallExpression'
  )
    exported = exported.body.callee;
  const start = text === undefined ? -1 : source.indexOf(text);
  const isCalled = (fn: AnyNode) => fn.start >= start && fn.end === start + text!.length;
  let known: FunctionNode | undefined =
    start < 0 ? undefined : module.nodes.filter(isFunction).findLast(isCalled);
  // All modules of a CommonJS bundle export under the same name, and its entry point comes last.
  const value = valueOf(module, exported);
  const name = nameOf(value?.type === 'CallExpression' ? value.callee : value);
  if (/^(?:default$|require_)/.test(name ?? '')) known ??= functionsOf(module, exported).at(-1);
  return { exported, callees: calleesOf(module, exported, known) };
}

/** A bundler gives the exported expression a variable of its own. */
function valueOf(module: ParsedModule, node: AnyNode | undefined): AnyNode | undefined {
  const declared = node?.type === 'Identifier' ? module.declarationOf(node) : undefined;
  return (declared && module.valuesOf(declared).at(-1)) ?? node;
}

/** Whether the expression is a global, such as `parseInt`, or a member of one. */
function isGlobal(module: ParsedModule, node: AnyNode | undefined): boolean {
  if (node?.type === 'MemberExpression') return isGlobal(module, node.object);
  return node?.type === 'Identifier' && module.declarationOf(node) === undefined;
}

function parse(source: string): ParsedModule | undefined {
  try {
    return new ParsedModule(source);
  } catch {
    return undefined;
  }
}
