import { expect, test } from 'vitest';
import {
  localReasonMessage,
  reasonCodes,
  type ReasonCode,
} from '../../protocol/donors/idle-reasons.ts';
import { fakeResourceState, type ResourceChanges } from '../../kernel/testing/fake-resources.ts';
import { remedyOf } from './remedies.ts';

const waiting = (code: ReasonCode, changes: ResourceChanges = {}) =>
  fakeResourceState({
    workersAllowed: 0,
    reason: { code, sentence: localReasonMessage(code) },
    ...changes,
  });

test('every reason has a remedy, unless the user chose it with a button on the page', () => {
  expect(reasonCodes.filter((code) => remedyOf(waiting(code), false) === null)).toEqual([
    'not-asked',
    'not-donating',
    'other-tab',
    'finishing',
    'paused',
  ]);
});

test('nothing is offered while work may run', () => {
  expect(remedyOf(waiting('yielding', { workersAllowed: 1 }), false)).toBeNull();
});

test.each([0, 700, 1_279, 10_240])(
  'a raised traffic limit exceeds the %d MiB used',
  (uploadMiB) => {
    const remedy = remedyOf(
      waiting('upload-used', { today: { uploadMiB, downloadMiB: 0 } }),
      false,
    );
    expect(remedy?.button?.change.uploadMiBPerDay).toBeGreaterThan(uploadMiB);
  },
);
