import { expect, test, vi } from 'vitest';
import { Dispatcher } from '../../dispatcher.ts';
import { groupId, jobId, makePeerId } from '../../../lib/ids.ts';
import { migrateStorage } from '../../storage-migration.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Machine, Platform, Storage } from '../../../platform/ports.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import {
  resourcesContract,
  type MachineSignals,
  type ResourceState,
} from '../../../protocol/contracts/resources.ts';
import type { Offer } from '../../../protocol/donors/offer.ts';
import { SecurityManager } from '../../security-manager.ts';
import type { Service } from '../../../platform/service.ts';
import { fakeResourceState } from '../../testing/fake-resources.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { testCoder } from '../../testing/test-coder.ts';
import { testDigest, testSigner } from '../../testing/test-crypto.ts';
import { stoppableService } from '../../testing/stoppable-service.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { defaultLimits } from '../../../protocol/contracts/default-limits.ts';
import { resourcesService } from './service.ts';

interface TabOptions {
  readonly storage?: Storage;
  readonly profileRole?: 'leader' | 'second';
  readonly cores?: number;
}

function tab({ storage, profileRole = 'leader', cores = 4 }: TabOptions = {}) {
  const clock = new VirtualClock();
  const random = seededRandom('resources');
  const signer = testSigner('donor');
  let visible = true;
  let signals: MachineSignals = fakeResourceState().signals;
  let watcher: Parameters<Machine['watch']>[0] | undefined;
  const reports: string[] = [];
  const unused = () => {
    throw new Error('not part of this test');
  };
  const platform: Platform = {
    clock,
    random,
    digest: testDigest,
    coder: testCoder,
    signer,
    storage: storage ?? memoryStorage(random, { durable: true }),
    transport: {
      start: unused,
      dial: unused,
      introduces: () => false,
      dialThrough: unused,
      answer: unused,
      stop: unused,
    },
    directory: { start: unused, stop: unused },
    sandbox: { open: unused, warm: unused },
    machine: {
      cores,
      memoryMiB: 8_192,
      visible: () => visible,
      signals: () => signals,
      watch: (listener) => {
        watcher = listener;
        return () => (watcher = undefined);
      },
    },
    profileRole,
    report: (level, message) => reports.push(`${level}: ${message}`),
  };
  const self = {
    peer: makePeerId(signer.identity, random.bytes(8)),
    identity: signer.identity,
    network: 'public',
    group: () => groupId('0'.repeat(32)),
  };
  const dispatcher = new Dispatcher(platform, new SecurityManager(signer.identity), self);
  const offers: Offer[] = [];
  const register = (service: unknown) => {
    const outcome = dispatcher.registerOwn(service as Service);
    if (!outcome.ok) throw new Error(outcome.fault.message);
  };
  register({
    contract: membershipContract,
    handlers: {
      setOffer: (offer: Offer) => {
        offers.push(offer);
        return {};
      },
    },
    start: () => undefined,
  });
  const service = stoppableService(resourcesService, dispatcher.context(resourcesContract));
  register(service);
  const bus = dispatcher.bus('test');
  const states: ResourceState[] = [];
  bus.watch(resourcesContract, 'state', (state) => states.push(state));
  const ask = async (consent: boolean) => {
    const outcome = await clock.finish(
      bus.ask(resourcesContract.setConsent, { donating: consent }),
    );
    return outcome.ok ? 'ok' : outcome.fault.code;
  };
  const report = (activity: object) =>
    bus.tell(resourcesContract.reportActivity, activity, self.peer);
  return {
    clock,
    bus,
    service,
    states,
    offers,
    reports,
    traffic: dispatcher.context(resourcesContract).traffic,
    platform,
    ask,
    reportWorkers: (claimed: number, running: number) =>
      report({ workers: { claimed, running, stopping: 0 } }),
    reportStored: (storedBytes: number) => report({ storedBytes }),
    input: () => watcher!.input(),
    show: (on: boolean) => {
      visible = on;
      watcher!.visible(on);
    },
    tell: (change: Partial<MachineSignals>) => {
      signals = { ...signals, ...change };
      watcher!.signals();
    },
    watched: () => watcher !== undefined,
    seen: () => states.map(({ state }) => state).filter((state, i, all) => state !== all[i - 1]),
    last: () => states.at(-1)!,
  };
}

