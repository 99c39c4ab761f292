import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import type { MachineSignals } from '../../../protocol/contracts/resources.ts';
import { clearMsMin, pressureDelayMs } from './blocking-constraints.ts';
import { noForeignLoad } from './foreign-load-monitor.ts';
import { defaultLimits } from '../../../protocol/contracts/default-limits.ts';
import {
  decideWorkers,
  initialPolicyMemory,
  noMachineSignals,
  type ResourceFacts,
  type PolicyMemory,
} from './worker-policy.ts';

const limits = defaultLimits(4, 8_192);
const loadLeaving = (workers: number) => ({ ...noForeignLoad, soft: workers, hard: workers });
const facts = (change: Partial<ResourceFacts> = {}): ResourceFacts => ({
  nowMs: 1_000_000,
  localMs: 0,
  consent: true,
  secondTab: false,
  finishing: false,
  pausedMs: 0,
  forcedJob: null,
  visible: true,
  quietMs: 60_000,
  touch: 'input',
  limits,
  coresOfMachine: 4,
  signals: noMachineSignals,
  today: { uploadMiB: 0, downloadMiB: 0 },
  storageFull: false,
  isWorking: false,
  load: noForeignLoad,
  ...change,
});
const of = (change: Partial<ResourceFacts> = {}) =>
  decideWorkers(initialPolicyMemory, facts(change));
const short = (change: Partial<ResourceFacts> = {}) => {
  const { state, againInMs } = of(change);
  return [state.state, state.reason.code, state.workersAllowed, state.resumesInMs, againInMs];
};
const signals = (change: Partial<MachineSignals>): Partial<ResourceFacts> => ({
  signals: { ...noMachineSignals, ...change },
});

describe('a forced job', () => {
  const job = jobId('d'.repeat(64));
  const forced = (change: Partial<ResourceFacts>) => {
    const { state } = of({ forcedJob: job, ...change });
    return [state.state, state.workersAllowed, state.anyway?.alone];
  };

  test('runs alone while the machine is in use or busy', () => {
    expect(forced({ quietMs: 0 })).toEqual(['in use', 3, true]);
    expect(forced({ quietMs: 5_000 })).toEqual(['in use', 3, true]);
    expect(forced({ load: loadLeaving(1) })).toEqual(['in use', 3, true]);
    const pressed = {
      holds: { by: { pressure: { clearedAtMs: null, clearMs: 1_000 } }, pressedAtMs: 0 },
    };
    const { state } = decideWorkers(
      { ...initialPolicyMemory, ...pressed },
      facts({ forcedJob: job, ...signals({ pressure: 'critical' }) }),
    );
    expect([state.reason.code, state.workersAllowed, state.anyway?.alone]).toEqual([
      'pressure',
      3,
      true,
    ]);
  });

  test('shares the machine with other jobs while the user is away', () =>
    expect(forced({})).toEqual(['idle', 3, false]));

  test('still respects the chosen limits and a low battery', () => {
    for (const change of [
      signals({ battery: { charging: false, level: 0.9 } }),
      { limits: { ...limits, schedule: [{ days: [1], from: 0, until: 1 }] } },
      { pausedMs: 1_000 },
    ])
      expect(of({ forcedJob: job, quietMs: 0, ...change }).state.workersAllowed).toBe(0);
  });

  test.each([null, false])(
    'runs alone, even on battery, if the consent to donate is %s',
    (consent) => {
      const unplugged = (level: number) => signals({ battery: { charging: false, level } });
      expect(forced({ consent })).toEqual(['off', 3, true]);
      expect(forced({ consent, quietMs: 0, ...unplugged(0.9) })).toEqual(['off', 3, true]);
      expect(of({ forcedJob: job, consent }).state.donating).toBe(false);
      for (const change of [
        unplugged(0.1),
        signals({ frozen: true }),
        { storageFull: true },
        { secondTab: true },
      ])
        expect(of({ forcedJob: job, consent, ...change }).state.workersAllowed).toBe(0);
    },
  );
});

