// Jobs and apps share a donor's cores and share of time. Full kernels on a virtual clock, observed
// from their sandboxes.
import { expect, test } from 'vitest';
import type { Sandbox } from '../../../platform/ports.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { listSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const callMs = 100;

async function donorWith(limits: { cores: number; shareOfTime: number }, itemMs: number) {
  const network = await TestNetwork.open('donor limits', { groups: 0 });
  const { clock } = network;
  const [apps, jobs] = [
    listSandbox(clock),
    scriptedSandbox(clock, (index) => tripleIn(itemMs)(index, '')),
  ];
  const use = { now: 0, peak: 0, coreMs: 0 };
  const sandbox: Sandbox = {
    warm: () => undefined,
    async open(job, host) {
      let since: number | undefined;
      const end = () => {
        if (since === undefined) return;
        use.now--;
        use.coreMs += clock.now() - since;
        since = undefined;
      };
      const opened = await (job.app ? apps : jobs).open(job, {
        event(event) {
          if (event.type === 'finished') end();
          host.event(event);
        },
      });
      if (!opened.ok) return opened;
      const instance = opened.value;
      const run: typeof instance.run = (span) => {
        since = clock.now();
        use.peak = Math.max(use.peak, ++use.now);
        clock.after(job.app ? callMs : 0, () => instance.run(span));
      };
      const kill = () => {
        end();
        instance.kill();
      };
      return { ok: true, value: { ...instance, run, kill } };
    },
  };
  const user = await network.join('user', false);
  await network.setLimits([await network.join('donor', true, { sandbox })], limits);
  await network.joined(network.tabs, 1);
  const app = await network.settle(user.lull.host('first'));

  /** Runs a job while the app is called. */
  const runBoth = async (items: number, pauseMs: number) => {
    const [beganAt, coreMsBefore] = [clock.now(), use.coreMs];
    const job = await network.map(items, { limits: { itemMs: 600_000 } });
    const waits: number[] = [];
    const calling = async () => {
      while (job.state !== 'done') {
        const at = clock.now();
        expect(await app.call(0)).toBe(waits.push(clock.now() - at));
        await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
      }
    };
    await network.settle(calling());
    expect(await network.settle(job.values())).toEqual(tripled(items));
    return { peak: use.peak, load: (use.coreMs - coreMsBefore) / (clock.now() - beganAt), waits };
  };
  return { runBoth };
}

test.each([
  { cores: 1, shareOfTime: 100 },
  { cores: 2, shareOfTime: 100 },
  { cores: 1, shareOfTime: 50 },
  { cores: 2, shareOfTime: 25 },
])(
  'a job and a busy app stay within $cores cores and $shareOfTime %, and neither starves',
  async (limits) => {
    const { peak, load, waits } = await (await donorWith(limits, 1_000)).runBoth(20, 0);
    const allowed = (limits.cores * limits.shareOfTime) / 100;
    expect(peak).toBe(limits.cores);
    expect(load).toBeLessThan(1.05 * allowed);
    expect(load).toBeGreaterThan(0.6 * allowed);
    expect(Math.max(...waits)).toBeLessThan(300_000 / limits.shareOfTime);
  },
);

test('with two cores, an app takes one from a long item and keeps it between calls', async () => {
  const { peak, waits } = await (
    await donorWith({ cores: 2, shareOfTime: 100 }, 60_000)
  ).runBoth(3, 15_000);
  expect(peak).toBe(2);
  expect(Math.max(...waits)).toBeLessThan(3_000);
});

test('on one core, an item finishes even if it is longer than the pauses between calls', async () => {
  const { peak } = await (
    await donorWith({ cores: 1, shareOfTime: 100 }, 12_000)
  ).runBoth(2, 3_000);
  expect(peak).toBe(1);
});

