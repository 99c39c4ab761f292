import { expect, test } from 'vitest';
import { jobId } from '../../lib/ids.ts';
import { success } from '../../lib/outcome.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../../platform/service.ts';
import type { Operation } from '../../protocol/contract.ts';
import { TimelineReader } from './timeline-reader.ts';

const shardMs = 30_000;
const cores = 25;

/** A finished job whose groups each delivered `rounds` shards back to back. */
function finishedJob(groups: number, rounds: number) {
  const changes = Array.from({ length: groups * rounds }, (_, n) => {
    const common = { lease: `lease ${n}`, by: 'coordinator', ranges: [[n, n + 1]] };
    const at = Math.floor(n / groups) * shardMs;
    return [
      { ...common, kind: 'leased', event: common.lease, at, group: String(n % groups) },
      {
        ...common,
        kind: 'delivered',
        event: String(n),
        at: at + shardMs,
        tookMs: cores * shardMs,
        group: String(n % groups),
        round: 0,
        failed: [],
      },
    ];
  }).flat();
  const fetched: string[] = [];
  const ask = async ({ resource }: Operation, { from = 0, event = '' }) => {
    if (resource === 'deliveries') fetched.push(event);
    const page = resource === 'history' ? changes.slice(from, from + 1_000) : [];
    return success({
      body: { changes: page, parts: [], milestones: [], next: from + page.length, now: 1e9 },
    });
  };
  const items = groups * rounds;
  const summary = {
    state: 'done',
    items,
    committed: items,
    failed: 0,
    manifest: { createdAt: 0, redundancy: 1 },
  } as JobSummary;
  return {
    reader: new TimelineReader(
      { ask } as unknown as Bus,
      jobId('a'.repeat(64)),
      async () => (range) => range,
    ),
    summary,
    fetched,
  };
}

function readerOf(parts: readonly object[]): TimelineReader {
  const ask = async (_: Operation, { from = 0 }) =>
    success({
      body: { parts: parts.slice(from), changes: [], milestones: [], next: parts.length, now: 1e9 },
    });
  return new TimelineReader(
    { ask } as unknown as Bus,
    jobId('a'.repeat(64)),
    async () => (range) => range,
  );
}

test('10 000 donors are shown by group without a fetch, and one group costs only its own bundles', async () => {
  const { reader, summary, fetched } = finishedJob(400, 20);
  const { groups, serialMs, elapsedMs } = await reader.read(summary, { by: 'group' });
  expect([groups.length, serialMs / elapsedMs, fetched.length]).toEqual([400, 10_000, 0]);
  await reader.read(summary, { by: 'donor', group: '7' });
  expect(fetched.map((event) => Number(event) % 400)).toEqual(Array(20).fill(7));
});

test('bundles load in steps, and the axis begins after those that are left out', async () => {
  const { reader, summary, fetched } = finishedJob(1, 100);
  for (const loading of [72, 48, 24, 0])
    expect(await reader.read(summary, { by: 'donor' })).toMatchObject({
      loading,
      isComplete: loading === 0,
      axis: { start: 4 * shardMs },
    });
  expect(fetched).toHaveLength(96);
});

test('the speed-up includes the work that an item resumed from', async () => {
  const phases = [{ kind: 'saved', start: -38_000, ms: 20_000, of: 'earlier' }];
  const parts = [{ by: 'donor', at: 48_000, tookMs: 18_000, range: [0, 1], round: 0, phases }];
  const { serialMs } = await readerOf(parts).read(finishedJob(1, 1).summary, { by: 'donor' });
  expect(serialMs).toBe(38_000);
});

test('a job of very many parts is drawn from its latest ones', async () => {
  const parts = Array.from({ length: 13_000 }, (_, n) => ({
    event: String(n),
    by: 'donor',
    at: 10 * (n + 1),
    tookMs: 10,
    range: [n, n + 1],
    round: 0,
  }));
  const { axis, tasks } = await readerOf(parts).read(finishedJob(1, 13_000).summary, {
    by: 'donor',
  });
  expect([axis, tasks.length]).toEqual([{ start: 10_000, end: 130_000 }, 12_000]);
});