describe('consent and user presence', () => {
  test('runs nothing without consent, and gives the reason', () => {
    expect(short({ consent: null })).toEqual(['off', 'not-asked', 0, null, null]);
    expect(short({ consent: false })).toEqual(['off', 'not-donating', 0, null, null]);
  });

  test('the second tab of a profile does not donate, even with consent', () => {
    expect(short({ secondTab: true })).toEqual(['off', 'other-tab', 0, null, null]);
    expect(of({ secondTab: true }).state.donating).toBe(false);
  });

  test('one input puts a visible tab in use, then it cools, then it is idle', () => {
    expect(short({ quietMs: 0 })).toEqual(['in use', 'in-use', 0, 15_000, 1_000]);
    expect(short({ quietMs: 999 })).toEqual(['in use', 'in-use', 0, 14_001, 1]);
    expect(short({ quietMs: 1_000 })).toEqual(['cooling', 'cooling', 0, 14_000, 1_000]);
    expect(short({ quietMs: 14_250 })).toEqual(['cooling', 'cooling', 0, 750, 750]);
    expect(short({ quietMs: 15_000 })).toEqual(['idle', '', 3, 0, null]);
  });

  test('rechecks on whole seconds of the countdown while cooling', () => {
    expect(of({ quietMs: 2_400 })).toMatchObject({
      state: { resumesInMs: 12_600 },
      againInMs: 600,
    });
    expect(of({ quietMs: 14_999 })).toMatchObject({ state: { resumesInMs: 1 }, againInMs: 1 });
  });

  test('an untouched tab is idle, and reports how long it has been open', () => {
    const { state } = of({ touch: null, quietMs: 20 });
    expect([state.state, state.quietMs]).toEqual(['idle', 20]);
  });

  test('reports a tab that was just shown; a hidden one is idle after a moment, but input in another tab stops it', () => {
    expect(short({ touch: 'view', quietMs: 10 })).toEqual(['in use', 'shown', 0, 14_990, 990]);
    expect(short({ visible: false, touch: 'view', quietMs: 1_000 })).toEqual([
      'idle',
      '',
      3,
      0,
      null,
    ]);
    expect(short({ visible: false, quietMs: 10 })).toEqual(['in use', 'in-use', 0, 990, 990]);
  });

  test('a quiet time of zero means idle immediately, hidden or not', () => {
    expect(short({ limits: { ...limits, idleAfterSeconds: 0 }, quietMs: 0 })).toEqual([
      'idle',
      '',
      3,
      0,
      null,
    ]);
  });

  test('a tab set to ignore input never leaves idle', () => {
    expect(
      short({
        limits: { ...limits, whenBusy: 'ignore' },
        quietMs: 0,
        ...signals({ person: 'active', pressure: 'critical' }),
      }),
    ).toEqual(['idle', '', 3, 0, null]);
  });

  test('input in another program counts if the browser reports it', () => {
    expect(short(signals({ person: 'active' }))).toEqual([
      'in use',
      'in-use-elsewhere',
      0,
      null,
      null,
    ]);
    expect(short({ ...signals({ person: 'active' }), quietMs: 0 })[1]).toBe('in-use');
    expect(short(signals({ person: 'away' }))[0]).toBe('idle');
  });

  test('allows exactly the chosen number of cores while in use', () => {
    const both = { ...limits, coresInUse: 1 };
    expect(short({ limits: both, quietMs: 0 }).slice(0, 3)).toEqual(['in use', 'in-use', 1]);
    expect(short({ limits: both, quietMs: 5_000 }).slice(0, 3)).toEqual(['cooling', 'cooling', 1]);
    expect(short({ limits: both, quietMs: 0, load: loadLeaving(0) })[2]).toBe(0);
  });

  test('uses at least one core, and no more than the machine has', () => {
    expect(short({ limits: { ...limits, cores: 64 } })[2]).toBe(4);
    expect(defaultLimits(1, null).cores).toBe(1);
    expect(
      of({ coresOfMachine: 1, limits: defaultLimits(1, null) }).state.reason.sentence,
    ).toContain('1 of 1 core.');
  });

  test.each([
    [96, defaultLimits(96, null), 56],
    [32, { ...defaultLimits(32, null), memoryMiB: 1_024 }, 8],
  ])('on %i cores it offers and states what can really run', (coresOfMachine, limits, cores) => {
    const { state } = of({ coresOfMachine, limits });
    expect(state.workersAllowed).toBe(cores);
    expect(state.reason.sentence).toContain(`${cores} of ${coresOfMachine} cores.`);
  });

  test('two starts are a quiet time apart, however often the tab is hidden and shown', () => {
    const earlier = { ...initialPolicyMemory, startedAtMs: 900_000 };
    const first = decideWorkers(earlier, facts({ visible: false, touch: 'view', quietMs: 1_000 }));
    expect(first.state.state).toBe('idle');
    const shown = decideWorkers(
      first.memory,
      facts({ nowMs: 1_002_000, touch: 'view', quietMs: 0 }),
    );
    expect(shown.state.reason.code).toBe('shown');
    const hidden = decideWorkers(
      shown.memory,
      facts({ nowMs: 1_004_000, visible: false, touch: 'view', quietMs: 1_500 }),
    );
    expect(hidden.state).toMatchObject({ state: 'cooling', resumesInMs: 11_000 });
  });

  test('finishing keeps the workers and is the first reason; a frozen tab runs none', () => {
    const { state } = of({ finishing: true });
    expect(state).toMatchObject({
      state: 'stopped',
      finishing: true,
      workersAllowed: 3,
      reason: { code: 'finishing' },
    });
    expect(of({ finishing: true, quietMs: 0 }).state).toMatchObject({
      workersAllowed: 0,
      reasons: [{ code: 'finishing' }, { code: 'in-use' }],
    });
    expect(short(signals({ frozen: true }))).toEqual(['stopped', 'frozen', 0, null, null]);
  });
});

