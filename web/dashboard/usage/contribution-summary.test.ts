import { describe, expect, it } from 'vitest';
import type { Receipt } from '../sources/donor-source.ts';
import {
  contributionByDay,
  daysSince,
  contributionCsv,
  machineContributionOf,
  formatShareText,
  formatSince,
} from './contribution-summary.ts';

const hour = 3_600_000;
const noon = new Date(2026, 10, 21, 12).getTime();
const receipt = (changes: Partial<Receipt>): Receipt =>
  ({
    job: 'ab'.repeat(32),
    name: 'A job',
    submitter: 'ann',
    codeHash: 'cd'.repeat(32),
    firstAt: noon - hour,
    lastAt: noon,
    parts: 2,
    items: 20,
    failed: 1,
    cpuMs: 5_000,
    bytes: 100,
    verdicts: { finished: 2, stopped: 0, died: 0, unloadable: 0, 'no-data': 0 },
    ...changes,
  }) as unknown as Receipt;

describe('a machine’s contribution', () => {
  it('is totalled over jobs, with their submitters and the start date', () => {
    const receipts = [
      receipt({}),
      receipt({ submitter: 'me' as never }),
      receipt({ submitter: 'bob' as never, firstAt: noon - 50 * hour }),
    ];
    expect(machineContributionOf(receipts, 'me')).toEqual({
      jobs: 3,
      helped: 2,
      submitters: 2,
      parts: 6,
      items: 60,
      cpuMs: 15_000,
      forOthers: { parts: 4, cpuMs: 10_000 },
      bytes: 300,
      since: noon - 50 * hour,
    });
    expect(machineContributionOf([], 'me').since).toBeNull();
  });

  it('is spread over days without loss', () => {
    const days = contributionByDay(
      [
        receipt({ firstAt: noon - 24 * hour, lastAt: noon, cpuMs: 1_000 }),
        receipt({ firstAt: noon, lastAt: noon, cpuMs: 500 }),
      ],
      noon,
      7,
    );
    expect(days).toHaveLength(7);
    expect(days.at(-1)!.cpuMs).toBeCloseTo(1_000, 5);
    expect(days.at(-2)!.cpuMs).toBeCloseTo(500, 5);
    expect(days.reduce((sum, { cpuMs }) => sum + cpuMs, 0)).toBeCloseTo(1_500, 5);
  });

  it('is formatted as natural text', () => {
    expect(formatSince(noon - hour, noon)).toBe('since today');
    expect(formatSince(noon - 30 * hour, noon)).toBe('since Friday');
    expect(formatSince(new Date(2026, 2, 3).getTime(), noon)).toBe('since 3 March');
    expect(formatSince(new Date(2025, 2, 3).getTime(), noon)).toBe('since 3 March 2025');
    expect(formatShareText('quiet-otter', machineContributionOf([receipt({})], 'me'))).toBe(
      'quiet-otter donated 5.0 s of idle computer time to 1 job of other people: 2 parts computed.',
    );
  });

  it('is shared without the user’s own jobs', () => {
    const contributed = machineContributionOf(
      [receipt({}), receipt({ submitter: 'me' as never })],
      'me',
    );
    expect(formatShareText('quiet-otter', contributed)).toContain(
      'donated 5.0 s of idle computer time to 1 job of other people: 2 parts',
    );
    expect(
      formatShareText(
        'quiet-otter',
        machineContributionOf([receipt({ submitter: 'me' as never })], 'me'),
      ),
    ).toContain('donated 5.0 s of idle computer time to Lull: 2 parts');
  });

  it('is exported as CSV without names becoming formulas', () => {
    const [, row] = contributionCsv([receipt({ name: '=1+1, "x"' })], []).split('\r\n');
    expect(row).toContain(`"'=1+1, ""x""",ann,`);
  });
});

it('counts days by the calendar', () => {
  const now = new Date(2026, 2, 30, 0, 30).getTime();
  expect(
    [new Date(2026, 2, 30, 0, 10), new Date(2026, 2, 29, 23, 50), new Date(2026, 2, 1, 12)].map(
      (at) => daysSince(at.getTime(), now),
    ),
  ).toEqual([1, 2, 30]);
});
