// Replays the interval between two saved states of a pipeline, as a checker does.
import { expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { sliceMs } from '../../web/protocol/sandbox/frame-messages.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { compiled } from '../machine/testing/programs.ts';
import engine from './wasi.ts';

test('every saved state follows from the one before it, and none with a flipped bit does', async () => {
  const bytes = rewrite(
    await compiled(`
      let n: u32 = 7;
      for (let i = 0; i < 60; i++) {
        store<usize>(piece, 30_000); store<u32>(piece + 4, 3_000); fd_read(0, piece, 1, piece + 8);
        for (let j = 0; j < 3_000; j++) n = n * 1664525 + load<u8>(30_000 + j);
        write(1, n.toString().padEnd(3_000));
        write(2, '.');
      }`),
  );
  const states: Uint8Array[][] = [[]];
  let now = 0;
  const program = await engine.open({
    ...{ url: '', code: 'mix | mix', memoryMiB: 64, epochMs: 0, seed: '0'.repeat(64), app: false },
    shared: [{ role: 'stoppable', path: 'mix', bytes: bytes.length }],
    read: async () => bytes,
    asset: async () => new ArrayBuffer(0),
    log: () => undefined,
    elapsed: () => (now += 0.6 * sliceMs),
    nextTurn: async () => {
      const chunk = await program.save!(false);
      if (chunk) states.push([...(chunk.follows ? states.at(-1)! : []), concatBytes(chunk.parts)]);
    },
  });
  await program.run('', { index: 0 });
  expect(states.length).toBeGreaterThan(8);
  const reaches = (from: Uint8Array[], to: Uint8Array[], item = '') =>
    program.reaches!(item, { index: 0 }, from, to);
  for (const [place, state] of states.slice(1).entries()) {
    expect(await reaches(states[place]!, state)).toBe(true);
    const flipped = state.map((chunk) => chunk.slice());
    flipped.at(-1)![flipped.at(-1)!.length - 1]! ^= 1;
    expect(await reaches(states[place]!, flipped)).toBe(false);
  }
  expect(await reaches([], states.at(-1)!)).toBe(true);
  expect(await reaches([], states[1]!, 'another item')).toBe(false);
  expect(await reaches(states[5]!, states[1]!)).toBe(false);
});
