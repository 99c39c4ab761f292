import { describe, expect, it } from 'vitest';
import type { Running } from '../../protocol/contracts/executor.ts';
import { jobId } from '../../lib/ids.ts';
import { localReasonMessage } from '../../protocol/donors/idle-reasons.ts';
import { fakeResourceState, type ResourceChanges } from '../../kernel/testing/fake-resources.ts';
import { donationStatusOf } from './donation-status.ts';

const state = (changes: ResourceChanges) => fakeResourceState({ quietMs: 252_000, ...changes });
const run = { phase: 'running' } as Running;

describe('the Donate page', () => {
  it('shows the busy cores while donating', () => {
    const status = donationStatusOf(state({}), [run, run, run], 0, '');
    expect(status.heading).toBe('This tab is donating its idle time');
    expect(status.message).toBe(
      'Nobody is using this tab, so 3 of 4 cores are computing. Touch this page and they stop instantly.',
    );
    expect(status.now).toEqual({
      text: '3 cores',
      below: 'computing',
    });
    // A script has allowed computing while in use.
    const always = state({ limits: { ...state({}).limits, whenBusy: 'ignore' } });
    expect(donationStatusOf(always, [run], 0, '').message).toBe(
      '1 of 4 cores is computing, even while this machine is in use, as you allow.',
    );
  });

  it('explains why a ready tab has no work', () => {
    expect(donationStatusOf(state({}), [], 0, '').message).toBe(
      'Nobody is using this tab, and it is ready. Its next work is about to start.',
    );
    expect(donationStatusOf(state({}), [], 0, 'Every part is claimed.').message).toMatch(
      /Every part is claimed\.$/,
    );
  });

  it('says that it pauses for the share of time, and not that there is no work', () => {
    const limited = state({ limits: { ...state({}).limits, shareOfTime: 10 } });
    expect(donationStatusOf(limited, [{ ...run, phase: 'waiting' }], 0, '').message).toMatch(
      /to stay within your share of time\.$/,
    );
  });

  it('counts no throttled core as computing, and is not ready while it holds a part', () => {
    const throttled = { ...run, throttled: true } as const;
    const nowOf = (...running: Running[]) => donationStatusOf(state({}), running, 0, '').now.text;
    expect([nowOf(run, throttled), nowOf(throttled), nowOf({ ...run, phase: 'fetching' })]).toEqual(
      ['1 core', 'waiting', 'preparing'],
    );
  });

  it('counts down to resuming', () => {
    const status = donationStatusOf(
      state({
        state: 'cooling',
        workersAllowed: 0,
        resumesInMs: 9_000,
        reason: { code: 'cooling', sentence: 'Somebody was here a moment ago.' },
      }),
      [],
      3_000,
      '',
    );
    expect(status.heading).toBe('Somebody is using this machine, so Lull waits');
    expect(status.now).toEqual({ text: 'waiting', below: 'resumes in 6 s' });
    expect(status.message).toBe('Work resumes 15 s after the last touch.');
    expect(status.otherReasons).toEqual(['Somebody was here a moment ago.']);
  });

  it('does not repeat the heading while in use, and shows ready without work', () => {
    const inUse = state({
      state: 'in use',
      workersAllowed: 0,
      resumesInMs: 15_000,
      reason: { code: 'in-use', sentence: 'Somebody is using this machine, so Lull waits.' },
    });
    expect(donationStatusOf(inUse, [], 0, '').message).toBe(
      'Work resumes 15 s after the last touch.',
    );
    expect(donationStatusOf(state({}), [], 0, '').now).toEqual({
      text: 'ready',
      below: 'idle 4 min',
    });
    expect(donationStatusOf(state({}), [run], 0, '').message).toMatch(
      /1 of 4 cores is computing\. Touch this page and it stops/,
    );
  });

  it('does not say that it waits when computing is allowed while in use', () => {
    const inUse: ResourceChanges = {
      state: 'in use',
      reason: held('in-use'),
      reasons: [held('in-use')],
      workersAllowed: 2,
    };
    const allowed = donationStatusOf(state(inUse), [run], 0, '');
    expect([allowed.heading, allowed.message, allowed.now]).toEqual([
      'Lull computes while you use this machine',
      '1 of 4 cores is computing, as you allow.',
      { text: '1 core', below: 'computing' },
    ]);
    const anyway = { job: jobId('a'.repeat(64)), alone: true };
    expect(donationStatusOf(state({ ...inUse, anyway }), [run], 0, '').message).toBe(
      '1 of 4 cores is computing, for your own job only.',
    );
    expect(
      donationStatusOf(state({ ...inUse, anyway, reason: held('pressure') }), [run], 0, '').heading,
    ).toMatch(/although this machine is busy$/);
  });

  const held = (
    code: 'on-battery' | 'pressure' | 'yielding' | 'in-use' | 'finishing' | 'frozen',
  ) => ({
    code,
    sentence: localReasonMessage(code),
  });

  it('shows the main reason first and lists the others', () => {
    const status = donationStatusOf(
      state({
        state: 'constrained',
        workersAllowed: 0,
        resumesInMs: null,
        reason: held('on-battery'),
        reasons: [held('on-battery'), held('in-use')],
      }),
      [],
      0,
      '',
    );
    expect(status.message).toBe(
      'This machine is on battery, and your settings do not allow computing on battery.',
    );
    expect(status.otherReasons).toEqual(['Somebody is using this machine, so Lull waits.']);
    expect(status.now.below).toBe('until that changes');
  });

  it('explains why fewer cores are used than allowed', () => {
    const yielding = state({
      workersAllowed: 1,
      reason: held('yielding'),
      reasons: [held('yielding')],
    });
    expect(donationStatusOf(yielding, [run], 0, '').message).toMatch(
      /^Other programs need the processor.* Now 1 of 4 cores is computing/,
    );
    expect(donationStatusOf(yielding, [], 0, '').message).toMatch(
      /^Other programs need the processor/,
    );
  });

  it('counts down only to a time at which work can resume', () => {
    const busy = state({ state: 'constrained', workersAllowed: 0, resumesInMs: 0 });
    expect(donationStatusOf(busy, [], 0, '').now.below).toBe('until that changes');
    const { message, now } = donationStatusOf(
      {
        ...busy,
        state: 'in use',
        resumesInMs: 15_000,
        signals: { ...busy.signals, person: 'active' },
      },
      [],
      0,
      '',
    );
    expect(message).toMatch(/^Work resumes 1 min.* here or in another program/);
    expect(now.below).toBe('until nobody touches it');
  });

  it('does not promise that a touch stops the cores that may go on', () =>
    expect(
      donationStatusOf(state({ limits: { ...state({}).limits, coresInUse: 1 } }), [run], 0, '')
        .message,
    ).toMatch(/Up to 1 core may go on while you are here\.$/));

  it('reports finishing and sleeping', () => {
    const finishing = donationStatusOf(
      state({ state: 'stopped', finishing: true, reason: held('finishing') }),
      [run],
      0,
      '',
    );
    expect([finishing.heading, finishing.now.below]).toEqual([
      'Lull is about to stop',
      '1 part to go',
    ]);
    expect(
      donationStatusOf(state({ state: 'stopped', reason: held('frozen') }), [], 0, '').heading,
    ).toBe('Lull is asleep');
  });

  it('reports that the tab is not donating', () =>
    expect(
      donationStatusOf(state({ state: 'off', donating: false, resumesInMs: null }), [], 0, '')
        .heading,
    ).toBe('This tab is not donating'));
});
