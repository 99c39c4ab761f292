// Runs a check (`SpanCheck`) instead of an item, and returns whether it passes.
import type { SpanCheck } from '../../web/protocol/sandbox/sandbox-types.ts';
import type { Program } from '../engines/engine.ts';

export async function runCheck(
  check: SpanCheck,
  program: Program,
  input: unknown,
  task: object,
  states: readonly Uint8Array[],
): Promise<boolean> {
  if (check.kind === 'interval')
    return (
      (await program.reaches?.(input, task, states.slice(0, check.to), states.slice(check.to))) ===
      true
    );
  if (typeof input === 'boolean') return input;
  const [a, b] = input as [unknown, unknown];
  const same: unknown = await Reflect.apply(program.run, undefined, [a, b, task]);
  if (typeof same !== 'boolean')
    throw new TypeError(`The comparison function must return true or false, not ${typeof same}.`);
  return same;
}
