import { expect, it } from 'vitest';
import { formatDateTime } from './date-time.ts';

const now = new Date(2026, 2, 1, 12, 0).getTime();

it.each([
  [new Date(2026, 2, 1, 9, 5), 'today 09:05'],
  [new Date(2026, 1, 28, 23, 59), 'yesterday 23:59'],
  [new Date(2026, 1, 27, 8, 0), '27 Feb 08:00'],
  [new Date(2025, 11, 31, 8, 0), '31 Dec 2025'],
])('formats %s as %s', (at, expected) => expect(formatDateTime(at.getTime(), now)).toBe(expected));
