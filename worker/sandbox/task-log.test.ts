import { expect, test } from 'vitest';
import {
  logCharsMax,
  logEveryMs,
  logLinesMax,
  progressEveryMs,
} from '../../web/protocol/sandbox/frame-messages.ts';
import { logBytesPerPartMax } from '../../web/protocol/limits.ts';
import { quietConsole, TaskLog } from './task-log.ts';

function setUp() {
  const sent: string[][] = [];
  const time = { now: 0 };
  const item = { index: 0 };
  const log = new TaskLog(
    () => time.now,
    () => item.index,
    (lines) => sent.push(lines.map(({ index, text }) => `${index}: ${text}`)),
  );
  const rest = () => log.take().map(({ index, text }) => `${index}: ${text}`);
  return { sent, rest, time, item, log };
}

test('lines are sent a few times a second, or with the results, and none is lost', () => {
  const { sent, rest, time, item, log } = setUp();
  for (; time.now < 1_000; time.now++) {
    item.index = time.now;
    if (time.now % 2 === 0) log.line(['even']);
  }
  expect(sent.length).toBeLessThanOrEqual(1_000 / logEveryMs);
  const all = [...sent.flat(), ...rest()];
  expect(all).toEqual(Array.from({ length: 500 }, (_, i) => `${2 * i}: even`));
  log.line(['soon after']);
  expect(rest()).toEqual(['999: soon after']);
  expect(rest()).toEqual([]);
});

test('each span has its own log quota, and dropped lines are counted', () => {
  const { sent, rest, time, log } = setUp();
  const write = () => {
    for (let i = 0; i < 200; i++) {
      time.now += 1_000;
      log.line(['x'.repeat(10_000)]);
    }
    const written = [...sent.splice(0).flat(), ...rest()];
    expect(written.every((line) => line.length <= logCharsMax + 3)).toBe(true);
    expect(written.join('').replaceAll(/[^x]/g, '').length).toBe(logBytesPerPartMax);
    expect(written.at(-1)).toBe(
      `0: (${200 - Math.ceil(logBytesPerPartMax / logCharsMax)} more lines: too many to keep)`,
    );
  };
  write();
  log.newSpan();
  write();
  log.newSpan();
  for (let i = 0; i < logLinesMax + 7; i++) log.line([i]);
  expect([...sent.flat(), ...rest()].at(-1)).toBe('0: (7 more lines: too many to keep)');
});

test.each([5, 1_500])(
  'verbose items keep their last lines, and leave room for later items (%i characters a line)',
  (chars) => {
    const { sent, rest, item, log } = setUp();
    for (; item.index < 8; item.index++) {
      log.beginItem(8 - item.index);
      for (let i = 0; i < 3_000; i++) log.line(['x'.repeat(chars)]);
      log.line(['no convergence']);
      log.endItem();
    }
    const lines = [...sent.flat(), ...rest()];
    expect(lines.filter((line) => line.endsWith('no convergence'))).toEqual(
      Array.from({ length: 8 }, (_, i) => `${i}: no convergence`),
    );
    expect(lines.filter((line) => line.includes('more lines'))).toHaveLength(8);
    expect(lines.length).toBeLessThanOrEqual(logLinesMax);
  },
);

test('any value can be logged', () => {
  const { sent, log } = setUp();
  const cyclic: Record<string, unknown> = {};
  cyclic['self'] = cyclic;
  log.line(['a', 1, { b: [2] }, new RangeError('no'), undefined, cyclic, Symbol('s'), 10n]);
  expect(sent.flat()).toEqual([
    '0: a 1 {"b":[2]} RangeError: no undefined (something that cannot be shown) Symbol(s) 10',
  ]);
});

test('the console writes to the log, and its formatting methods do nothing', () => {
  const { sent, rest, log } = setUp();
  const console = quietConsole(log);
  console['warn']!('careful', 1);
  console['group']!('x');
  console['assert']!(true, 'fine');
  console['assert']!(false, 'broken');
  expect([...sent.flat(), ...rest()]).toEqual(['0: careful 1', '0: Assertion failed: broken']);
});

test('progress is reported at most ten times a second', () => {
  const { time, log } = setUp();
  let told = 0;
  for (time.now = 0; time.now < 1_000; time.now++) if (log.mayReport()) told++;
  expect(told).toBe(1_000 / progressEveryMs);
});

test('notices leave room for the lines of the program', () => {
  const { rest, log } = setUp();
  for (let i = 0; i < 2 * logLinesMax; i++) log.notice('notice');
  log.line(['warning']);
  expect(rest().slice(-2)).toEqual(['0: notice', '0: warning']);
});