test('does not donate on a first visit, and reports that consent is missing', async () => {
  const { service, last, clock, offers } = tab();
  await service.start();
  await clock.advance(60_000);
  expect(last()).toMatchObject({
    donating: false,
    consent: null,
    state: 'off',
    workersAllowed: 0,
    reason: { code: 'not-asked' },
  });
  expect(offers.at(-1)).toMatchObject({
    state: 'off',
    reason: 'not-asked',
    storage: { keeps: false },
  });
});

test('starts on consent, stores it, and treats a returning donor as idle immediately', async () => {
  const storage = memoryStorage(seededRandom('kept'), { durable: true });
  const first = tab({ storage });
  await first.service.start();
  expect(await first.ask(true)).toBe('ok');
  expect(first.last()).toMatchObject({ donating: true, state: 'idle', workersAllowed: 3 });
  await first.service.stop();
  const second = tab({ storage });
  await second.service.start();
  await second.clock.advance(1);
  expect(second.seen()).toEqual(['idle']);
  expect(await second.ask(false)).toBe('ok');
  expect(second.last()).toMatchObject({
    state: 'off',
    reason: { code: 'not-donating' },
    workersAllowed: 0,
  });
});

test('publishes input synchronously, and resumes only after the full quiet time', async () => {
  const { service, clock, ask, input, seen, last, states } = tab();
  await service.start();
  await ask(true);
  await clock.advance(1_000);
  input();
  await Promise.resolve().then(() => undefined);
  expect(last()).toMatchObject({
    state: 'in use',
    workersAllowed: 0,
    resumesInMs: 15_000,
    reason: { sentence: 'Somebody is using this machine, so Lull waits.' },
  });
  await clock.advance(14_000);
  expect(last()).toMatchObject({ state: 'cooling', workersAllowed: 0 });
  input();
  await clock.advance(14_999);
  expect(last().workersAllowed).toBe(0);
  await clock.advance(2);
  expect(last()).toMatchObject({ state: 'idle', workersAllowed: 3 });
  expect(seen()).toEqual(['off', 'idle', 'in use', 'cooling', 'in use', 'cooling', 'idle']);
  // Published once a second while cooling.
  expect(states.filter(({ state }) => state === 'cooling').length).toBeGreaterThanOrEqual(26);
});

test('a moving pointer publishes once, and keeps the tab in use for as long as it moves', async () => {
  const { service, clock, ask, input, states, last } = tab();
  await service.start();
  await ask(true);
  await clock.advance(1);
  const before = states.length;
  for (let i = 0; i < 500; i++) {
    input();
    await clock.advance(10);
  }
  expect(states.slice(before).every(({ state }) => state === 'in use')).toBe(true);
  expect(states.length - before).toBeLessThanOrEqual(10);
  await clock.advance(14_500);
  expect(last().state).toBe('cooling');
  await clock.advance(600);
  expect(last().state).toBe('idle');
});

test('hiding the tab lets workers run after a moment, showing it stops them', async () => {
  const { service, clock, ask, input, show, last } = tab();
  await service.start();
  await ask(true);
  input();
  show(false);
  await clock.advance(1_001);
  expect(last()).toMatchObject({ state: 'idle', workersAllowed: 3 });
  show(true);
  await clock.advance(0);
  expect(last().state).toBe('in use');
});

