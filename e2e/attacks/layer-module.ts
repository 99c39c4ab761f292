// Wraps the attempts as a layer module of a compiled job. Layers are synchronous, so the attempts
// run while it loads, and it then prints their outcomes.
import { assemble } from '../../worker/machine/testing/wat.ts';
import type { Attack, AttackTargets } from './attacks.ts';

/** Writes one byte, so that its layers see a call. */
export const writer = (): number[] => [
  ...assemble(`(module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (func (export "_start")
      (i32.store (i32.const 4) (i32.const 1))
      (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))))`),
];

export const asLayerModule = (
  attacks: readonly Attack[],
  told: readonly AttackTargets[],
): string => `
  const attempts = [${attacks.map(({ body }) => `async (a) => { ${body} }`).join(',\n')}];
  const told = ${JSON.stringify(told)};
  const values = [];
  for (const [at, attempt] of attempts.entries())
    try { values.push({ value: await attempt(told[at]) }); } catch (error) { values.push({ refused: String(error) }); }
  export default (call, next) => {
    next({ ...call, data: new TextEncoder().encode(JSON.stringify(values)) });
    return { written: call.data.length };
  };`;
