import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { createSnapshotStore, type DashboardSnapshot } from '../snapshot-store.ts';
import {
  reloadOnNewerSite,
  quietMsMin,
  reloadDelayMsMax,
  reloadDelayMsMin,
} from './auto-reload.ts';

const me = 'a'.repeat(64);
const group = (signaling: string, store: string | null = 'store') =>
  ({ signaling, members: [{ store }] }) as DashboardSnapshot['group'];
const resources = (change: object = {}, atMs = 0) =>
  ({
    value: { donating: true, quietMs: 0, ...change },
    atMs,
  }) as unknown as DashboardSnapshot['resources'];
const job = (submitter: string) =>
  [{ manifest: { submitter }, state: 'running' }] as unknown as DashboardSnapshot['jobs'];
const donor: Partial<DashboardSnapshot> = {
  siteVersion: 'old',
  siteOffered: 'old',
  group: group('up'),
  resources: resources(),
  jobs: [],
  self: { peer: '', identity: me, name: '' },
};

/** A donating tab, and how often it reloaded. */
function open(state: Partial<DashboardSnapshot> = {}, remembered = new Map<string, string>()) {
  const clock = new VirtualClock();
  const snapshots = createSnapshotStore();
  snapshots.setState({ ...donor, ...state });
  const tab = { clock, snapshots, held: false, reloads: 0 };
  reloadOnNewerSite(snapshots, {
    clock,
    random: { fraction: () => 0.5, bytes: (count) => new Uint8Array(count) },
    memory: {
      getItem: (key) => remembered.get(key) ?? null,
      setItem: (key, value) => void remembered.set(key, value),
    },
    isHeld: () => tab.held,
    reload: () => void tab.reloads++,
  });
  return tab;
}

describe('a tab whose server has a newer site', () => {
  it('reloads after its delay, and only once', async () => {
    const remembered = new Map<string, string>();
    const tab = open({}, remembered);
    await tab.clock.advance(2 * reloadDelayMsMax);
    expect(tab.reloads).toBe(0);
    tab.snapshots.setState({ siteOffered: 'new' });
    await tab.clock.advance(reloadDelayMsMin);
    expect(tab.reloads).toBe(0);
    await tab.clock.advance(reloadDelayMsMax);
    expect(tab.reloads).toBe(1);

    // The reload still got the old site, which must not cause a loop.
    const again = open({ siteOffered: 'new' }, remembered);
    await again.clock.advance(5 * reloadDelayMsMax);
    expect(again.reloads).toBe(0);
    again.snapshots.setState({ siteOffered: 'newest' });
    await again.clock.advance(2 * reloadDelayMsMax);
    expect(again.reloads).toBe(1);
  });

  it.each<[string, Partial<DashboardSnapshot>]>([
    ['is not donating', { resources: resources({ donating: false }) }],
    ['waits for a job of its own', { jobs: job(me) }],
    ['has no persistent storage', { storageError: 'No room.' }],
    ['is a second tab, with data in memory only', { group: group('up', null) }],
    ['cannot reach the server', { group: group('down') }],
  ])('does not reload if it %s', async (_, state) => {
    const tab = open({ siteOffered: 'new', ...state });
    await tab.clock.advance(3 * reloadDelayMsMax);
    expect(tab.reloads).toBe(0);
    tab.snapshots.setState({
      ...donor,
      siteOffered: 'new',
      jobs: job('b'.repeat(64)),
      storageError: '',
    });
    await tab.clock.advance(reloadDelayMsMax);
    expect(tab.reloads).toBe(1);
  });

  it('waits while it is in use or uploading', async () => {
    const tab = open({ siteOffered: 'new' });
    tab.held = true;
    await tab.clock.advance(2 * reloadDelayMsMax);
    tab.snapshots.setState({ resources: resources({}, tab.clock.now()) });
    tab.held = false;
    await tab.clock.advance(quietMsMin / 2);
    expect(tab.reloads).toBe(0);
    await tab.clock.advance(quietMsMin);
    expect(tab.reloads).toBe(1);
  });
});
