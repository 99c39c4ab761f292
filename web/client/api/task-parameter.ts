// Decides which parameter of a function gets the task. One that its author means for something
// else, such as a default value, gets what a plain call gives.
import type { AnyNode } from 'acorn';
import type { ParsedModule } from '../../data/text/code/parsed-module.ts';
import { argumentListsOf, type Callee } from './called-functions.ts';
import { keysOf, purposeOfElement, purposeOfParameter, type Purpose } from './task-uses.ts';

/** How far a wrapped function's `arguments` are searched for the task. */
const positionsMax = 16;

interface Finding {
  readonly purpose: Purpose;
  readonly label: string;
}

function findingsAt(module: ParsedModule, callees: readonly Callee[], position: number): Finding[] {
  return callees.flatMap(([fn, shift]) => {
    const at = position + shift;
    const param = fn.params[at];
    const inLists = argumentListsOf(module, fn).map(([list, first]) => ({
      purpose: purposeOfElement(module, list, at - first),
      label: `arguments[${at}]`,
    }));
    if (param === undefined || param.type === 'RestElement') return inLists;
    const purpose = purposeOfParameter(module, param);
    return purpose === 'none' ? inLists : [{ purpose, label: labelOf(param) }];
  });
}

export interface TaskDecision {
  /** Whether the function would notice the task, and is not meant to get it. */
  readonly isWithheld: boolean;
  /** Why the function must not run, with the remedy. */
  readonly refusal?: string;
}

/** Decides for a function that Lull calls with `count` arguments, followed by the task. */
export function decideOnTask(
  module: ParsedModule,
  callees: readonly Callee[],
  count: number,
): TaskDecision {
  const findings = findingsAt(module, callees, count);
  const has = (purpose: Purpose) => findings.find((finding) => finding.purpose === purpose);
  const doubtful = has('doubtful') ?? (has('task') && has('option'));
  const refuse = (refusal: string) => ({ isWithheld: false, refusal });
  const given = count === 1 ? 'x' : 'a, b';
  if (doubtful)
    return refuse(
      `The parameter \`${doubtful.label}\` is in the place of the task, but may be meant for something else. If it is the task, name it \`task\`; an item's index is \`task.index\`. Otherwise give it a default value, or wrap the function, as in (${given}) => f(${given}).`,
    );
  if (has('task')) return { isWithheld: false };
  const isMisplaced = ([fn, shift]: Callee) =>
    fn.params
      .slice(count + shift + 1)
      .some(
        (param) =>
          param.type === 'Identifier' &&
          labelOf(param) === 'task' &&
          module.usesOf(param).length > 0,
      );
  if (callees.some(isMisplaced))
    return refuse(`The parameter \`task\` is in the wrong place. Write (${given}, task) => ...`);
  return { isWithheld: findings.some(({ purpose }) => purpose !== 'none') };
}

/** Lists the positions at which a wrapped function expects the task. */
export const taskPositionsOf = (module: ParsedModule, callees: readonly Callee[]): number[] =>
  Array.from({ length: positionsMax }, (_, at) => at).filter((at) =>
    findingsAt(module, callees, at).some(({ purpose }) => purpose === 'task'),
  );

function labelOf(param: AnyNode): string {
  if (param.type === 'AssignmentPattern') return labelOf(param.left);
  if (param.type === 'ObjectPattern') return `{ ${keysOf(param).join(', ')} }`;
  // The bundler numbers a name that occurs twice.
  return param.type === 'Identifier' ? param.name.replace(/(?<=.)\$\d+$/, '') : '[…]';
}