describe('constraints', () => {
  const battery = (charging: boolean, level: number) => signals({ battery: { charging, level } });

  test.each([
    ['on-battery', battery(false, 0.9)],
    ['battery-low', { ...battery(false, 0.1), limits: { ...limits, onBattery: true } }],
    ['metered', signals({ metered: true })],
    ['upload-used', { today: { uploadMiB: limits.uploadMiBPerDay, downloadMiB: 0 } }],
    ['download-used', { today: { uploadMiB: 0, downloadMiB: limits.downloadMiBPerDay } }],
    ['memory-limit', { limits: { ...limits, memoryMiB: 100 } }],
    ['memory-low', signals({ heapShare: 0.95 })],
    ['storage-full', { storageFull: true }],
    // 1 January 1970 was a Thursday; only Friday is open.
    ['schedule', { limits: { ...limits, schedule: [{ days: [5], from: 60, until: 120 }] } }],
  ] as const)('%s', (code, change) => {
    const { state } = of(change as Partial<ResourceFacts>);
    expect(state).toMatchObject({ state: 'constrained', workersAllowed: 0, reason: { code } });
    expect(state.reason.sentence).not.toBe('');
  });

  test('lists every active constraint, and the presence of the user', () => {
    const { state } = of({ ...battery(false, 0.1), quietMs: 0 });
    expect(state.reasons.map(({ code }) => code)).toEqual(['on-battery', 'battery-low', 'in-use']);
  });

  test('does not apply constraints that the donor has waived', () => {
    expect(short({ ...battery(false, 0.9), limits: { ...limits, onBattery: true } })[0]).toBe(
      'idle',
    );
    expect(
      short({ ...signals({ metered: true }), limits: { ...limits, onMetered: true } })[0],
    ).toBe('idle');
    expect(short(battery(true, 0.05))[0]).toBe('idle');
  });

  test('applies the upload and download limits each to its own direction', () => {
    const chosen = { ...limits, uploadMiBPerDay: 10, downloadMiBPerDay: 20 };
    const reason = (uploadMiB: number, downloadMiB: number) =>
      short({ limits: chosen, today: { uploadMiB, downloadMiB } })[1];
    expect([reason(9, 19), reason(10, 0), reason(0, 20)]).toEqual([
      '',
      'upload-used',
      'download-used',
    ]);
  });

  test.each([
    ['battery', battery(false, 0.19), battery(false, 0.22)],
    ['memory', signals({ heapShare: 0.91 }), signals({ heapShare: 0.85 })],
  ])('low %s holds until it has recovered by a margin', (_, low, marginal) => {
    const recovering = { ...marginal, limits: { ...limits, onBattery: true } };
    expect(of(recovering).state.state).toBe('idle');
    let { memory } = of({ ...recovering, ...low });
    ({ memory } = decideWorkers(memory, facts(recovering)));
    const later = decideWorkers(memory, facts({ ...recovering, nowMs: 2_000_000 }));
    expect(later.state.state).toBe('constrained');
  });

  test('a schedule runs past midnight into the next week, and rechecks when it closes', () => {
    const night = { ...limits, schedule: [{ days: [6], from: 22 * 60, until: 6 * 60 }] };
    const onSunday = (hour: number) => of({ limits: night, localMs: Date.UTC(2026, 0, 4, hour) });
    expect(onSunday(5)).toMatchObject({ state: { state: 'idle' }, againInMs: 3_600_000 });
    for (const hour of [6, 23]) expect(onSunday(hour).state.reason.code).toBe('schedule');
  });

  test('the memory limit bounds the number of workers', () => {
    expect(short({ limits: { ...limits, memoryMiB: 300 } })[2]).toBe(2);
  });

  test('a schedule reports when it opens', () => {
    const opens = { limits: { ...limits, schedule: [{ days: [4], from: 60, until: 120 }] } };
    expect(of(opens).state.resumesInMs).toBe(3_600_000);
    expect(of({ ...opens, localMs: 90 * 60_000 }).state.state).toBe('idle');
  });

  test('lifts a constraint after the quiet time, and after twice that if it returns soon', () => {
    const off = battery(false, 0.9);
    const on = battery(true, 0.9);
    let memory: PolicyMemory = initialPolicyMemory;
    const at = (nowMs: number, change: Partial<ResourceFacts>) => {
      const decided = decideWorkers(memory, facts({ nowMs, ...change }));
      memory = decided.memory;
      return decided;
    };
    expect(at(0, off).state.state).toBe('constrained');
    expect(at(10_000, on)).toMatchObject({
      state: { state: 'constrained', resumesInMs: 15_000 },
      againInMs: 15_000,
    });
    expect(at(25_000, on).state.state).toBe('idle');
    expect(at(26_000, off).state.state).toBe('constrained');
    expect(at(27_000, on).state.resumesInMs).toBe(30_000);
    expect(at(57_000, on).state.state).toBe('idle');
  });

  test('processor pressure counts after a delay, unless our own workers explain it', () => {
    const pressed = signals({ pressure: 'critical' });
    const first = decideWorkers(initialPolicyMemory, facts(pressed));
    expect(first).toMatchObject({ state: { state: 'idle' }, againInMs: pressureDelayMs });
    const later = decideWorkers(
      first.memory,
      facts({ ...pressed, nowMs: 1_000_000 + pressureDelayMs }),
    );
    expect(later.state.reason.code).toBe('pressure');
    const eased = decideWorkers(
      later.memory,
      facts({ ...signals({ pressure: 'fair' }), nowMs: 1_010_000 }),
    );
    expect(eased.state).toMatchObject({ state: 'constrained', resumesInMs: pressureDelayMs });
    const own = decideWorkers(
      first.memory,
      facts({ ...pressed, nowMs: 1_000_000 + pressureDelayMs, isWorking: true }),
    );
    expect(own.state.state).toBe('idle');
  });

  test('work resumes 3 s after each burst of pressure, however often it returns', () => {
    let memory: PolicyMemory = initialPolicyMemory;
    const at = (nowMs: number, pressure: 'critical' | 'nominal') => {
      const decided = decideWorkers(memory, facts({ nowMs, ...signals({ pressure }) }));
      memory = decided.memory;
      return decided.state.state;
    };
    for (const start of [0, 20_000, 40_000, 60_000]) {
      at(start, 'critical');
      expect(at(start + 5_000, 'critical')).toBe('constrained');
      expect(at(start + 6_000, 'nominal')).toBe('constrained');
      expect(at(start + 9_000, 'nominal')).toBe('idle');
    }
  });

  test('competing programs reduce the workers, down to none', () => {
    expect(short({ load: loadLeaving(1) }).slice(0, 3)).toEqual(['idle', 'yielding', 1]);
    expect(short({ load: loadLeaving(0) }).slice(0, 3)).toEqual(['constrained', 'yielding', 0]);
    expect(short({ load: loadLeaving(5) }).slice(0, 3)).toEqual(['idle', '', 3]);
  });
});

