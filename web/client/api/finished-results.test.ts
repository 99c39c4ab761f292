import { expect, test, vi } from 'vitest';
import { TestNetwork } from '../sdk/testing/test-network.ts';
import { finishedResults } from './finished-results.ts';

test.each([
  { bytes: 10, pages: [1, 2_000] },
  { bytes: 2 ** 20, pages: [1, 16, 16] },
])('results of $bytes bytes are read in pages of $pages', async ({ bytes, pages }) => {
  const script = () => ({ ms: 10, value: { files: [new Uint8Array(bytes)] } });
  const net = await TestNetwork.open('pages', { groups: 1, size: 2, script });
  const job = await net.map(22);
  await net.eventually(() => job.state === 'done');
  const peek = vi.spyOn(job, 'peek');
  const indexes: number[] = [];
  const read = async () => {
    for await (const { index } of finishedResults(job)) indexes.push(index);
  };
  await net.settle(read());
  expect(indexes).toEqual([...Array(22).keys()]);
  expect(peek.mock.calls.map(([, items]) => items)).toEqual(pages);
});
