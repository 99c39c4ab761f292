import { mkdtemp, readdir, rm, truncate, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ProgramRewriter } from '../../sdk/runtimes/make-programs-stoppable.ts';
import { cachedRewrite } from './rewrite-cache.ts';

async function setUp() {
  const folder = await mkdtemp(join(tmpdir(), 'lull-cache-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const rewrite = vi.fn<ProgramRewriter>(async (program) => ({
    ok: true,
    program: program.map((byte) => byte + 1),
  }));
  const run = (byte: number, version = 1, into = folder) =>
    cachedRewrite(rewrite, into, async () => Uint8Array.of(version))(
      Uint8Array.of(byte),
      () => undefined,
      new AbortController().signal,
    );
  return { folder, rewrite, run };
}

test('a program is rewritten once for each version of the rewriter', async () => {
  const { rewrite, run } = await setUp();
  const programs = [await run(1), await run(1), await run(5), await run(1, 2)];
  expect(programs).toEqual(
    [2, 2, 6, 2].map((byte) => ({ ok: true, program: Uint8Array.of(byte) })),
  );
  expect(rewrite).toHaveBeenCalledTimes(3);
});

test('the least recently used entry is evicted', async () => {
  const { folder, run } = await setUp();
  const old = join(folder, 'old.wasm');
  await writeFile(old, '');
  await truncate(old, 512 * 2 ** 20);
  await utimes(old, 1, 1);
  await run(1);
  expect(await readdir(folder)).toEqual([expect.stringMatching(/^[\da-f]{64}\.wasm$/)]);
});

test('a cache that cannot be written does not fail the job', async () => {
  const { folder, run } = await setUp();
  await writeFile(join(folder, 'file'), '');
  expect(await run(1, 1, join(folder, 'file', 'cache'))).toEqual({
    ok: true,
    program: Uint8Array.of(2),
  });
});
