import { expect, test } from 'vitest';
import { someJob } from '../../../testing/fake-jobs.ts';
import { member } from '../../../testing/fake-member.ts';
import { DonorView } from './donor-view.ts';

test('the latest allocation applies while its steward is alive', () => {
  const view = new DonorView({ isClosed: false });
  const [ann, bob] = [member(1, 1), member(2, 1)];
  view.members = [ann, bob];
  expect(view.allocated(someJob)).toBeNull();
  view.onAllocation(ann.peer, someJob, true);
  view.onAllocation(bob.peer, someJob, false);
  expect(view.allocated(someJob)).toBe(false);
  view.members = [ann];
  expect(view.allocated(someJob)).toBeNull();
});
