import { describe, expect, it } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import { success } from '../../../lib/outcome.ts';
import type { Running } from '../../../protocol/contracts/executor.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { takeCensus } from './worker-census.ts';

type Run = Pick<Running, 'range' | 'phase'>;

const donor = { status: 'alive', offer: { sandbox: { workersAllowed: 1 } } } as Member;
const running = (first: number, end: number): Run => ({ range: [first, end], phase: 'running' });
const waiting = (first: number, end: number): Run => ({ range: [first, end], phase: 'waiting' });

async function startedItems(runs: Run[], claimed: Range[] = runs.map(({ range }) => range)) {
  const replies = {
    standings: { runs, excludedBy: '' },
    records: { records: claimed.map((range) => ({ range, state: 'claimed' })) },
  };
  const ask = async ({ resource }: { resource: keyof typeof replies }) =>
    success({ body: replies[resource] });
  return (await takeCensus({ ask } as unknown as Bus, jobId('a'.repeat(64)), [donor])).started;
}

describe('the started items of a census', () => {
  it('exclude a part that waits for a core', async () => {
    expect(await startedItems([running(0, 2), waiting(2, 4)])).toEqual([[0, 2]]);
  });

  it('include a part that is being committed', async () => {
    expect(await startedItems([], [[0, 2]])).toEqual([[0, 2]]);
  });

  it('include running items that also wait in another lineage', async () => {
    expect(await startedItems([running(0, 2), waiting(0, 2)])).toEqual([[0, 2]]);
    expect(await startedItems([running(2, 3), running(0, 2), waiting(0, 4)])).toEqual([[0, 3]]);
  });

  it('exclude what a member reports without a claim', async () => {
    expect(await startedItems([running(0, 1_000)], [[0, 2]])).toEqual([[0, 2]]);
  });
});
