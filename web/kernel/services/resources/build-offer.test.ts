import { expect, test } from 'vitest';
import { fakeResourceState } from '../../testing/fake-resources.ts';
import { offerOf } from './build-offer.ts';

test.each([
  ['upload-used', false],
  ['download-used', false],
  ['metered', false],
  ['storage-full', false],
  ['on-battery', true],
] as const)("whether a donor that is idle for the reason '%s' accepts data: %s", (code, keeps) => {
  const state = fakeResourceState({ donating: true });
  const { storage } = offerOf({
    resources: { ...state, reasons: [{ ...state.reason, code }] },
    memoryMiB: null,
    durable: true,
    isStoreNode: false,
    storedBytes: 0,
    quotaBytes: 0,
    workers: { claimed: 0, running: 0, stopping: 0 },
    itemsPerSecond: 0,
    idleSeconds: undefined,
  });
  expect(storage.keeps).toBe(keeps);
});
