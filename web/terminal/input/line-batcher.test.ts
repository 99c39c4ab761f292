import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { LineBatcher, batchIntervalMs } from './line-batcher.ts';

test('collects lines across chunk boundaries into batches of bounded size', async () => {
  const chunks = (...texts: string[]) => Readable.from(texts.map((text) => Buffer.from(text)));
  const never = new Promise<void>(() => undefined);
  const taken = await new LineBatcher(chunks('{"a"', ':1}\r\n\n[2', ']\n"é', '"'), false).take(
    never,
  );
  expect(taken).toEqual({ lines: ['{"a":1}', '[2]', '"é"'], last: true });
  expect(await new LineBatcher(chunks('a\n\nb\n'), true).take(never)).toEqual({
    lines: ['a', '', 'b'],
    last: true,
  });
  const saved = (...parts: Buffer[]) => new LineBatcher(Readable.from(parts), true).take(never);
  expect(await saved(Buffer.from('ant\rbee\r'), Buffer.from('\ncicada\r'))).toEqual({
    lines: ['ant', 'bee', 'cicada'],
    last: true,
  });
  expect(await saved(Buffer.from('\uFEFFZoë\r\nAnna\r\n', 'utf16le'))).toEqual({
    lines: ['Zoë', 'Anna'],
    last: true,
  });
  await expect(saved(Buffer.from('Zoe\nAnna\n', 'utf16le'))).rejects.toThrow(
    'UTF-16 without a byte-order mark',
  );
  await expect(saved(Buffer.from('Anna\nZoë\n', 'latin1'))).rejects.toThrow(
    'Line 2 is not valid UTF-8',
  );

  const many = new LineBatcher(
    chunks(...Array.from({ length: 10 }, () => '1\n'.repeat(20_000))),
    false,
  );
  const sizes: number[] = [];
  for (let last = false; !last;) {
    const run = await many.take(never);
    sizes.push(run.lines.length);
    ({ last } = run);
  }
  expect(sizes.reduce((sum, size) => sum + size)).toBe(200_000);
  expect(Math.max(...sizes)).toBeLessThan(80_000);
  // The appends of a job that receives lines for the maximum job lifetime of 90 days.
  let appends = 0;
  for (let elapsed = 0; elapsed < 90 * 86_400_000; elapsed += batchIntervalMs(elapsed)) appends++;
  expect(appends).toBeLessThan(2_000);
});
