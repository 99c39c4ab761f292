import { expect, test } from 'vitest';
import { recordId } from '../../../../lib/ids.ts';
import { hexNumber, someJob as job } from '../../../testing/fake-jobs.ts';
import { patienceMs } from '../timing.ts';
import { CoreTurns, turnMsMax } from './core-turns.ts';

/** Runs parts of one item, the first after `startMs`, and returns when the turn was over. */
function turnMsOf(startMs: number, itemMs: number): number {
  const turns = new CoreTurns();
  turns.begin(job, recordId(hexNumber(0)), 1, 0);
  let now = 0;
  for (let n = 0; turns.agesMsOf(job, now).length > 0; n++) {
    const ranMs = itemMs + (n === 0 ? startMs : 0);
    turns.onEnded({ record: recordId(hexNumber(n)), job, items: 1, ranMs }, (now += ranMs));
  }
  return now;
}

test.each([
  ['five times its start', 13_000, 1_000, 65_000],
  ['until a second part shows that the start was quick', 0, 8_000, 16_000],
  ['a limited time, however slow the start', 50_000, 1_000, turnMsMax],
])('a turn lasts %s', (_name, startMs, itemMs, turnMs) => {
  expect(turnMsOf(startMs, itemMs)).toBe(turnMs);
});

test('a turn ends if its first part is cut short, or is a long run', () => {
  const turns = new CoreTurns();
  const [stopped, long] = [recordId(hexNumber(1)), recordId(hexNumber(2))];
  for (const record of [stopped, long]) turns.begin(job, record, 2, 0);
  turns.onEnded({ record: stopped, job, items: 0, ranMs: 9_000 }, 9_000);
  expect([turns.agesMsOf(job, 9_000), turns.agesMsOf(job, patienceMs)]).toEqual([[9_000], []]);
});

test('a core has one turn at most, so one that was cut short does not return', () => {
  const turns = new CoreTurns();
  for (const at of [0, 1, 2]) turns.begin(job, recordId(hexNumber(at)), 2, at);
  expect(turns.agesMsOf(job, 2)).toEqual([1, 0]);
});

test.each([
  ['is revoked while its second item runs, if the start was quick', 0, 10_000, true],
  ['holds if the start was slow', 13_000, 10_000, false],
  ['holds despite a run that began earlier, and may be starting too', 0, 5_000, false],
])('a turn %s', (_name, startMs, secondAt, isRevoked) => {
  const turns = new CoreTurns();
  const [first, second] = [recordId(hexNumber(1)), recordId(hexNumber(2))];
  turns.begin(job, first, 1, -startMs);
  turns.onEnded({ record: first, job, items: 1, ranMs: startMs + 10_000 }, 10_000);
  turns.onProgress({ record: second, job, items: 0, ranMs: 19_000 - secondAt }, 19_000);
  expect(turns.hasRevoked(job)).toBe(isRevoked);
  expect(turns.agesMsOf(job, 19_000)).toHaveLength(isRevoked ? 0 : 1);
});