describe('under arbitrary signals', () => {
  const step = fc.record({
    afterMs: fc.integer({ min: 1, max: 4_000 }),
    input: fc.boolean(),
    visible: fc.boolean(),
    charging: fc.boolean(),
    pressure: fc.constantFrom('nominal', 'fair', 'serious', 'critical' as const),
    metered: fc.boolean(),
    person: fc.constantFrom('active', 'away', null),
    heapShare: fc.constantFrom(0.5, 0.85, 0.95),
    frozen: fc.constantFrom(false, false, false, true),
    isWorking: fc.boolean(),
  });

  test('two starts are a quiet time apart, and input always wins', () => {
    fc.assert(
      fc.property(
        fc.array(step, { maxLength: 60 }),
        fc.integer({ min: 1, max: 30 }),
        (steps, idleAfterSeconds) => {
          const chosen = { ...limits, idleAfterSeconds };
          let memory: PolicyMemory = initialPolicyMemory;
          let nowMs = 0;
          let touched: { atMs: number; kind: 'input' | 'view' } | null = null;
          let visible = true;
          const starts: number[] = [];
          for (const one of steps) {
            nowMs += one.afterMs;
            if (one.visible !== visible) touched = { atMs: nowMs, kind: 'view' };
            if (one.input) touched = { atMs: nowMs, kind: 'input' };
            visible = one.visible;
            const { pressure, metered, person, heapShare, frozen } = one;
            const { memory: next, state } = decideWorkers(
              memory,
              facts({
                nowMs,
                localMs: nowMs,
                visible,
                quietMs: nowMs - (touched?.atMs ?? 0),
                touch: touched?.kind ?? null,
                limits: chosen,
                isWorking: one.isWorking,
                signals: {
                  battery: { charging: one.charging, level: 0.5 },
                  pressure: pressure as 'nominal',
                  metered,
                  person,
                  heapShare,
                  frozen,
                },
              }),
            );
            if (next.started && !memory.started) starts.push(nowMs);
            memory = next;
            expect(one.input && state.workersAllowed > 0).toBe(false);
            expect(state.workersAllowed === 0 && state.reason.code === '').toBe(false);
            expect(state.reasons.length === 0 ? '' : state.reasons[0]!.code).toBe(
              state.reason.code,
            );
          }
          const apart = Math.max(clearMsMin, idleAfterSeconds * 1_000);
          // The first start is exempt: a user who opens the page or presses Start may leave
          // immediately.
          for (let i = 2; i < starts.length; i++)
            expect(starts[i]! - starts[i - 1]!).toBeGreaterThanOrEqual(apart);
          expect(starts.length).toBeLessThanOrEqual(2 + nowMs / apart);
        },
      ),
      { numRuns: 300 },
    );
  });
});

test('a tab that computes while in use does not claim that nobody is using it', () => {
  const { state } = of({ quietMs: 0, limits: { ...limits, whenBusy: 'ignore' } });
  expect(state.reason.sentence).toBe(
    'Lull may use 3 of 4 cores, even while this machine is in use.',
  );
  expect(of().state.reason.sentence).toMatch(/^Nobody is using this tab/);
});
