import { expect, it } from 'vitest';
import { compileGenerator, generatedItemsMax, generatorError } from './generator-code.ts';

type Generate = (
  list: unknown,
  task: { args: unknown; random: () => number; now: () => number },
) => Promise<unknown[]>;

async function items(body: string, args: unknown = null): Promise<unknown[]> {
  const url = `data:text/javascript;charset=utf-8,${encodeURIComponent(await compileGenerator(body))}`;
  const { default: generate } = (await import(/* @vite-ignore */ url)) as { default: Generate };
  return generate([], { args, random: () => 0.25, now: () => 7 });
}

it('returns the yielded values of any type, in order', async () => {
  expect(await items('for (let a = 1; a < 3; a++) for (const b of "xy") yield { a, b };')).toEqual([
    { a: 1, b: 'x' },
    { a: 1, b: 'y' },
    { a: 2, b: 'x' },
    { a: 2, b: 'y' },
  ]);
  expect(await items('yield* [1, 2]; // the last line may be a comment')).toEqual([1, 2]);
});

it('provides the arguments and seeded randomness, and supports await', async () => {
  expect(
    await items('for (let n = 0; n < args.times; n++) yield await Promise.resolve(n + random());', {
      times: 2,
    }),
  ).toEqual([0.25, 1.25]);
});

it('takes TypeScript, and reports a syntax error with its place in the body', async () => {
  expect(await items('const n: number = 2;\nyield n;')).toEqual([2]);
  await expect(items('yield 1;\nyield (;')).rejects.toThrow('Line 2, column 8: Unexpected token.');
  await expect(items('for (;;) {\nyield 1;')).rejects.toThrow('Line 2, column 9');
});

it('stops an infinite generator', async () => {
  expect(generatedItemsMax).toBe(1_000_000);
  await expect(items('for (;;) yield 1;')).rejects.toThrow('more than a million items');
});

it('rejects a blank body, or one without yield, before running it', () => {
  expect(generatorError(' ')).toMatch(/no input yet/);
  expect(generatorError('return [1, 2];')).toMatch(/must yield its items/);
  expect(generatorError('yield 1;')).toBeNull();
});
