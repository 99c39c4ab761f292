import { expect, it } from 'vitest';
import { identityId } from '../../../kernel/lib/ids.ts';
import { toStanding } from './deprecated-standing.ts';

it('gives the histories of long items their earlier names', () => {
  const same = { members: [], constraints: [], waiting: 1, claimed: 2, homeGroup: 'tern-07' };
  const runs = [{ identity: identityId('ab'.repeat(32)), name: 'quiet-otter', ms: 5 }];
  expect(
    toStanding({ ...same, message: '', leasedItems: 3, histories: [{ item: 4, runs }] }),
  ).toStrictEqual({
    ...same,
    sentence: '',
    lentItems: 3,
    journeys: [{ item: 4, stretches: runs }],
  });
});
