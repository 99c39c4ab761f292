import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { resourcesContract } from '../protocol/contracts/resources.ts';
import { DispatcherTab } from '../kernel/testing/connected-dispatchers.ts';
import { fakeResourceState, type ResourceChanges } from '../kernel/testing/fake-resources.ts';
import { VirtualClock } from '../kernel/testing/virtual-clock.ts';
import {
  connectSnapshots,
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

  it('include the count of traffic, but not the choices of the donor', async () => {
    const { dispatcher } = new DispatcherTab('donor', { clock: new VirtualClock() });
    const { store, disconnect } = connectSnapshots(dispatcher.bus('page'));
    const shownAfter = async (changes: ResourceChanges, ms = 0) => {
      dispatcher.context(resourcesContract).publish('state', fakeResourceState(changes));
      await vi.advanceTimersByTimeAsync(ms);
      return store.getState().resources!.value;
    };
    const today = { uploadMiB: 1, downloadMiB: 0 };
    await shownAfter({});
    expect((await shownAfter({ today })).today.uploadMiB).toBe(0);
    expect((await shownAfter({ today }, drawEveryMs)).today).toEqual(today);
    expect((await shownAfter({ today, donating: false })).donating).toBe(false);
    disconnect();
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