test('"compute anyway" survives a reload, and ends when it is cleared or donating stops', async () => {
  const storage = memoryStorage(seededRandom('anyway'), { durable: true });
  const job = jobId('a'.repeat(64));
  const first = tab({ storage });
  await first.service.start();
  await first.ask(true);
  const insist = ({ bus, clock }: ReturnType<typeof tab>, on: boolean) =>
    clock.finish(bus.ask(resourcesContract.forceJob, { job: on ? job : null }));
  await insist(first, true);
  first.input();
  await first.clock.advance(0);
  expect(first.last()).toMatchObject({ workersAllowed: 3, anyway: { job, alone: true } });
  await first.service.stop();

  const second = tab({ storage });
  await second.service.start();
  second.input();
  await second.clock.advance(0);
  expect(second.last()).toMatchObject({ workersAllowed: 3, anyway: { job, alone: true } });
  await second.bus.ask(resourcesContract.forceJob, { job: null });
  await second.clock.advance(0);
  expect(second.last()).toMatchObject({ workersAllowed: 0, anyway: null });

  await insist(second, true);
  await second.ask(false);
  await second.ask(true);
  expect(second.last().anyway).toBeNull();
});

test('validates, merges, stores and immediately applies limits', async () => {
  const storage = memoryStorage(seededRandom('limits'), { durable: true });
  const { service, clock, bus, ask, last, input } = tab({ storage });
  await service.start();
  await ask(true);
  const update = async (change: object) => {
    const outcome = await clock.finish(bus.ask(resourcesContract.setLimits, change));
    return outcome.ok ? outcome.value.body.limits : outcome.fault.code;
  };
  expect(await update({ cores: 2 })).toEqual({ ...defaultLimits(4, 8_192), cores: 2 });
  expect(await update({ cores: undefined, whenBusy: 'ignore' })).toMatchObject({
    cores: 2,
    whenBusy: 'ignore',
  });
  expect(await update({ cores: 99, coresInUse: 99 })).toMatchObject({ cores: 4, coresInUse: 4 });
  expect(await update({ cores: 2, coresInUse: 0 })).toMatchObject({ cores: 2, coresInUse: 0 });
  for (const bad of [
    { cores: 0 },
    { cores: 1.5 },
    { shareOfTime: 0 },
    { schedule: [{ days: [], from: 0, until: 1 }] },
    { idleAfterSeconds: -1 },
    { idleAfterSeconds: 1e9 },
    { whenBusy: 'always' },
    { gpus: 1 },
  ])
    expect(await update(bad)).toBe('malformed');
  input();
  await clock.advance(0);
  expect(last()).toMatchObject({ state: 'idle', workersAllowed: 2 });
  const again = tab({ storage });
  await again.service.start();
  await again.clock.advance(0);
  expect(again.last().limits).toMatchObject({ cores: 2, whenBusy: 'ignore' });
});

test('a limit set before the database opens preserves the other limits and the consent', async () => {
  const [memory, database] = [
    memoryStorage(seededRandom('memory')),
    memoryStorage(seededRandom('database'), { durable: true }),
  ];
  const schedule = [{ days: [6], from: 0, until: 0 }];
  const limit = async ({ clock, bus }: ReturnType<typeof tab>, change: object) =>
    expect(await clock.finish(bus.ask(resourcesContract.setLimits, change))).toMatchObject({
      ok: true,
    });
  const before = tab({ storage: database });
  await before.service.start();
  await before.ask(true);
  await limit(before, { schedule, never: ['a'.repeat(64)], storageMiB: 128 });
  const meanwhile = tab({ storage: memory });
  await meanwhile.service.start();
  await limit(meanwhile, { storageMiB: 256, never: ['b'.repeat(64)] });
  expect(meanwhile.last()).toMatchObject({ consent: null, limits: { schedule: [] } });
  expect(await migrateStorage(memory, database)).toMatchObject({ ok: true });
  const after = tab({ storage: database });
  await after.service.start();
  await after.clock.advance(0);
  const never = ['a'.repeat(64), 'b'.repeat(64)];
  expect(after.last()).toMatchObject({
    consent: true,
    donating: true,
    limits: { schedule, never, storageMiB: 256 },
  });
});

test('the second tab of a profile is off, and refuses to start', async () => {
  const { service, clock, ask, last, offers } = tab({ profileRole: 'second' });
  await service.start();
  expect(await ask(true)).toBe('refused');
  await clock.advance(100);
  expect(last()).toMatchObject({ state: 'off', donating: false, reason: { code: 'other-tab' } });
  expect(offers.at(-1)!.storage.keeps).toBe(false);
});

