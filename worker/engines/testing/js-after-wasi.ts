// For e2e/fixtures/attacks: runs JavaScript after a compiled program. The program itself reaches
// only the functions that it imports.
import { js } from '../js.ts';
import wasi from '../wasi.ts';
import type { Engine } from '../engine.ts';

/** (module (memory (export "memory") 1) (func (export "_start"))) */
const program = Uint8Array.from(
  atob('AGFzbQEAAAABBAFgAAADAgEABQMBAAEHEwIGbWVtb3J5AgAGX3N0YXJ0AAAKBAECAAs='),
  (letter) => letter.codePointAt(0)!,
);

export default {
  async open(around) {
    const shared = [{ role: 'program', path: 'nothing', bytes: program.length }] as const;
    const opened = await wasi.open({
      ...around,
      code: 'nothing {}',
      shared,
      read: async () => program,
    });
    const { exitCode } = (await opened.run(1, { now: () => 0, random: () => 0 })) as {
      readonly exitCode: number;
    };
    if (exitCode !== 0) throw new Error('The program has not run.');
    return js.open(around);
  },
} satisfies Engine;
