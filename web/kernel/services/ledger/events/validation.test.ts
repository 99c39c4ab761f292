import { expect, test } from 'vitest';
import { makePeerId, type IdentityId, type JobId } from '../../../../lib/ids.ts';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import { hexNumber, manifestOf } from '../../../testing/fake-jobs.ts';
import { testSigner } from '../../../testing/test-crypto.ts';
import { validateEvent } from './validation.ts';

test.each<EventBody>([
  { kind: 'setting', version: 1, priority: 1 },
  { kind: 'accepted', spans: [] },
  { kind: 'recomputed', range: [0, 1], round: 0, failed: [], resultHash: hexNumber(1) },
])('only the submitter may write an event of kind $kind', (body) => {
  const job = hexNumber(1) as JobId;
  const manifest = manifestOf(1, { v: 4, redundancy: 2 });
  const refusalOf = (identity: IdentityId) => {
    const actor = makePeerId(identity, new Uint8Array(8));
    return validateEvent({ v: 1, job, actor, n: 1, identity, at: 0, body }, job, manifest);
  };
  expect(refusalOf(manifest.submitter)).toBeUndefined();
  expect(refusalOf(testSigner('a donor').identity)).toBe("Only the job's submitter may do this.");
});
