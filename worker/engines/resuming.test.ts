// Edge cases of resuming from a saved state: a program either resumes or is refused with the
// reason.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { stoppableVersion } from '../../web/data/values/wasi/stoppable-format.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { compiled } from '../machine/testing/programs.ts';
import { cappedModule, pagesOf } from '../sandbox/wasm-memory-limit.ts';
import type { Program } from './engine.ts';
import engine from './wasi.ts';

/**
 * Allocates all available memory, then recurses 1 500 levels for each byte of its input line, and
 * computes at the deepest level.
 */
let stoppable: Uint8Array;
beforeAll(async () => {
  const down = `function down(depth: i32): i32 {
    if (depth > 0) return down(depth - 1) + load<i32>(piece + 12);
    for (let n = 100_000; n > 0; n--) store<i32>(piece + 12, n);
    return 0;
  }`;
  const main = `store<usize>(piece, heap.alloc(1000)); store<u32>(piece + 4, 1000); fd_read(0, piece, 1, piece + 8);
    while (memory.grow(1) >= 0);
    write(1, down(1_500 * load<i32>(piece + 8)).toString() + ' ' + memory.grow(1).toString());`;
  stoppable = rewrite(await compiled(main, down));
});

const task = { index: 0 };

function opened({
  program = stoppable,
  memoryMiB = 8,
  nextTurn = async (): Promise<void> => undefined,
} = {}): Promise<Program> {
  const bytes = cappedModule(program, pagesOf(memoryMiB));
  let now = 0;
  return engine.open({
    ...{ url: '', code: 'tool', memoryMiB, epochMs: 0, seed: '0'.repeat(64), app: false, nextTurn },
    shared: [{ role: 'stoppable', path: 'tool', bytes: bytes.length }],
    read: async () => Uint8Array.from(bytes),
    asset: () => Promise.reject(new Error('It has none.')),
    log: () => undefined,
    // Every time slice overruns, so the machine pauses after each.
    elapsed: () => (now += 1_000),
  });
}

/** The state after the first time slice, which ends at the bottom of the recursion. */
async function savedState(): Promise<Uint8Array[]> {
  const program = await opened({ nextTurn: () => new Promise(() => paused()) });
  let paused: () => void;
  await new Promise<void>((resolve) => {
    paused = resolve;
    void program.run('x', task);
  });
  return [concatBytes([...(await program.save!(true))!.parts])];
}

test('resumes 3 000 calls deep, and memory.grow fails as it did before', async () => {
  expect(await (await opened()).run('', task, await savedState())).toMatchObject({
    stdout: '3000 -1',
  });
});

test.each(['the same', 'another', 'no'])('runs from %s state after a preload', async (which) => {
  const [program, state] = [await opened(), await savedState()];
  program.preload!(state);
  const from = { 'the same': state, another: await savedState() }[which];
  expect(await program.run('', task, from)).toMatchObject({ stdout: from ? '3000 -1' : '1500 -1' });
});

test('a preload does not run the start function, and a fresh item does', async () => {
  const traps = 'if (load<i32>(piece) == 0) unreachable();';
  const program = await opened({ program: rewrite(await compiled('', traps)) });
  program.preload!(await savedState());
  await expect(program.run('x', task)).rejects.toThrow(/unreachable|abort/);
});

test('reports recursion that is too deep for the browser', async () => {
  await expect((await opened()).run('x'.repeat(1_000), task)).rejects.toThrow('too deeply');
});

test('a state that does not fit in memory is refused, and the item can restart', async () => {
  const small = await opened({ memoryMiB: 4 });
  await expect(small.run('x', task, await savedState())).rejects.toThrow(
    'The saved state needs 7 MiB',
  );
  expect(await small.run('x', task)).toMatchObject({ stdout: '3000 -1' });
});

test('a state of another version is refused', async () => {
  const head = encodeValue({ version: 0 });
  const chunk = concatBytes([Uint8Array.of(head.length, 0, 0, 0), head]);
  await expect((await opened()).run('x', task, [chunk])).rejects.toThrow(
    'The state is from another version of Lull.',
  );
});

test('a program from another rewriter version is refused', async () => {
  const text = Buffer.from(stoppable)
    .toString('latin1')
    .replace(`"version":${stoppableVersion}`, '"version":0');
  await expect(opened({ program: Buffer.from(text, 'latin1') })).rejects.toThrow(
    'made stoppable by another version',
  );
});
