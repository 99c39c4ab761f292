import { expect, test } from 'vitest';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { reportsWaitingMax } from '../../../protocol/limits.ts';
import { mergedReports } from './report-outbox.ts';

const report = (n: number) => ({ bytes: Uint8Array.of(n), signature: new Uint8Array(64).fill(n) });
const kept = (...numbers: number[]) => encodeWire(numbers.map(report));

test('appends reports made before the store opened, without duplicates, and drops the oldest on overflow', () => {
  expect(decodeWire(mergedReports(kept(1, 2), kept(2, 3)))).toEqual([1, 2, 3].map(report));
  expect(decodeWire(mergedReports(undefined, kept(3)))).toEqual([report(3)]);
  expect(decodeWire(mergedReports('nonsense', kept()))).toEqual([]);
  const full = Array.from({ length: reportsWaitingMax }, (_, i) => i);
  expect(decodeWire(mergedReports(kept(...full), kept(200)))).toEqual(
    [...full.slice(1), 200].map(report),
  );
});
