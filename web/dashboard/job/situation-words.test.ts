import { describe, expect, it } from 'vitest';
import { reasonHere, type ReasonCode } from '../../kernel/protocol/reasons.ts';
import { madeUpResources } from '../../kernel/testing/made-up-resources.ts';
import { donorsAmong, waitingOf, type WaitingFacts } from './situation-words.ts';

const held = (...codes: ReasonCode[]) => {
  const reasons = codes.map((code) => ({ code, sentence: reasonHere(code) }));
  return madeUpResources({ workersAllowed: 0, reasons, reason: reasons[0]! });
};
const off = { ...held('not-donating'), donating: false };
const of = (change: Partial<WaitingFacts>) =>
  waitingOf({
    job: { state: 'queued', reason: '', open: false },
    mine: true,
    left: 5,
    resources: madeUpResources(),
    donors: 0,
    hasOtherGroups: false,
    behind: false,
    waitsFor: '',
    ...change,
  });

describe('what a job waits for', () => {
  it('is a machine in use or busy, and its person may have it computed all the same', () => {
    for (const code of ['in-use', 'cooling', 'pressure', 'yielding'] as const)
      expect(of({ resources: held(code) })).toEqual({
        words: `Only this tab could work on it just now. ${reasonHere(code)}`,
        wayOut: 'anyway',
      });
    const among = of({ resources: held('in-use'), donors: 2, waitsFor: '3 members: in use by their owner.' });
    expect(among).toEqual({ words: 'Nobody works on it just now. 3 members: in use by their owner.', wayOut: 'anyway' });
  });

  it('offers that before somebody touches the machine, too, and to nobody but the job’s own person', () => {
    expect(of({})?.wayOut).toBe('anyway');
    expect(of({ mine: false })).toBeNull();
    expect(of({ mine: false, resources: held('in-use') })?.wayOut).toBeNull();
    expect(of({ resources: madeUpResources({ limits: { whenBusy: 'ignore' } }) })).toBeNull();
  });

  it('has no such way out where the person chose before that nothing runs', () =>
    expect(of({ resources: held('on-battery', 'in-use') })).toEqual({
      words: `Only this tab could work on it just now. ${reasonHere('on-battery')}`,
      wayOut: null,
    }));

  it('is somebody who gives, and this tab could', () => {
    expect(of({ resources: off })).toEqual({ words: 'Nobody in the group is donating just now, so the job waits.', wayOut: 'donate' });
    expect(of({ resources: off, donors: 1, waitsFor: '1 member: on battery.' })?.wayOut).toBe('donate');
    expect(of({ resources: { ...held('other-tab'), donating: false } })).toMatchObject({ wayOut: null });
  });

  it.each([
    ['Waiting for more donors: 3 in one group must agree on each result, and no group has more than 2.', null],
    ['No donor is running the job. Donors report: not enough memory.', 'donate'],
  ])('is the job’s own reason in a group without donors: %s', (reason, wayOut) => {
    const job = { state: 'queued', reason, open: false } as const;
    expect(of({ job, resources: off, hasOtherGroups: true, waitsFor: '2 members: not donating.' })).toEqual({ words: reason, wayOut });
  });

  it('is still a donor, which this tab could be, where the network has none', () => {
    const job = { state: 'queued', reason: 'Waiting for a donor to join.', open: false } as const;
    expect(of({ job, resources: off, hasOtherGroups: true })?.wayOut).toBe('donate');
  });

  it('is not said while the members have not said whether they give', () => {
    expect(of({ resources: off, donors: null })).toBeNull();
    expect(of({ resources: null })).toBeNull();
    const silent = { offer: null };
    const giving = { offer: { state: 'idle' } } as never;
    expect([undefined, [silent], [silent, silent], [silent, silent, giving]].map(donorsAmong)).toEqual([null, 0, null, 1]);
  });

  it('is nothing where it is paused or all is done', () => {
    expect(of({ job: { state: 'paused', reason: '', open: false }, resources: off })).toBeNull();
    expect(of({ left: 0, job: { state: 'running', reason: 'Waits for more input.', open: true } })).toBeNull();
  });
});
