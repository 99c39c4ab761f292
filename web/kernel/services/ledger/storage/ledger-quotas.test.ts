import { expect, test } from 'vitest';
import { eventBytesMax, ledgerBytesPerIdentityMax } from '../../../../protocol/limits.ts';
import { someIdentity } from '../../../testing/fake-jobs.ts';
import { LedgerQuotas } from './ledger-quotas.ts';

test("a submitter who fills the ledger does not stop another's small job", () => {
  const [greedy, modest, donor] = [someIdentity(1), someIdentity(2), someIdentity(3)];
  const quotas = new LedgerQuotas();
  for (const author of [greedy, donor]) quotas.charge(greedy, author, ledgerBytesPerIdentityMax);
  expect(quotas.forEvents(greedy, donor, 500)?.message).toContain('per identity');
  for (const author of [modest, donor])
    expect(quotas.forEvents(modest, author, eventBytesMax)).toBeUndefined();
  quotas.charge(modest, donor, 2 ** 20);
  expect(quotas.forEvents(modest, donor, 500)).toBeDefined();
});

test("an identity's quota is released when its events are dropped", () => {
  const [one, other] = [someIdentity(1), someIdentity(2)];
  const quotas = new LedgerQuotas();
  quotas.charge(one, one, ledgerBytesPerIdentityMax);
  expect(quotas.forEvents(one, one, 1)).toBeDefined();
  expect(quotas.forEvents(one, other, ledgerBytesPerIdentityMax)).toBeUndefined();
  quotas.charge(one, one, -ledgerBytesPerIdentityMax);
  expect(quotas.forEvents(one, one, ledgerBytesPerIdentityMax)).toBeUndefined();
});
