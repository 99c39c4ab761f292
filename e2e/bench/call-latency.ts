// Measures calls of a wrapped function with one donor: sequential, and a thousand concurrently.
import type { Page } from 'playwright';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const inARow = 1_000;
const atOnce = 1_000;
const bursts = 10;

/** `page` submits, and another tab donates. */
export async function calls(page: Page): Promise<void> {
  const { first, alone, together } = await page.evaluate(
    async ([row, burst, times]) => {
      const square = globalThis.lull.wrap((n: number) => n * n);
      // One loop, because the loader wraps named functions in a helper that the page lacks.
      const rounds = [
        [3],
        ...Array.from({ length: row }, (_, n) => [n]),
        ...Array.from({ length: times }, () => [...Array(burst).keys()]),
      ];
      const tookMs: number[] = [];
      for (const numbers of rounds) {
        const began = performance.now();
        const values = await Promise.all(numbers.map((n) => square(n)));
        if (values.some((value, i) => value !== numbers[i]! ** 2))
          throw new Error('A call gave what another asked for.');
        tookMs.push(performance.now() - began);
      }
      await square.close();
      return {
        first: tookMs[0]!,
        alone: tookMs.slice(1, 1 + row),
        together: tookMs.slice(1 + row),
      };
    },
    [inARow, atOnce, bursts] as const,
  );
  const late = alone.toSorted((a, b) => a - b)[Math.floor(0.95 * alone.length)]!;
  const beside = `the first ${Math.round(first)} ms, of 100 the 95th ${Math.round(late)} ms, all ${inARow} in ${Math.round(alone.reduce((sum, ms) => sum + ms, 0) / 1_000)} s`;
  report('a call of a wrapped function, ms', bootstrapMedian(alone), 20, beside, 'at most');
  report(`${atOnce} calls at once, ms`, bootstrapMedian(together), 2_000, '', 'at most');
}
