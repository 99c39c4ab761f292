// A user who does not donate has their machine compute one job of their own.
import { expect, test } from 'vitest';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import type { Storage } from '../../../platform/ports.ts';
import type { Job } from '../../api/types.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

const force = async (net: TestNetwork, { kernel }: Tab, { id }: Job) =>
  unwrap(await net.settle(kernel.bus.ask(resourcesContract.forceJob, { job: jobId(id) })));

test('the machine runs and stores nothing else: during the job, after a reload, or later', async () => {
  const net = await TestNetwork.open('own job', { groups: 0, size: 2, script: tripleIn(2_000) });
  let written = '';
  const storage = (disk: Storage): Storage => ({
    ...disk,
    write: (ops) => {
      for (const op of ops)
        if ('value' in op && op.value instanceof Uint8Array)
          written += new TextDecoder().decode(op.value);
      return disk.write(ops);
    },
  });
  let user = await net.join('user', false, { storage });
  const stranger = await net.join('stranger', false);
  const foreign: Job[] = [];
  const submitForeign = async () => {
    const items = [`foreign input ${foreign.length}`];
    foreign.push(await net.map(0, { inputs: { items } }, stranger));
    await net.clock.advance(15_000);
  };
  const expectNothingForOthers = async () => {
    await submitForeign();
    expect(user.lull.metrics().resources).toMatchObject({ consent: null, donating: false });
    expect(new Set(foreign.map(({ state }) => state))).toEqual(new Set(['queued']));
    expect(written.includes('foreign input')).toBe(false);
  };

  await submitForeign();
  const own = await net.map(30, {}, user);
  await force(net, user, own);
  await expectNothingForOthers();
  expect(own.state).toBe('running');

  await net.kill([user]);
  user = await net.join(user.name, false, { storage });
  const resumed = await net.settle(user.lull.find(own.id));
  await expectNothingForOthers();
  expect(resumed.state).toBe('running');

  expect(await net.settle(resumed.values())).toEqual(tripled(30));
  await expectNothingForOthers();
  expect(user.lull.metrics().resources).toMatchObject({ anyway: null, workersAllowed: 0 });

  // The same checks do notice a user who donates.
  await net.donate(user);
  await submitForeign();
  await net.eventually(() => foreign.every(({ state }) => state === 'done'));
  expect(written.includes('foreign input')).toBe(true);
});

test('it also computes a job that has already been offered to other groups', async () => {
  const net = await TestNetwork.open('sharded', { groups: 2, size: 2, viewers: 4 });
  const job = await net.map(30);
  await net.clock.advance(60_000);
  await force(net, net.tabs[0]!, job);
  expect(await net.settle(job.values())).toEqual(tripled(30));
});

test('its results are not delayed when only one other member stores data', async () => {
  const net = await TestNetwork.open('one store', { groups: 0, size: 2, script: tripleIn(100) });
  const donor = await net.join('donor', true);
  await net.setLimits([donor], { idleAfterSeconds: 600, whenBusy: 'yield' });
  donor.input();
  const user = await net.join('user', false);
  const job = await net.map(30, {}, user);
  await force(net, user, job);
  await net.clock.advance(8_000);
  expect(job.state).toBe('done');
});
