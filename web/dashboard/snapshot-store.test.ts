import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  drawEveryMs,
  joinedMembers,
  throttleUpdates,
  phaseOf,
  type DashboardSnapshot,
} from './snapshot-store.ts';

it('reports no members while the tab is still joining', () => {
  const view = (signaling: string, signalingReason: string, tabs = 1) =>
    ({ signaling, signalingReason, members: Array.from({ length: tabs }, () => ({})) }) as never;
  const met = (group: never) => joinedMembers({ phase: phaseOf(group), group })?.length;
  expect(phaseOf(view('joining', ''))).toEqual({ kind: 'starting' });
  expect(
    [view('joining', ''), view('joining', '', 3), view('up', ''), view('down', 'Away.')].map(met),
  ).toEqual([undefined, 3, 1, 1]);
});

describe('throttled updates', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  const begin = (everyMs?: () => number) => {
    const handed: Partial<DashboardSnapshot>[] = [];
    return { handed, ...throttleUpdates((part) => void handed.push(part), everyMs) };
  };

  it('apply immediately after a quiet period, then in batches with the latest of each', () => {
    const { handed, soon } = begin();
    soon({ siteVersion: 'a' });
    expect(handed).toEqual([{ siteVersion: 'a' }]);
    soon({ siteVersion: 'b' });
    soon({ siteOffered: 'x' });
    soon({ siteVersion: 'c' });
    vi.advanceTimersByTime(drawEveryMs - 1);
    expect(handed).toHaveLength(1);
    vi.advanceTimersByTime(1);
    expect(handed.slice(1)).toEqual([{ siteVersion: 'c', siteOffered: 'x' }]);
    vi.advanceTimersByTime(10 * drawEveryMs);
    expect(handed).toHaveLength(2);
    soon({ siteVersion: 'd' });
    expect(handed).toHaveLength(3);
  });

  it('follow an interval that changes', () => {
    let everyMs = drawEveryMs;
    const { handed, soon } = begin(() => everyMs);
    soon({ siteVersion: 'a' });
    everyMs = 2 * drawEveryMs;
    soon({ siteVersion: 'b' });
    vi.advanceTimersByTime(everyMs - 1);
    expect(handed).toHaveLength(1);
    vi.advanceTimersByTime(1);
    expect(handed).toHaveLength(2);
  });

  it('apply user actions immediately, along with pending updates', () => {
    const { handed, soon, immediately } = begin();
    soon({ siteVersion: 'a' });
    soon({ siteVersion: 'b' });
    immediately({ siteOffered: 'x' });
    expect(handed.slice(1)).toEqual([{ siteVersion: 'b', siteOffered: 'x' }]);
    vi.advanceTimersByTime(10 * drawEveryMs);
    expect(handed).toHaveLength(2);
  });

  it('are dropped after the kernel stops', () => {
    const { handed, soon, stop } = begin();
    soon({ siteVersion: 'a' });
    soon({ siteVersion: 'b' });
    stop();
    vi.advanceTimersByTime(10 * drawEveryMs);
    expect(handed).toHaveLength(1);
  });
});