test('offers a change of state immediately, and running work at most once a second', async () => {
  const { service, clock, ask, input, offers, reportWorkers } = tab();
  await service.start();
  await ask(true);
  await clock.advance(2_000);
  expect(offers.at(-1)).toEqual({
    state: 'idle',
    reason: '',
    machine: { cores: 4, memoryMiB: 8_192 },
    sandbox: { workersAllowed: 3, workersRunning: 0, claimed: 0, itemsPerSecond: 0 },
    storage: { keeps: true, usedMiB: 0, allowedMiB: 256 },
  });
  const told = offers.length;
  for (let i = 0; i < 20; i++) {
    reportWorkers(1 + (i % 3), i % 2 === 0 ? 1 + (i % 3) : 0);
    await clock.advance(100);
  }
  expect(offers.length - told).toBeLessThanOrEqual(3);
  reportWorkers(3, 2);
  await clock.advance(1_000);
  expect(offers.at(-1)!.sandbox).toMatchObject({ workersRunning: 2, claimed: 3 });
  input();
  await clock.advance(0);
  expect(offers.at(-1)).toMatchObject({
    state: 'in use',
    reason: 'in-use',
    sandbox: { workersAllowed: 0 },
  });
});

test('applies a choice that cannot be stored, and logs a warning', async () => {
  const { service, ask, last, reports, platform } = tab();
  await service.start();
  platform.storage.close();
  expect(await ask(true)).toBe('ok');
  expect(last().donating).toBe(true);
  expect(reports).toEqual(['warning: The setting could not be saved: The storage is closed.']);
});

test('a stalled store does not turn a choice that took effect into an error', async () => {
  const { service, ask, last, platform } = tab();
  await service.start();
  vi.spyOn(platform.storage, 'write').mockReturnValue(new Promise(() => undefined));
  expect(await ask(true)).toBe('ok');
  expect(last().donating).toBe(true);
});

test('runs no timer and ignores input after stop, which is idempotent', async () => {
  const { service, clock, ask, input, states, watched, offers } = tab();
  await service.start();
  await ask(true);
  input();
  await clock.advance(0);
  await service.stop();
  await service.stop();
  const [published, told] = [states.length, offers.length];
  await clock.advance(120_000);
  expect([states.length, offers.length, watched()]).toEqual([published, told, false]);
});

test('stops workers immediately when unplugged, and waits for the quiet time when plugged in again', async () => {
  const { service, clock, ask, tell, last } = tab();
  await service.start();
  await ask(true);
  tell({ battery: { charging: false, level: 0.8 } });
  await clock.advance(0);
  expect(last()).toMatchObject({
    state: 'constrained',
    workersAllowed: 0,
    reason: { code: 'on-battery' },
  });
  tell({ battery: { charging: true, level: 0.8 } });
  await clock.advance(14_999);
  expect(last().workersAllowed).toBe(0);
  await clock.advance(2);
  expect(last()).toMatchObject({ state: 'idle', workersAllowed: 3 });
});

test('treats the quiet time as over when the system reports a minute without input', async () => {
  const { service, clock, ask, tell, last } = tab();
  await service.start();
  tell({ person: 'active' });
  await ask(true);
  await clock.advance(100_000);
  expect(last().reason.code).toBe('in-use-elsewhere');
  tell({ person: 'away' });
  await clock.advance(0);
  expect(last().state).toBe('idle');
});

test('finishing lets running work end and then stops; input stops it immediately', async () => {
  const { service, clock, bus, ask, last, input, reportWorkers } = tab();
  await service.start();
  await ask(true);
  const finish = async () => {
    reportWorkers(1, 1);
    await clock.advance(0);
    await clock.finish(bus.ask(resourcesContract.setConsent, { donating: false, finish: true }));
  };
  await finish();
  expect(last()).toMatchObject({
    state: 'stopped',
    finishing: true,
    workersAllowed: 3,
    reason: { code: 'finishing' },
  });
  reportWorkers(0, 0);
  await clock.advance(0);
  expect(last()).toMatchObject({ state: 'off', consent: false });
  await ask(true);
  await finish();
  input();
  await clock.advance(0);
  expect(last()).toMatchObject({ state: 'stopped', workersAllowed: 0 });
});

