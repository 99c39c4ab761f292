// In a browser, transactions and messages are most of what a short part costs.
import { expect, test } from 'vitest';
import type { Storage } from '../../../platform/ports.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

test('a part costs three tabs at most 15 transactions and 34 messages', async () => {
  let [transactions, messages] = [0, 0];
  const counted =
    <Args extends unknown[], Result>(access: (...args: Args) => Result) =>
    (...args: Args) => {
      transactions++;
      return access(...args);
    };
  const storage = (disk: Storage): Storage => ({
    ...disk,
    get: counted(disk.get.bind(disk)),
    entries: counted(disk.entries.bind(disk)),
    keys: counted(disk.keys.bind(disk)),
    write: counted(disk.write.bind(disk)),
  });
  // An item of a second is a part of its own.
  const [parts, script] = [100, tripleIn(1_000)];
  const net = await TestNetwork.open('cost', { groups: 1, script, start: () => ({ storage }) });
  transactions = 0;
  net.network.intercept = (message) => {
    messages++;
    return message;
  };
  const job = await net.map(parts);
  expect(await net.settle(job.results())).toMatchObject(tripled(parts).map((value) => ({ value })));
  expect(transactions / parts).toBeLessThanOrEqual(15);
  expect(messages / parts).toBeLessThanOrEqual(34);
});
