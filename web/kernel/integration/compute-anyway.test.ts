import { expect, test } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { TestGroup } from '../testing/test-group.ts';

test('"compute anyway" lasts until the job ends', async () => {
  const group = new TestGroup({ seed: 'anyway', script: () => ({ ms: 500, value: 1 }) });
  const peer = await group.start('submitter');
  await group.donate(peer);
  const { bus } = peer.kernel;
  const job = await group.submit(peer, 50, undefined, false);
  await group.clock.advance(500);
  await group.clock.finish(bus.ask(resourcesContract.forceJob, { job }));
  const forcedJob = async () =>
    unwrap(await bus.ask(resourcesContract.getState, {})).body.anyway?.job;
  await group.clock.advance(2_000);
  expect(await forcedJob()).toBe(job);
  await group.clock.advance(60_000);
  expect(await forcedJob()).toBeUndefined();
});
