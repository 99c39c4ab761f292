// The code that Lull appends to a module to say how its function is called. The submitter decides
// that, because it has the parser, and a stored job keeps the decision.
import { withoutSourceMap } from './attached-source.ts';

const mark = '\nexport const lullWithoutTask = true;';

export const withoutTaskMark = (code: string): string => code.replace(mark, '');

/** Marks a module whose function must not get the task. A source map stays the last line. */
function withTaskMark(code: string): string {
  const end = withoutSourceMap(code).length;
  return code.slice(0, end) + mark + code.slice(end);
}

/** Returns the function to call with an item's arguments, of which the last defined one is the task. */
export function callableOf<Fn extends (...args: never[]) => unknown>(
  fn: Fn,
  module: { readonly lullWithoutTask?: unknown },
): Fn {
  if (module.lullWithoutTask !== true) return fn;
  return ((...args) =>
    fn(
      ...args.slice(
        0,
        args.findLastIndex((arg) => arg !== undefined),
      ),
    )) as Fn;
}

/** The function, in a module for `wrap`, that turns a call's arguments and the task into a list. */
export const argumentsFunction = 'lullArguments';

/**
 * Defines that function. The task goes to the first of `positions` that the call leaves free. If
 * they are unknown, it follows the arguments.
 */
const argumentsFunctionSource = (positions: readonly number[] | undefined): string =>
  `\nfunction ${argumentsFunction}(given, task) { ${
    positions === undefined
      ? 'return [...given, task];'
      : `const at = [${positions.join(', ')}].find((at) => at >= given.length); return at === undefined ? given : Object.assign([...given], { [at]: task });`
  } }`;

/** Completes a module, so that its function gets the task at `positions` and nowhere else. */
export function withTaskAt(
  code: string,
  positions: readonly number[] | undefined,
  isWrapped: boolean,
): string {
  if (isWrapped) return code + argumentsFunctionSource(positions);
  return positions?.length === 0 ? withTaskMark(withoutTaskMark(code)) : withoutTaskMark(code);
}
