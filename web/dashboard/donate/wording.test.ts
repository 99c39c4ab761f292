import { describe, expect, it } from 'vitest';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import { jobId } from '../../kernel/lib/ids.ts';
import { reasonHere } from '../../kernel/protocol/reasons.ts';
import { madeUpResources, type ResourceChanges } from '../../kernel/testing/made-up-resources.ts';
import { donating } from './wording.ts';

const state = (changes: ResourceChanges) => madeUpResources({ quietMs: 252_000, ...changes });
const run = { phase: 'running' } as Running;

describe('the Donate page', () => {
  it('shows the busy cores and the idle time while donating', () => {
    const said = donating(state({}), [run, run, run], 0, '');
    expect(said.heading).toBe('This tab is donating its idle time');
    expect(said.sentence).toBe('Nobody is using this machine, so 3 of 4 cores are computing. Touch anything and they stop instantly.');
    expect(said.ring).toEqual({ share: 1, text: '3 cores', below: 'computing · idle 4 min 12 s' });
    // A script has allowed computing while in use.
    const goesOn = state({ limits: { ...state({}).limits, whenBusy: 'ignore' } });
    expect(donating(goesOn, [run], 0, '').sentence).toBe('1 of 4 cores is computing, even while this machine is in use, as you allow.');
  });

  it('explains why a ready tab has no work', () => {
    expect(donating(state({}), [], 0, '').sentence).toBe('Nobody is using this machine, and it is ready. There is no work right now.');
    expect(donating(state({}), [], 0, 'Every part is claimed.').sentence).toMatch(/Every part is claimed\.$/);
  });

  it('counts down to resuming, and fills the ring meanwhile', () => {
    const said = donating(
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
    expect(said.heading).toBe('Somebody is using this machine, so Lull waits');
    expect(said.ring).toEqual({ share: 0.6, text: 'waiting', below: 'resumes in 6 s' });
    expect(said.sentence).toBe('Somebody was here a moment ago. Work resumes 15 s after the last touch.');
  });

  it('does not repeat the heading while in use, and shows ready without work', () => {
    const there = state({
      state: 'in use',
      workersAllowed: 0,
      resumesInMs: 15_000,
      reason: { code: 'in-use', sentence: 'Somebody is using this machine, so Lull waits.' },
    });
    expect(donating(there, [], 0, '').sentence).toBe('Work resumes 15 s after the last touch.');
    expect(donating(state({}), [], 0, '').ring).toEqual({ share: 0, text: 'ready', below: 'idle 4 min 12 s' });
    expect(donating(state({}), [run], 0, '').sentence).toMatch(/1 of 4 cores is computing\. Touch anything and it stops/);
  });

  it('does not say that it waits when computing is allowed while in use', () => {
    const there: ResourceChanges = { state: 'in use', reason: held('in-use'), reasons: [held('in-use')], workersAllowed: 2 };
    const allowed = donating(state(there), [run], 0, '');
    expect([allowed.heading, allowed.sentence, allowed.ring]).toEqual([
      'Lull computes while you use this machine',
      '1 of 4 cores is computing, as you allow.',
      { share: 0.5, text: '1 core', below: 'computing' },
    ]);
    const anyway = { job: jobId('a'.repeat(64)), alone: true };
    expect(donating(state({ ...there, anyway }), [run], 0, '').sentence).toBe('1 of 4 cores is computing, for your own job only.');
    expect(donating(state({ ...there, anyway, reason: held('pressure') }), [run], 0, '').heading).toMatch(/although this machine is busy$/);
  });

  const held = (code: 'on-battery' | 'pressure' | 'yielding' | 'in-use' | 'finishing' | 'frozen') => ({ code, sentence: reasonHere(code) });

  it('shows the main reason first and lists the others', () => {
    const said = donating(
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
    expect(said.sentence).toBe('This machine is on battery, and your settings do not allow computing on battery.');
    expect(said.otherReasons).toEqual(['Somebody is using this machine, so Lull waits.']);
    expect(said.ring.below).toBe('until that changes');
  });

  it('explains why fewer cores are used than allowed', () => {
    const yielding = state({ workersAllowed: 1, reason: held('yielding'), reasons: [held('yielding')] });
    expect(donating(yielding, [run], 0, '').sentence).toMatch(/^Other programs need the processor.* Now 1 of 4 cores is computing/);
    expect(donating(yielding, [], 0, '').sentence).toMatch(/^Other programs need the processor/);
  });

  it('reports finishing and sleeping', () => {
    const finishing = donating(state({ state: 'stopped', finishing: true, reason: held('finishing') }), [run], 0, '');
    expect([finishing.heading, finishing.ring.below]).toEqual(['Lull is about to stop', '1 part to go']);
    expect(donating(state({ state: 'stopped', reason: held('frozen') }), [], 0, '').heading).toBe('Lull is asleep');
  });

  it('reports that the tab is not donating', () =>
    expect(donating(state({ state: 'off', donating: false, resumesInMs: null }), [], 0, '').heading).toBe('This tab is not donating'));
});
