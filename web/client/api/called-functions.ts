// Finds the functions of a module that get an item's arguments, through wrappers and `bind`.
import type { AnyNode, Function as FunctionNode } from 'acorn';
import { functionsOf, nameOf } from '../../data/text/code/find-functions.ts';
import type { ParsedModule } from '../../data/text/code/parsed-module.ts';

/** A function, and by how many places the arguments have moved when they reach it. */
export type Callee = readonly [fn: FunctionNode, shift: number];

/** The uses of a function's rest parameter and of `arguments`, each with its first position. */
export function argumentListsOf(module: ParsedModule, fn: FunctionNode): [AnyNode, number][] {
  const last = fn.params.at(-1);
  const rest = last?.type === 'RestElement' ? module.readsOf(fn, nameOf(last.argument) ?? '') : [];
  return [
    ...rest.map((use): [AnyNode, number] => [use, fn.params.length - 1]),
    ...module.readsOf(fn, 'arguments').map((use): [AnyNode, number] => [use, 0]),
  ];
}

/**
 * Lists the functions that a call of `node` may run, and those to which they pass all their
 * arguments on.
 * @param known the function that `node` is, if loading the module has shown it
 */
export function calleesOf(
  module: ParsedModule,
  node: AnyNode | undefined,
  known?: FunctionNode,
  shift = 0,
  seen = new Set<object>(),
): Callee[] {
  const calls = callsBehind(module, node);
  const bound = calls.find(({ callee }) => nameOf(callee) === 'bind');
  if (bound?.callee.type === 'MemberExpression' && !seen.has(bound)) {
    const boundCount = Math.max(0, bound.arguments.length - 1);
    return calleesOf(module, bound.callee.object, undefined, shift + boundCount, seen.add(bound));
  }
  const functions = known ? [known] : functionsOf(module, node);
  const callees = functions.flatMap((fn): Callee[] => {
    if (seen.has(fn)) return [];
    seen.add(fn);
    const inner = argumentListsOf(module, fn).flatMap(([list, first]) => {
      const [target, at] = forwardingOf(module, list) ?? [];
      return target ? calleesOf(module, target, undefined, shift - first + at!, seen) : [];
    });
    return [[fn, shift], ...inner];
  });
  // A library's wrapper, as in `memoize(f)`, reaches `f` in ways that cannot be followed.
  if (!functions.every((fn) => argumentListsOf(module, fn).length > 0)) return callees;
  const wrapped = calls.flatMap((call) => (seen.has(call) ? [] : (seen.add(call), call.arguments)));
  return [
    ...callees,
    ...wrapped.flatMap((each) => calleesOf(module, each, undefined, shift, seen)),
  ];
}

/** The calls whose result an expression or a variable is. */
function callsBehind(module: ParsedModule, node: AnyNode | undefined) {
  const declared = node?.type === 'Identifier' ? module.declarationOf(node) : undefined;
  return (declared ? module.valuesOf(declared) : [node]).filter(
    (value) => value?.type === 'CallExpression',
  );
}

/** Finds `f` in `f(...list)` or `f.apply(self, list)`, and the position of the list's start. */
function forwardingOf(module: ParsedModule, list: AnyNode): [AnyNode, number] | undefined {
  const parent = module.parentOf(list)!;
  const call = parent.type === 'SpreadElement' ? module.parentOf(parent) : parent;
  if (call?.type !== 'CallExpression') return undefined;
  const { callee } = call;
  if (parent.type === 'SpreadElement') return [callee, call.arguments.indexOf(parent)];
  return callee.type === 'MemberExpression' && nameOf(callee) === 'apply'
    ? [callee.object, 0]
    : undefined;
}
