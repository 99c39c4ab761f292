import { expect, test } from 'vitest';
import { assemble } from '../machine/testing/wat.ts';
import { setGrowthHook, withGrowthHook } from './growth-hook.ts';

test.each(['', '(table 2 funcref)'])(
  'the host hears of growth before the pages are used %s',
  (table) => {
    const program = assemble(`(module ${table} (memory (export "memory") 0) (start $start)
    (func $start (drop (memory.grow (i32.const 1))))
    (func (export "run") (i32.store (i32.const 65536) (memory.grow (i32.const 2)))))`);
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(withGrowthHook(program)));
    const bytes = () => new Uint8Array((exports['memory'] as WebAssembly.Memory).buffer);
    const seen: unknown[] = [];
    setGrowthHook(exports, () => seen.push([bytes().length / 65_536, bytes()[65_536]]));
    (exports['run'] as () => void)();
    expect([seen, bytes()[65_536]]).toEqual([[[3, 0]], 1]);
  },
);
