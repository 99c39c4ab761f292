import { expect, test } from 'vitest';
import { unwrap } from '../../../kernel/lib/outcome.ts';
import { ledgerContract } from '../../../kernel/protocol/contracts/ledger.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

test('a tab that is killed while it uploads leaves no partial job', async () => {
  const net = await TestNetwork.open('interrupted', { groups: 1, script: tripleIn(10) });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  const code = await net.settle(submitter.lull.put('export default (item) => item'));
  const slices = async () => unwrap(await donor.storage.keys('slices', '')).length;
  const before = await slices();
  const job = submitter.lull.map(code, [new Uint8Array(900_000).fill(1)]);
  job.ready.catch(() => undefined);
  await net.clock.until(async () => (await slices()) > before, 60_000);
  expect(job.state).toBe('uploading');
  await net.kill([submitter]);
  await net.clock.advance(60_000);
  expect(unwrap(await donor.kernel.bus.ask(ledgerContract, 'jobs', 'query', {})).body.jobs).toEqual(
    [],
  );
  expect(await net.settle((await net.map(20)).values())).toEqual(tripled(20));
});
