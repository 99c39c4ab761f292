import { describe, expect, it } from 'vitest';
import { localReasonMessage, type ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { fakeResourceState } from '../../../kernel/testing/fake-resources.ts';
import { donorsAmong, waitingReasonOf, type WaitingFacts } from './waiting-reason.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';
import type { JobActivity, JobState } from '../../../client/api/types.ts';

const held = (...codes: ReasonCode[]) => {
  const reasons = codes.map((code) => ({ code, sentence: localReasonMessage(code) }));
  return fakeResourceState({ workersAllowed: 0, reasons, reason: reasons[0]! });
};
const off = { ...held('not-donating'), donating: false };
const jobWith = (activity: JobActivity, state: JobState = 'queued') => ({
  state,
  activity,
  reason: describeActivity(activity),
  open: activity.kind === 'awaiting-input',
});
const of = (change: Partial<WaitingFacts>) =>
  waitingReasonOf({
    job: jobWith({ kind: 'running' }),
    mine: true,
    left: 5,
    resources: fakeResourceState(),
    donors: 0,
    hasOtherGroups: false,
    behind: false,
    waitsFor: '',
    ...change,
  });

describe('the waiting reason', () => {
  it('offers to compute here when the machine is in use or busy', () => {
    for (const code of ['in-use', 'cooling', 'pressure', 'yielding'] as const)
      expect(of({ resources: held(code) })).toEqual({
        message: `Only your machine is available for the job. ${localReasonMessage(code)}`,
        remedy: 'anyway',
      });
    const among = of({
      resources: held('in-use'),
      donors: 2,
      waitsFor: '3 machines: in use by their owner.',
    });
    expect(among).toEqual({
      message: 'No donor is working on the job. 3 machines: in use by their owner.',
      remedy: 'anyway',
    });
  });

  it('offers to compute here in advance too, and only to the submitter', () => {
    expect(of({})?.remedy).toBe('anyway');
    expect(of({ mine: false })).toBeNull();
    expect(of({ mine: false, resources: held('in-use') })?.remedy).toBeNull();
    expect(of({ resources: fakeResourceState({ limits: { whenBusy: 'ignore' } }) })).toBeNull();
  });

  it('offers no remedy if the settings forbid computing', () =>
    expect(of({ resources: held('on-battery', 'in-use') })).toEqual({
      message: `Only your machine is available for the job. ${localReasonMessage('on-battery')}`,
      remedy: null,
    }));

  it('offers a visitor to compute their own job, and to donate for another', () => {
    expect(of({ resources: off })).toEqual({
      message: 'The job is waiting for a donor.',
      remedy: 'anyway',
    });
    expect(of({ resources: off, donors: 1, waitsFor: '1 machine: on battery.' })?.remedy).toBe(
      'anyway',
    );
    expect(of({ resources: off, mine: false })?.remedy).toBeNull();
    expect(of({ resources: { ...held('other-tab'), donating: false } })).toMatchObject({
      remedy: null,
    });
  });

  it('names the control that turns checking off if a second donor is missing', () => {
    const job = jobWith({ kind: 'waiting', cause: 'too-few-donors', quorum: 2, largestGroup: 1 });
    expect(of({ job, resources: off })).toEqual({
      message: expect.stringContaining('with “Check the results” turned off'),
      remedy: 'anyway',
    });
  });

  it('gives a visitor no advice that only the submitter can follow', () => {
    const job = jobWith({ kind: 'waiting', cause: 'too-few-donors', quorum: 2, largestGroup: 1 });
    expect(of({ job, resources: off, mine: false })?.message).toMatch(
      /2 in one group.*a friend\.$/,
    );
  });

  it('passes on the reason of the job in a group without donors', () => {
    const job = jobWith({
      kind: 'waiting',
      cause: 'unclaimed',
      constraints: ['not enough memory'],
    });
    expect(
      of({ job, resources: off, hasOtherGroups: true, waitsFor: '2 members: not donating.' }),
    ).toEqual({ message: job.reason, remedy: 'anyway' });
  });

  it('offers to compute here when the network has no donor', () => {
    const job = jobWith({ kind: 'waiting', cause: 'no-donor' });
    expect(of({ job, resources: off, hasOtherGroups: true })?.remedy).toBe('anyway');
  });

  it('is withheld until the members have reported their offers', () => {
    expect(of({ resources: off, donors: null })).toBeNull();
    expect(of({ resources: null })).toBeNull();
    const silent = { offer: null } as never;
    const giving = { offer: { state: 'idle' } } as never;
    expect(
      [undefined, [silent], [silent, silent], [silent, silent, giving]].map(donorsAmong),
    ).toEqual([null, 0, null, 1]);
  });

  it('is null for a paused job, or when all items are done', () => {
    expect(of({ job: jobWith({ kind: 'paused' }, 'paused'), resources: off })).toBeNull();
    expect(of({ left: 0, job: jobWith({ kind: 'awaiting-input' }, 'running') })).toBeNull();
  });
});
