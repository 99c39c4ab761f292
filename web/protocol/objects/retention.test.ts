import { expect, test } from 'vitest';
import type { IdentityId } from '../../lib/ids.ts';
import type { RetentionRecord } from './retention-record.ts';
import { evictionOrder, retentionOf, type RetentionFacts } from './retention.ts';

const day = 86_400_000;
const now = 20 * day;
const release = (fields: Partial<RetentionRecord>) =>
  ({ state: 'kept', at: day, ...fields }) as RetentionRecord;
const soft = { expires: day, softExpiry: true } as const;
const lapsed = release({ evictableAt: 2 * day, received: [[0, 2]] });

test.each<[string, RetentionFacts, string]>([
  ['data in its day of grace', { expires: now - day + 1 }, 'keep'],
  ['data after it', { expires: now - day }, 'drop expired'],
  ['data after its default date', soft, `evictable overdue ${day}`],
  ['such a file that was in use', { ...soft, heldUntil: 2 * day }, `evictable overdue ${2 * day}`],
  [
    'such a job that is received',
    { ...soft, release: release({ evictableAt: day }) },
    'drop expired',
  ],
  [
    'such a job that was cancelled today',
    { ...soft, release: release({ state: 'cancelled', at: now }) },
    `evictable overdue ${day}`,
  ],
  ['an extended job', { expires: day, release: release({ extendedTo: now }) }, 'keep'],
  ['a deleted job', { release: release({ state: 'deleted', extendedTo: now }) }, 'drop deleted'],
  ['a cancelled job', { isCancelled: true }, 'evictable cancelled'],
  ['a received job', { release: release({ evictableAt: day }) }, 'evictable received'],
  ['a received call', { release: lapsed, items: [0, 1] }, 'drop received'],
  ['a partly received result', { release: lapsed, items: [1, 3] }, 'keep'],
  ['a silent pool with calls left', { release: lapsed, itemCount: 3 }, 'keep'],
  ['a silent pool without', { release: lapsed, itemCount: 2 }, 'evictable received'],
  ['a file in use', { expires: day, denial: 'owner', heldUntil: now }, 'keep'],
  [
    'a deleted file that a stranger holds',
    { release: release({ state: 'deleted' }), heldUntil: now },
    'drop deleted',
  ],
  ['a purged file in use', { denial: 'content', heldUntil: now }, 'drop denied'],
])('%s', (_, facts, expected) => {
  expect(Object.values(retentionOf(facts, now)).join(' ')).toBe(expected);
});

// A job is its owner's letter and its percentage of the store. Those in capitals must stay.
test.each([
  ['its own jobs go first', 'b60 a10 a30', 'a10 a30 b60'],
  ['an owner is cut down to a fair share', 'b10 b15 b45 A30', 'b10 b15'],
  ['what must stay counts towards that share', 'B60 b5 A35', 'b5'],
  ['a modest owner loses nothing', 'b25 C25 D25 A25', ''],
  ['owners of almost nothing do not shrink that share', 'b25 c1 d1 e1 f32 f10 A30', 'f32'],
  ['a newcomer gets room among modest owners', 'b20 c20 d1 E59', 'b20 c20'],
])('for claimant a, %s', (_, jobs, expected) => {
  const occupants = jobs.split(' ').map((name) => ({
    name,
    owner: name[0]!.toLowerCase() as IdentityId,
    share: Number(name.slice(1)) / 100,
    isEvictable: name === name.toLowerCase(),
  }));
  const order = evictionOrder(occupants, 'a' as IdentityId);
  expect(order.map(({ name }) => name).join(' ')).toBe(expected);
});
