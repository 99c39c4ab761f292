// A donor with default settings, beside its own compiler threads and other programs.
import { expect, test } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { resourcesContract, type ResourceState } from '../../protocol/contracts/resources.ts';
import { serviceCatalogue, type ServiceCatalogue } from '../service-catalogue.ts';
import { scriptedSandbox } from '../testing/scripted-sandbox.ts';
import { SimulatedProcessor } from '../testing/simulated-processor.ts';
import { TestGroup } from '../testing/test-group.ts';
import { configureDonor } from '../testing/world.ts';

interface Scenario {
  cores?: number;
  items: number;
  itemMs: number | ((index: number) => number);
  /** A compiler thread runs for all of it. */
  loadMs?: number;
  isPausable: boolean;
  services?: ServiceCatalogue;
}

async function start({ cores = 2, items, itemMs, loadMs = 20, isPausable, services }: Scenario) {
  const started: number[] = [];
  const script = (index: number) => {
    started.push(index);
    return { ms: typeof itemMs === 'number' ? itemMs : itemMs(index), value: index };
  };
  const group = new TestGroup({ seed: 'default donor', script });
  const { clock } = group;
  const sandbox = scriptedSandbox(clock, script, { loadMs, isPausable: () => isPausable });
  const processor = new SimulatedProcessor(clock, {
    cores,
    sharing: 'by program',
    ownThreads: () => sandbox.busy().reduce((sum, { ageMs }) => sum + (ageMs < loadMs ? 2 : 1), 0),
  });
  const { scout } = processor;
  const donor = await group.start('ann', { cores, sandbox, scout, ...(services && { services }) });
  unwrap(await clock.finish(configureDonor(donor.kernel, {})));
  const reasons = new Set<string>();
  donor.kernel.bus.watch(resourcesContract, 'state', ({ reason }) => reasons.add(reason.code));
  await group.joined([donor], 1);
  const job = await group.submit(donor, items, undefined, false, { itemMs: 600_000 });
  const beside = (threads: number, ms: number) => {
    processor.foreignThreads = threads;
    return clock.advance(ms);
  };
  const withBursts = async (ms: number) => {
    for (let at = 0; at < ms; at += 15_000) {
      await beside(0, 13_000);
      await beside(cores, 2_000);
    }
  };
  const committed = async () => (await group.summary(donor, job))!.committed;
  const runs = async () =>
    unwrap(await donor.kernel.bus.ask(executorContract.listRuns, {})).body.running;
  return { donor, job, sandbox, started, reasons, beside, withBursts, committed, runs };
}

const mostlyIdle = [
  { items: 45, itemMs: 1_000, loadMs: 4_000, isPausable: true },
  { items: 3, itemMs: 15_000, isPausable: false },
  { items: 1, itemMs: 60_000, isPausable: true },
  { items: 3, itemMs: 15_000, loadMs: 20_000, isPausable: false },
  { cores: 8, items: 21, itemMs: 15_000, loadMs: 4_000, isPausable: true },
];

test.each(mostlyIdle)('a mostly idle donor repeats no work: %o', async (scenario) => {
  const { donor, sandbox, started, reasons, withBursts, committed } = await start(scenario);
  await withBursts(75_000);
  expect([await committed(), started.length]).toEqual([scenario.items, scenario.items]);
  expect(sandbox.opened).toHaveLength((scenario.cores ?? 2) - 1);
  expect([...reasons, ...donor.bugs]).toEqual(['']);
});

test.each(mostlyIdle.slice(0, 2))('a planted bug that evicts at once starves %o', async (given) => {
  const resources = serviceCatalogue.get('resources')!;
  const services = new Map(serviceCatalogue).set('resources', (context) =>
    resources({
      ...context,
      publish: (name, value) => {
        const state = value as ResourceState;
        context.publish(name, {
          ...state,
          workersAllowed: state.softLimit ?? state.workersAllowed,
        });
      },
    }),
  );
  const { started, sandbox, withBursts, committed } = await start({ ...given, services });
  await withBursts(75_000);
  expect(sandbox.opened.length + started.length).toBeGreaterThan(5);
  expect(await committed()).toBe(0);
});

test('under load, an item that cannot pause may finish, but no other starts', async () => {
  const { started, beside, committed } = await start({
    items: 9,
    itemMs: 6_000,
    isPausable: false,
  });
  await beside(0, 2_000);
  await beside(2, 30_000);
  expect([started.length, await committed()]).toEqual([1, 1]);
});

test('an item that can pause outlasts any load', async () => {
  const donor = await start({ items: 1, itemMs: 20_000, isPausable: true });
  await donor.beside(0, 10_000);
  await donor.beside(2, 2_000);
  expect(donor.sandbox.busy()).toEqual([]);
  await donor.beside(2, 60_000);
  expect(await donor.runs()).toMatchObject([{ phase: 'paused' }]);
  await donor.beside(0, 15_000);
  expect([donor.started, await donor.committed()]).toEqual([[0], 1]);
});

test('a throttled donor tells its page and its peers that it does not compute', async () => {
  const { donor, job, beside, runs } = await start({ items: 1, itemMs: 20_000, isPausable: true });
  const { bus } = donor.kernel;
  await beside(0, 10_000);
  await beside(2, 2_500);
  expect(await runs()).toMatchObject([{ phase: 'running', throttled: true }]);
  const [self] = unwrap(await bus.ask(membershipContract.getView, {})).body.members;
  expect(self!.offer).toMatchObject({ reason: 'yielding', sandbox: { workersRunning: 0 } });
  const { body } = unwrap(await bus.ask(schedulerContract.getMemberStatus, { job }));
  expect(body.runs).toMatchObject([{ phase: 'throttled' }]);
  await beside(0, 3_000);
  expect((await runs())[0]).not.toHaveProperty('throttled');
});

test('load that lasts ends the least work first, and all within 10 s', async () => {
  let starts = 0;
  const itemMs = () => (starts++ === 0 ? 10_000 : 100_000);
  const donor = await start({ cores: 4, items: 4, itemMs, isPausable: false });
  await donor.beside(0, 15_000);
  await donor.beside(4, 7_000);
  const running = (await donor.runs()).filter(({ phase }) => phase === 'running');
  expect(new Set(running.map(({ item }) => item))).toEqual(new Set(donor.started.slice(1, 3)));
  await donor.beside(4, 3_000);
  expect(donor.sandbox.alive()).toBe(0);
});

test('a key press does not wait for a throttled item', async () => {
  const { donor, sandbox, beside } = await start({ items: 1, itemMs: 60_000, isPausable: false });
  await beside(0, 5_000);
  await beside(2, 3_000);
  expect([sandbox.busy().length, sandbox.hasGrace()]).toEqual([1, true]);
  donor.input();
  await beside(2, 0);
  expect([sandbox.alive(), sandbox.hasGrace()]).toEqual([0, false]);
});
