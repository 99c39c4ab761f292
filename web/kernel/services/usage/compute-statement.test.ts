import { expect, test } from 'vitest';
import { eventId, identityId, jobId, objectId } from '../../../lib/ids.ts';
import { parseMeteredUsage } from '../../../protocol/usage/sandbox-metering.ts';
import type { Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import type { ComputedPart } from '../../../protocol/contracts/ledger.ts';
import { usageLinesOf, type PartMeasurement } from './compute-statement.ts';

const [donor, submitter] = [identityId('a'.repeat(64)), identityId('b'.repeat(64))];
const february = 31 * 86_400_000;
const manifest = { submitter, createdAt: 0, expires: february + 1, itemMs: 100 };
const part: ComputedPart = {
  event: eventId('e'.repeat(64)),
  by: donor,
  at: february - 1,
  range: [0, 10],
  round: 0,
  partial: false,
  result: objectId('f'.repeat(64)),
  tookMs: 500,
};
const reading: PartMeasurement = {
  by: donor,
  used: { calls: 10, outputBytes: 1_000, memoryPeakBytes: 64 },
};
const lineOf = (part: ComputedPart, items: number, read: PartMeasurement) =>
  usageLinesOf(manifest, [{ part, ranges: [[0, items]] }], new Map([[part.result, read]]))[0]!;

test('credits a partly counted part proportionally, except for its peaks', () => {
  expect(lineOf(part, 4, reading)).toEqual({
    month: '1970-01',
    giver: donor,
    taker: submitter,
    used: { calls: 4, cpuMs: 200, outputBytes: 400, memoryPeakBytes: 64, users: 1, unmetered: 0 },
  });
});

test('a donor cannot claim more time, or a later month, than the submitter signed for', () => {
  expect(lineOf({ ...part, at: 1e300, tookMs: 1e300 }, 10, reading)).toMatchObject({
    month: '1970-02',
    used: { cpuMs: 1_000 },
  });
});

const [ann, bob] = [identityId('c'.repeat(64)), identityId('d'.repeat(64))];
const receipt = (by: typeof ann, step: number, changes: Partial<Checkpoint> = {}): Checkpoint => ({
  job: jobId('1'.repeat(64)),
  item: 0,
  round: 0,
  step,
  object: part.result,
  by,
  signature: new Uint8Array(64),
  ...changes,
});

test.each([
  [
    'each donor is credited for its own time',
    [receipt(ann, 10), receipt(bob, 30), receipt(ann, 35)],
    [15, 20],
  ],
  ['a receipt counts once', [receipt(ann, 10), receipt(ann, 10)], [10]],
  ['a receipt of another round is void', [receipt(ann, 10, { round: 7 })], []],
  ['a receipt of an item that was decided elsewhere is void', [receipt(ann, 10, { item: 4 })], []],
  [
    "all receipts together stay within the item's time limit",
    [receipt(ann, 1e9), receipt(bob, 2e9)],
    [25, 25],
  ],
])('for a migrated item, %s', (_, receipts, cpuMs) => {
  const credit = { part, ranges: [[0, 4]] as [number, number][] };
  // As if a second voter had resumed from the same checkpoints.
  const lines = usageLinesOf(
    manifest,
    [credit, credit],
    new Map([[part.result, { ...reading, receipts }]]),
  );
  expect(lines.filter((line) => line.giver !== donor).map(({ used }) => used.cpuMs)).toEqual(cpuMs);
});

test('does not credit a donor again for the state that an interval check resumes from', () => {
  const first = {
    ...part,
    event: eventId('d'.repeat(64)),
    by: ann,
    result: objectId('2'.repeat(64)),
  };
  const credits = [first, part].map((one) => ({
    part: one,
    ranges: [[0, 1]] as [number, number][],
  }));
  const lines = usageLinesOf(
    manifest,
    credits,
    new Map([[part.result, { ...reading, receipts: [receipt(ann, 40, { since: 0 })] }]]),
  );
  expect(lines.find((line) => line.giver === ann)!.used.cpuMs).toBe(50);
});

test.each([
  ['belongs to another donor', { ...reading, by: submitter }],
  ['covers fewer items', { by: donor, used: { calls: 1, outputBytes: 1_000 } }],
  ['is missing', { by: donor, used: undefined }],
])('only the time counts if the measurement %s', (_, read) => {
  expect(lineOf(part, 10, read).used).toEqual({ calls: 10, cpuMs: 500, users: 1, unmetered: 10 });
});

test('accepts only plain, bounded amounts in a measurement from untrusted code', () => {
  const file = { path: 'x'.repeat(1e5), opened: 1, readBytes: 1, writtenBytes: 1, more: 1 };
  const { used, files } = parseMeteredUsage({
    used: {
      readBytes: -1,
      systemCalls: Infinity,
      filesOpened: '1',
      cpuMs: 0,
      inputBytes: 5,
      processes: 2,
    },
    files: [null, { ...file, opened: Number.NaN }, ...Array.from({ length: 1_000 }, () => file)],
  });
  expect(used).toEqual({ processes: 2 });
  expect(files).toEqual(
    Array.from({ length: 31 }, () => ({
      path: 'x'.repeat(200),
      opened: 1,
      readBytes: 1,
      writtenBytes: 1,
    })),
  );
});
