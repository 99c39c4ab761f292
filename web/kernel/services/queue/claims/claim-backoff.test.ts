import { describe, expect, it } from 'vitest';
import { recordId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { holdersLostMs } from '../../../../protocol/limits.ts';
import { QueueCluster, type QueueTab } from '../../../testing/queue-cluster.ts';
import {
  ClaimBackoff,
  goneReportTtlMs,
  vanishedMs,
  type ClaimFailureKind,
} from './claim-backoff.ts';

const id = recordId('ab'.repeat(32));

describe('a part whose claim failed', () => {
  const untils = (how: ClaimFailureKind, fraction: number) => {
    const inVain = new ClaimBackoff();
    return Array.from({ length: 8 }, () => {
      inVain.failed(id, how, false, 0, fraction);
      let ms = 0;
      while (inVain.isBackingOff(id, ms)) ms += 50;
      return ms;
    });
  };

  it('backs off exponentially up to a bound, with jitter', () => {
    expect(untils('out-of-reach', 1)).toEqual([
      1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000,
    ]);
    expect(untils('out-of-reach', 0)).toEqual([
      500, 1_000, 2_000, 4_000, 8_000, 15_000, 15_000, 15_000,
    ]);
    expect(untils('contended', 1)).toEqual([400, 800, 1_600, 3_200, 3_200, 3_200, 3_200, 3_200]);
    expect(untils('contended', 0)).toEqual([0, 400, 800, 1_600, 1_600, 1_600, 1_600, 1_600]);
  });

  it('is lost when no majority responds for long enough, until a holder returns or a claim succeeds', () => {
    const failing = () => {
      const inVain = new ClaimBackoff();
      inVain.failed(id, 'out-of-reach', false, 0, 1);
      expect(inVain.isLost(id, holdersLostMs)).toBe(false);
      inVain.failed(id, 'out-of-reach', false, holdersLostMs, 1);
      expect(inVain.isLost(id, holdersLostMs)).toBe(true);
      return inVain;
    };
    const back = failing();
    back.onHoldersBack(holdersLostMs, (other) => other !== id);
    expect(back.isLost(id, holdersLostMs)).toBe(true);
    back.onHoldersBack(holdersLostMs, (other) => other === id);
    expect([back.isLost(id, holdersLostMs), back.isBackingOff(id, holdersLostMs)]).toEqual([
      false,
      false,
    ]);
    const had = failing();
    had.reset(id);
    expect(had.isLost(id, holdersLostMs)).toBe(false);
    const owned = failing();
    owned.failed(id, 'contended', false, holdersLostMs, 1);
    expect(owned.isLost(id, holdersLostMs)).toBe(false);
  });
});

describe('a part that too few holders have for a majority', () => {
  it('has vanished once that lasts longer than an append can be in flight', () => {
    const inVain = new ClaimBackoff();
    const failed = (gone: boolean | undefined, now: number) => {
      inVain.failed(id, 'out-of-reach', gone, now, 1);
      return inVain.hasVanished(id, now);
    };
    expect([failed(true, 0), failed(true, vanishedMs / 2), failed(true, vanishedMs)]).toEqual([
      false,
      false,
      true,
    ]);
    expect([
      failed(false, vanishedMs),
      failed(true, vanishedMs),
      failed(true, 2 * vanishedMs),
    ]).toEqual([false, false, true]);
  });

  it('has not vanished on an expired report', () => {
    const inVain = new ClaimBackoff();
    inVain.failed(id, 'out-of-reach', true, 0, 1);
    inVain.failed(id, 'contended', undefined, goneReportTtlMs + 1, 1);
    expect(inVain.hasVanished(id, goneReportTtlMs + 1)).toBe(false);
    inVain.failed(id, 'out-of-reach', true, goneReportTtlMs + 2, 1);
    expect(inVain.hasVanished(id, goneReportTtlMs + 2)).toBe(false);
  });

  it('has vanished even if some attempts in between were inconclusive', () => {
    const inVain = new ClaimBackoff();
    const failed = (gone: boolean | undefined, now: number) => {
      inVain.failed(id, gone === true ? 'out-of-reach' : 'contended', gone, now, 1);
      return inVain.hasVanished(id, now);
    };
    expect([
      failed(undefined, 0),
      failed(true, 0),
      failed(undefined, vanishedMs / 2),
      failed(true, vanishedMs),
    ]).toEqual([false, false, false, true]);
  });
});

/** Claims repeatedly, like an idle donor. Returns how often `holder` granted a lease meanwhile. */
async function claimFor(
  cluster: QueueCluster,
  claimants: readonly QueueTab[],
  holder: QueueTab,
  ms: number,
): Promise<number> {
  const { storage } = holder;
  let grants = 0;
  const write = storage.write.bind(storage);
  storage.write = (ops) => {
    grants += ops.filter(
      (op) =>
        op.table === 'locks' && 'value' in op && (op.value as { owner: unknown }).owner !== null,
    ).length;
    return write(ops);
  };
  for (const until = cluster.clock.now() + ms; cluster.clock.now() < until;) {
    for (const tab of claimants) expect(await cluster.claim(tab)).toBeNull();
    await cluster.clock.advance(100);
  }
  storage.write = write;
  return grants;
}

describe('donors cut off from a majority of holders', () => {
  it('do not wear out the disks of reachable holders, and resume as soon as a holder returns', async () => {
    const cluster = await QueueCluster.of('abcdef');
    unwrap(await cluster.append(cluster.tabs[0]!, [[0, 10]]));
    const away = cluster.tabs.slice(3);
    for (const tab of away) await cluster.kill(tab);
    await cluster.publishMembers();
    const here = cluster.tabs.slice(0, 3);
    expect(await claimFor(cluster, here, here[0]!, 60_000)).toBeLessThan(30);
    await cluster.add(away[0]!.name, away[0]!.storage);
    await cluster.publishMembers();
    expect(await cluster.claim(here[0]!)).not.toBeNull();
    expect(cluster.bugs).toEqual([]);
  });

  it('give up a part that half of its holders have lost, so that it is appended again', async () => {
    const cluster = await QueueCluster.of('abcdef');
    unwrap(await cluster.append(cluster.tabs[0]!, [[0, 10]]));
    await forgetRecords(cluster, cluster.tabs.slice(3));
    const [a] = cluster.tabs;
    await claimFor(cluster, [a!], a!, 2 * holdersLostMs);
    expect(await cluster.views(a!)).toEqual([]);
    expect(cluster.bugs).toEqual([]);
  });

  it('as non-holders, give up a part that most holders have lost after one request to each', async () => {
    const cluster = await QueueCluster.of('abcdefgh');
    const { holders } = unwrap(await cluster.append(cluster.tabs[0]!, [[0, 10]])).body;
    await cluster.clock.advance(100);
    const isHolder = (tab: QueueTab) => holders.includes(tab.storage.store);
    await forgetRecords(cluster, cluster.tabs.filter(isHolder).slice(0, 4));
    const others = cluster.tabs.filter((tab) => tab.alive && !isHolder(tab));
    expect(others).toHaveLength(2);
    cluster.sent.clear();
    expect(await Promise.all(others.map((tab) => cluster.claim(tab)))).toEqual([null, null]);
    expect(await Promise.all(others.map((tab) => cluster.views(tab)))).toEqual([[], []]);
    expect(cluster.sent.get('locks create')).toBe(others.length * holders.length);
    expect(cluster.bugs).toEqual([]);
  });
});

/** Each restarts with its store, but without its records. */
async function forgetRecords(cluster: QueueCluster, tabs: readonly QueueTab[]): Promise<void> {
  for (const tab of tabs) {
    await cluster.kill(tab);
    for (const table of ['records', 'locks'] as const)
      await tab.storage.write(
        unwrap(await tab.storage.keys(table, '')).map((key) => ({ table, key, delete: true })),
      );
    await cluster.add(tab.name, tab.storage);
  }
  await cluster.publishMembers();
}
