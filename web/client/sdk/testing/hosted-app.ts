// Test fixture: an app, its owner and some donors, as full kernels on a virtual clock.
import { expect, onTestFinished } from 'vitest';
import type { Clock } from '../../../platform/ports.ts';
import { listSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import { TestGroup, type StartOptions } from '../../../kernel/testing/test-group.ts';
import type { HostOptions } from '../../api/app-types.ts';
import { lullOf } from './lull-of.ts';

export const upTo = (count: number) => Array.from({ length: count }, (_, i) => i + 1);

export async function hostTestApp(
  donorCount: number,
  options: HostOptions = {},
  code = 'first',
  groupPeersMax = 24,
  donorOptions = (_clock: Clock): StartOptions => ({}),
) {
  const group = new TestGroup({ seed: 'apps', script: () => 'hang', directory: { groupPeersMax } });
  const { clock } = group;
  const known = new Set<string>();
  const start = async (name: string, more: StartOptions = {}) => {
    const sandbox = listSandbox(clock);
    const tab = await group.start(name, { sandbox, ...more });
    onTestFinished(() => expect(tab.bugs).toEqual([]));
    if (name.startsWith('donor') && !known.has(name)) await group.donate(tab);
    known.add(name);
    return {
      ...tab,
      sandbox,
      peer: tab.kernel.self.peer,
      bus: tab.kernel.bus,
      lull: lullOf(group, tab),
    };
  };
  const owner = await start('owner');
  const donors: (typeof owner)[] = [];
  for (const n of upTo(donorCount)) donors.push(await start(`donor ${n}`, donorOptions(clock)));
  await group.joined([owner, ...donors], donorCount);
  const done = <T>(work: Promise<T>) => clock.finish(work);
  const app = await done(owner.lull.host(code, { access: 'anybody', ...options }));
  const primary = () => donors.find(({ peer }) => peer === app.info!.members[0])!;

  /**
   * Calls the app continuously during `act`, and checks that no call is lost, duplicated or
   * reordered. Returns the longest wait.
   */
  const underLoad = async (act: () => Promise<unknown>) => {
    const load = { on: true, count: (await done(app.call(1))) as number, longestMs: 0 };
    const calling = (async () => {
      while (load.on) {
        const at = clock.now();
        expect(await app.call(++load.count)).toBe(load.count);
        load.longestMs = Math.max(load.longestMs, clock.now() - at);
        await new Promise<void>((resolve) => void clock.after(30, resolve));
      }
    })();
    await clock.advance(600);
    await act();
    await clock.advance(100);
    load.on = false;
    await done(calling);
    expect(await done(app.call('all'))).toEqual(upTo(load.count));
    return load.longestMs;
  };
  return { group, clock, start, owner, donors, done, app, primary, underLoad };
}
