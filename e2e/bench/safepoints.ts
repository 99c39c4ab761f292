// What it costs that synchronous JavaScript can be paused, and how long a pause takes to begin.
import { chromium } from 'playwright';
import { ensureBrowser } from '../../web/client/node/chromium/browser.mjs';
import type { RangePage } from '../fixtures/attacks/attempt.ts';
import type {} from '../fixtures/attacks/host.ts';
import { startAttackSite } from '../harness/attack-site.ts';
import { startFirefox } from '../harness/firefox.ts';
import { report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

/** Each takes a few milliseconds. */
const workloads: Readonly<Record<string, string>> = {
  fractal: `let sum = 0;
    for (let p = 0; p < 2e4; p++) {
      const a = (p % 300) / 100 - 2, b = p / 1e4 - 1;
      let x = 0, y = 0, n = 0;
      for (; n < 200 && x * x + y * y < 4; n++) { const t = x * x - y * y + a; y = 2 * x * y + b; x = t; }
      sum += n;
    }
    return sum;`,
  matrix: `const n = 150, a = new Float64Array(n * n).fill(1.5), c = new Float64Array(n * n);
    for (let i = 0; i < n; i++) for (let j = 0; j < n; j++) {
      let sum = 0;
      for (let k = 0; k < n; k++) sum += a[i * n + k] * a[k * n + j];
      c[i * n + j] = sum;
    }
    return c[7];`,
  darts: `let x = 1, hits = 0;
    const next = () => (x = (Math.imul(x, 69069) + 1) & 0x3fffffff) / 2 ** 30;
    for (let i = 0; i < 1e6; i++) { const a = next(), b = next(); if (a * a + b * b < 1) hits++; }
    return hits;`,
  words: `const counts = new Map();
    for (let i = 0; i < 5e4; i++) { const word = 'w' + ((i * 7) % 5003); counts.set(word, (counts.get(word) ?? 0) + 1); }
    return counts.size;`,
  queens: `const place = (row, columns, left, right) => {
      if (row === 11) return 1;
      let count = 0;
      for (let free = ~(columns | left | right) & 2047; free; free &= free - 1) {
        const bit = free & -free;
        count += place(row + 1, columns | bit, (left | bit) << 1, (right | bit) >> 1);
      }
      return count;
    };
    return place(0, 0, 0, 0);`,
  sieve: `const n = 1e6, isComposite = new Uint8Array(n);
    let primes = 0;
    for (let i = 2; i < n; i++) if (!isComposite[i]) { primes++; for (let j = 2 * i; j < n; j += i) isComposite[j] = 1; }
    return primes;`,
  sorting: `return Array.from({ length: 2e4 }, (_, i) => ({ key: (i * 7919) % 10007 })).sort((a, b) => a.key - b.key)[9].key;`,
};
const pausesPerWorkload = 10;

const codeOf = (body: string) => `const work = () => { ${body} };
export default (rounds, task) => {
  task.progress(0);
  let sum = 0;
  while (rounds-- > 0) sum += work();
  return sum;
};`;

/** Pauses first, because the compiler leaves out a poll's call until it has been made. */
const measure = (page: RangePage, code: string) =>
  page.evaluate(
    async ([source, pausesMs]) => {
      const job = { runtime: 'js', code: source, isPatient: true } as const;
      const plain = await window.range.openPausable(job);
      const polled = await window.range.openPausable({ ...job, withPolls: true });
      const { pauses, value } = await polled.interrupt(300, pausesMs);
      if (value !== (await plain.start(300).done).value) throw new Error('The results differ.');
      const ratios: number[] = [];
      while (ratios.length < 20)
        ratios.push((await polled.start(20).done).tookMs / (await plain.start(20).done).tookMs);
      for (const { instance } of [plain, polled]) instance.kill();
      return { ratios, pausesMs: pauses.map(({ askedAt, stoppedAt }) => stoppedAt - askedAt) };
    },
    [code, Array<number>(pausesPerWorkload).fill(10)] as const,
  );

async function measureAll(browser: string, page: RangePage): Promise<void> {
  const costs: number[] = [];
  const tookMs: number[] = [];
  for (const body of Object.values(workloads)) {
    const { ratios, pausesMs } = await measure(page, codeOf(body));
    costs.push(median(ratios));
    tookMs.push(...pausesMs);
  }
  const mean = costs.reduce((product, cost) => product * cost) ** (1 / costs.length);
  const each = Object.keys(workloads).map((name, at) => `${name} ${costs[at]!.toFixed(2)}`);
  console.log(
    `${browser}, time relative to no polls: geometric mean ${mean.toFixed(2)} (aim 1.15); ${each.join(', ')}`,
  );
  const longest = `the longest of ${tookMs.length}: ${Math.max(...tookMs)}`;
  report(`${browser}, time to pause, ms`, bootstrapMedian(tookMs), 70, longest, 'at most');
}

export async function safepoints(): Promise<void> {
  const site = await startAttackSite();
  const [chrome, firefox] = [
    await chromium.launch({ executablePath: ensureBrowser() }),
    await startFirefox(),
  ];
  try {
    for (const [name, browser] of Object.entries({ chromium: chrome, firefox: firefox.browser })) {
      const page = await browser.newPage();
      await page.goto(site.origin);
      await measureAll(name, page as RangePage);
    }
  } finally {
    await Promise.all([chrome.close(), firefox.close(), site.close()]);
  }
}
