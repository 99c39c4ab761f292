import { expect, onTestFinished, test, vi } from 'vitest';
import type { Visitor } from '../../../signaling/directory/directory.ts';
import { testPeer } from '../../../signaling/testing/client.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { VisitorLog } from './visitor-log.ts';

const android = 'Mozilla/5.0 (Linux; Android 10; K) Chrome/140.0.0.0 Mobile Safari/537.36';
const visitorWith = (headers: Visitor['headers']) => ({ identity: testPeer().identity, headers });

function open() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  return { lines, visitors: new VisitorLog((line) => lines.push(line.replace(/^\d\d:\d\d /, ''))) };
}

test('names who joins and leaves, but not who reloads', () => {
  const { lines, visitors } = open();
  const friend = visitorWith({ host: 'a.test', origin: 'https://a.test', 'user-agent': android });
  visitors.onVisit(friend)();
  expect(visitors.hasVisitors).toBe(false);
  vi.advanceTimersByTime(5_000);
  const leave = visitors.onVisit(friend);
  vi.advanceTimersByTime(60_000);
  expect(visitors.hasVisitors).toBe(true);
  leave();
  vi.advanceTimersByTime(20_000);
  const name = nameOf(friend.identity);
  expect(lines).toEqual([
    `${name} joined, with Chrome on Android. 1 here.`,
    `${name} left. Nobody is here.`,
  ]);
});

test('uses a chosen name once it is known, without its control characters', () => {
  const { lines, visitors } = open();
  const friend = visitorWith({ host: 'a.test', origin: 'https://a.test', 'user-agent': android });
  const names = [{ identity: friend.identity, name: 'Ada\u001B[2J\u009B\u202E\nL' }];
  const leave = visitors.onVisit(friend);
  visitors.onNames(names);
  visitors.onNames(names);
  leave();
  vi.advanceTimersByTime(20_000);
  visitors.onVisit(friend);
  expect(lines.slice(1)).toEqual([
    `${nameOf(friend.identity)} is now called “Ada [2J L”.`,
    '“Ada [2J L” left. Nobody is here.',
    '“Ada [2J L” joined, with Chrome on Android. 1 here.',
  ]);
});

test.each([
  [{ host: 'localhost:18787' }, 0],
  [{ host: 'localhost:18787', origin: 'http://localhost:18787' }, 0],
  [{ host: '127.0.0.1:18787', origin: 'https://a.test' }, 1],
  [{ host: '127.0.0.1:18787', 'x-forwarded-for': '198.51.100.7' }, 1],
  [{ host: 'localhost.a.test' }, 1],
])('counts %o as %i from other machines', (headers, count) => {
  const { lines, visitors } = open();
  visitors.onVisit(visitorWith(headers));
  expect(lines).toHaveLength(count);
});