test('finishing stops immediately if nothing is running', async () => {
  const { service, clock, bus, ask, last } = tab();
  await service.start();
  await ask(true);
  await clock.finish(bus.ask(resourcesContract.setConsent, { donating: false, finish: true }));
  expect(last()).toMatchObject({ state: 'off', consent: false, finishing: false });
});

test('advertises the typical idle period to the group', async () => {
  const storage = memoryStorage(seededRandom('stretches'), { durable: true });
  const { service, clock, ask, input, offers } = tab({ storage });
  await service.start();
  await ask(true);
  expect(offers.at(-1)!.sandbox.stretchSeconds).toBeUndefined();
  for (const seconds of [40, 60, 50]) {
    await clock.advance(seconds * 1_000);
    input();
    await clock.advance(15_000);
  }
  expect(offers.at(-1)!.sandbox.stretchSeconds).toBe(48);
  await service.stop();
  const again = tab({ storage });
  await again.service.start();
  await again.clock.advance(0);
  expect(again.offers.at(-1)!.sandbox.stretchSeconds).toBe(48);
});

test('a pause overrides everything else, survives a restart, and can be ended early', async () => {
  const storage = memoryStorage(seededRandom('pause'), { durable: true });
  const { service, clock, bus, ask, input, last } = tab({ storage });
  const pause = (ms: number) => clock.finish(bus.ask(resourcesContract.pause, { ms }));
  await service.start();
  await ask(true);
  await pause(3_600_000);
  expect(last()).toMatchObject({
    state: 'constrained',
    workersAllowed: 0,
    reason: { code: 'paused' },
    resumesInMs: 3_600_000,
  });
  input();
  await clock.advance(3_599_000);
  expect(last()).toMatchObject({ workersAllowed: 0, reason: { code: 'paused' } });
  await clock.advance(1_001);
  expect(last()).toMatchObject({ state: 'idle', workersAllowed: 3 });
  await pause(3_600_000);
  await pause(0);
  expect(last()).toMatchObject({ workersAllowed: 3 });
  await pause(3_600_000);
  await service.stop();
  const again = tab({ storage });
  await again.service.start();
  await again.clock.advance(0);
  expect(again.last()).toMatchObject({ workersAllowed: 0, reason: { code: 'paused' } });
  await again.ask(false);
  await again.ask(true);
  expect(again.last()).toMatchObject({ workersAllowed: 3 });
});

test('does not count the data of other networks against the storage limit', async () => {
  const MiB = 1024 * 1024;
  const storage = memoryStorage(seededRandom('two networks'), { durable: true });
  storage.estimate = () => Promise.resolve({ usedBytes: 2_000 * MiB, quotaBytes: 50_000 * MiB });
  const { service, clock, ask, offers, reportStored } = tab({ storage });
  await service.start();
  await ask(true);
  reportStored(3 * MiB);
  await clock.advance(1_000);
  expect(offers.at(-1)!.storage).toEqual({ keeps: true, usedMiB: 3, allowedMiB: 1_024 });
  reportStored(1_024 * MiB);
  await clock.advance(1_000);
  expect(offers.at(-1)!.storage.keeps).toBe(false);
});

test('pressure counts only once a transfer that could cause it has ended', async () => {
  const { service, traffic, ask, tell, clock, states, last } = tab();
  await service.start();
  await ask(true);
  for (let second = 0; second < 20; second++) {
    traffic.count('download', 4 * 2 ** 20);
    if (second === 0) tell({ pressure: 'critical' });
    await clock.advance(1_000);
  }
  expect(states.map(({ reason }) => reason?.code)).not.toContain('pressure');
  await clock.advance(15_000);
  expect(last().reason?.code).toBe('pressure');
});