test('loading the code counts against the share of time', async () => {
  const network = await TestNetwork.open('loading', { groups: 0 });
  const { clock } = network;
  const [loadMs, itemMs] = [2_000, 3_000];
  const startedAt: number[] = [];
  const scripted = scriptedSandbox(clock, (index) => {
    startedAt.push(clock.now());
    return tripleIn(itemMs)(index, '');
  });
  const sandbox: Sandbox = {
    warm: () => undefined,
    async open(job, host) {
      await new Promise<void>((resolve) => void clock.after(loadMs, resolve));
      return scripted.open(job, host);
    },
  };
  await network.join('user', false);
  await network.setLimits([await network.join('donor', true, { sandbox })], {
    cores: 1,
    shareOfTime: 50,
  });
  await network.settle((await network.map(2)).values());
  expect(startedAt[1]! - startedAt[0]!).toBeGreaterThanOrEqual(2 * itemMs + loadMs);
});

async function donorAtTenPercent(script: () => Scripted, loadMs: number) {
  const network = await TestNetwork.open('ten percent', { groups: 0 });
  const sandbox = scriptedSandbox(network.clock, script, { loadMs });
  await network.join('user', false);
  const donor = await network.join('donor', true, { sandbox });
  await network.setLimits([donor], { cores: 1, shareOfTime: 10 });
  return { network, sandbox };
}

test('an item that times out counts against the share of time', async () => {
  const { network } = await donorAtTenPercent(() => 'hang', 20);
  const beganAt = network.clock.now();
  const job = await network.map(1, { limits: { itemMs: 4_000 } });
  expect(await network.settle(job.results())).toMatchObject([{ error: {} }]);
  // The first two of its three attempts are followed by a pause.
  expect(network.clock.now() - beganAt).toBeGreaterThan(2 * 40_000);
});

test('a sandbox that is slow to load outlasts the pause that its loading causes', async () => {
  const { network, sandbox } = await donorAtTenPercent(() => ({ ms: 100, value: 0 }), 3_000);
  await network.settle((await network.map(40)).values());
  expect(sandbox.opened).toHaveLength(1);
});

test.each([0, 3])(
  'a repeatedly interrupted donor spends at most a fifth of its upload allowance on handovers to %i other donors',
  async (others) => {
    const network = await TestNetwork.open('hand-overs', { groups: 0, size: 24 });
    const scripted = scriptedSandbox(network.clock, () => ({ steps: 600, stepMs: 1_000, seed: 7 }));
    const state = new Uint8Array(2 ** 20);
    const sandbox: Sandbox = {
      warm: () => undefined,
      async open(job, host) {
        const opened = await scripted.open(job, {
          event: (event) => host.event(event.type === 'checkpoint' ? { ...event, state } : event),
        });
        if (!opened.ok) return opened;
        return {
          ok: true,
          value: { ...opened.value, run: (span) => opened.value.run({ ...span, restored: [] }) },
        };
      },
    };
    await network.join('user', false);
    for (let n = 0; n < others; n++) {
      // A paused donor stores copies, but leaves the item alone.
      const { kernel } = await network.join(`store ${n}`, true);
      await network.settle(kernel.bus.ask(resourcesContract.pause, { ms: 3_600_000 }));
    }
    const donor = await network.join('donor', true, { sandbox });
    await network.setLimits([donor], { uploadMiBPerDay: 16 });
    await network.map(1, { checkpoints: true, limits: { itemMs: 3_600_000 } });
    for (let stops = 0; stops < 8; stops++) {
      await network.settle(donor.lull.donate(true));
      await network.eventually(() => scripted.alive() > 0);
      await network.clock.advance(3_000);
      await network.settle(donor.lull.donate(false));
      await network.clock.advance(3_000);
    }
    const { links } = unwrap(await donor.kernel.bus.ask(networkContract.listLinks, {})).body;
    const sent = links.reduce((sum, { bytesOut }) => sum + bytesOut, 0);
    expect(Math.floor(sent / state.length)).toBe(3);
  },
);
