// The demo's job counts primes by trial division. It stays open, so that it outlasts any visit, and
// a sieve in this process checks its answer.
import type { Page } from 'playwright';
import { extendRange, submitOpenRange } from '../harness/cluster.ts';

export const firstNumber = 1_000_000_000;
export const numbersPerItem = 10_000;
/** The work that is kept waiting: enough to share between groups, and soon finished. */
const backlogMs = 30_000;
const backlogItemsMin = 40;

const code = `export default function countPrimes(item) {
  const first = ${firstNumber} + item * ${numbersPerItem};
  let primes = 0;
  for (let n = first + 1; n < first + ${numbersPerItem}; n += 2) {
    let divisor = 3;
    while (divisor * divisor <= n && n % divisor !== 0) divisor += 2;
    if (divisor * divisor > n) primes++;
  }
  return primes;
}`;

function sievePrimes(item: number): number {
  const first = firstNumber + item * numbersPerItem;
  const isComposite = new Uint8Array(numbersPerItem);
  for (let divisor = 2; divisor * divisor < first + numbersPerItem; divisor++)
    for (let n = Math.ceil(first / divisor) * divisor; n < first + numbersPerItem; n += divisor)
      isComposite[n - first] = 1;
  return numbersPerItem - isComposite.reduce((sum, flag) => sum + flag, 0);
}

export interface Answer {
  readonly items: number;
  readonly primes: number;
  /** How many items are missing, or differ from the sieve. */
  readonly wrong: number;
}

export class PrimeJob {
  readonly #submittedAt = performance.now();
  #items = backlogItemsMin;
  #isOpen = true;

  private constructor(
    private readonly page: Page,
    private readonly id: string,
  ) {}

  static async submit(page: Page): Promise<PrimeJob> {
    return new PrimeJob(page, await submitOpenRange(page, 'Count primes', code, backlogItemsMin));
  }

  committed(): Promise<number> {
    return this.page.evaluate((id) => globalThis.lull.job(id)!.progress.committed, this.id);
  }

  /** Appends items before the donors run out. */
  async refill(): Promise<void> {
    if (!this.#isOpen) return;
    const committed = await this.committed();
    const itemsPerMs = committed / (performance.now() - this.#submittedAt);
    const backlog = Math.max(backlogItemsMin, itemsPerMs * backlogMs);
    if (this.#items - committed < backlog)
      this.#items = await extendRange(this.page, this.id, Math.ceil(backlog / 2));
  }

  /** Whether the group of this tab coordinates the job. */
  isHomeOf(page: Page): Promise<boolean> {
    return page.evaluate(
      async (id) => (await (await globalThis.lull.find(id)).status()).homeGroup === undefined,
      this.id,
    );
  }

  /** Lets the donors finish the items that the job has. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.page.evaluate((id) => globalThis.lull.job(id)!.close(), this.id);
  }

  async answer(): Promise<Answer> {
    const counts = (await this.page.evaluate(
      (id) => globalThis.lull.job(id)!.values(),
      this.id,
    )) as number[];
    const expected = Array.from({ length: this.#items }, (_, item) => sievePrimes(item));
    return {
      items: this.#items,
      primes: counts.reduce((sum, primes) => sum + primes, 0),
      wrong: expected.filter((primes, item) => counts[item] !== primes).length,
    };
  }
}
