// Generates continuous writes to an app while its keepers are killed.
import { expect, type Page } from '@playwright/test';
import type { Cluster, Peer } from './cluster.ts';
import { testRandom } from './seed.ts';

export const peerOf = ({ page }: Peer): Promise<string> =>
  page.evaluate(() => globalThis.lull.self.peer);
export const appMembersOf = (page: Page, id: string): Promise<readonly string[]> =>
  page.evaluate((app) => globalThis.lull.app(app).info?.members ?? [], id);
export const callApp = (page: Page, id: string, call: unknown): Promise<unknown> =>
  page.evaluate(([app, value]) => globalThis.lull.app(app).call(value), [id, call] as const);

/** The donor that is the primary, as `page` sees it. */
export async function primaryAmong(donors: readonly Peer[], page: Page, id: string): Promise<Peer> {
  const [primary] = await appMembersOf(page, id);
  return donors[(await Promise.all(donors.map(peerOf))).indexOf(primary!)]!;
}

export interface AppLoad {
  readonly answers: readonly unknown[];
  /** How long each call took, in the page. */
  readonly tookMs: readonly number[];
  /** Waits for `count` more calls to complete. Rejects if one fails. */
  more(count: number): Promise<void>;
  stop(): Promise<void>;
}

/** Makes sequential calls, numbered from 1. */
export function startAppLoad(page: Page, id: string, callOf: (n: number) => unknown): AppLoad {
  const [answers, tookMs]: [unknown[], number[]] = [[], []];
  const state = { on: true };
  const calling = (async () => {
    while (state.on) {
      const { answer, ms } = await page.evaluate(
        async ([app, value]) => {
          const began = performance.now();
          return {
            answer: await globalThis.lull.app(app).call(value),
            ms: performance.now() - began,
          };
        },
        [id, callOf(answers.length + 1)] as const,
      );
      answers.push(answer);
      tookMs.push(ms);
    }
  })();
  calling.catch(() => undefined);
  return {
    answers,
    tookMs,
    more: (count) =>
      Promise.race([
        calling,
        expect
          .poll(() => answers.length, { timeout: 60_000, intervals: [20] })
          .toBeGreaterThanOrEqual(answers.length + count),
      ]),
    stop() {
      state.on = false;
      return calling;
    },
  };
}

export interface WritableApp {
  /** Hosts the app with three replicas, ready for writes, and returns its id. */
  host(page: Page): Promise<string>;
  /** The call that appends this text. */
  write(text: string): unknown;
  /** The call that reads all texts; `rows` extracts them from its response. */
  readonly read: unknown;
  rows(answer: unknown): string[];
  readonly kills: number;
}

/**
 * Three users write while the primary's tab is killed repeatedly. Checks that every
 * acknowledged write appears once, in its writer's order, and that all read the same. Returns the
 * longest wait at each kill, in ms.
 */
export async function writeWhileKilling(cluster: Cluster, app: WritableApp): Promise<number[]> {
  const writers = await Promise.all([0, 1, 2].map(async () => (await cluster.join()).page));
  const donors = await Promise.all([0, 1, 2].map(() => cluster.donor()));
  const owner = writers[0]!;
  const id = await app.host(owner);
  const loads = writers.map((page, writer) =>
    startAppLoad(page, id, (n) => app.write(`${writer}-${n}`)),
  );
  const random = testRandom();
  const waitedMs: number[] = [];
  for (let kill = 0; kill < app.kills; kill++) {
    const peers = (await Promise.all(donors.map(peerOf))).toSorted();
    const running = () =>
      owner.evaluate(
        async (of) => (await globalThis.lull.app(of).copies()).map(({ peer }) => peer).toSorted(),
        id,
      );
    await expect.poll(running, { timeout: 90_000 }).toEqual(peers);
    await Promise.all(loads.map((one) => one.more(2 + random.below(20))));
    const primary = await primaryAmong(donors, owner, id);
    const before = loads.map(({ tookMs }) => tookMs.length);
    await primary.profile.kill();
    await Promise.all(loads.map((one) => one.more(3)));
    waitedMs.push(
      Math.round(Math.max(...loads.flatMap(({ tookMs }, writer) => tookMs.slice(before[writer])))),
    );
    if (kill + 1 < app.kills) donors[donors.indexOf(primary)] = await cluster.donor();
  }
  await Promise.all(loads.map((one) => one.stop()));
  const [rows, ...others] = await Promise.all(
    writers.map(async (page) => app.rows(await callApp(page, id, app.read))),
  );
  expect(others).toEqual([rows, rows]);
  for (const [writer, { answers }] of loads.entries())
    expect(rows!.filter((row) => row.startsWith(`${writer}-`))).toEqual(
      answers.map((_, n) => `${writer}-${n + 1}`),
    );
  console.log(`${rows!.length} writes; the longest wait at each kill: ${waitedMs.join(', ')} ms`);
  return waitedMs;
}
