import { expect, test } from 'vitest';
import type { IdentityId, PeerId } from '../../../web/lib/ids.ts';
import { SimEventHash } from './event-hash.ts';
import { ForgeryChecker } from './forgery-checker.ts';
import { Violations } from './violations.ts';

/** The invariants violated if an honest holder is reported, while those tabs' messages are corrupted. */
function reportHonestHolder(sliceOf: 'part' | 'object', ...garbled: string[]) {
  const violations = new Violations(new SimEventHash(), () => 0);
  const checker = new ForgeryChecker(violations, undefined, new Set(garbled as IdentityId[]));
  checker.reported('reader' as PeerId, ['holder' as IdentityId], sliceOf);
  return violations.list.map(({ invariant }) => invariant);
}

test('a holder that may have received a corrupt slice of a part may be reported for it', () => {
  expect(reportHonestHolder('part', 'sender')).toEqual([]);
  expect(reportHonestHolder('part')).toEqual(['S7']);
});

test("a holder can verify an object's slice, so only its own corrupt messages excuse a report", () => {
  expect(reportHonestHolder('object', 'holder')).toEqual([]);
  expect(reportHonestHolder('object', 'sender')).toEqual(['S7']);
});
