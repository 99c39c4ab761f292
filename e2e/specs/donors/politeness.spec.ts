// A donor's tab yields to its user immediately.
import { pausedItemMsMin } from '../../../web/protocol/limits.ts';
import { busyCode, expect, submitRange, test } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';
import { openFakeDeviceDonor } from '../../harness/fake-device.ts';
import { waitForSandboxLog, watchSandboxes } from '../../harness/sandbox-spy.ts';
import { sized } from '../../harness/soak-size.ts';

test('input stops all workers within 100 ms', { tag: ['@alone', '@soak'] }, async ({ cluster }) => {
  const rounds = sized({ ci: 10, soak: 50 });
  test.setTimeout(30_000 + rounds * 5_000);
  const { page } = await openFakeDeviceDonor(cluster);
  await donate(page, { cores: 1, idleAfterSeconds: 0.3, whenBusy: 'yield' });
  const job = await submitRange(page, 'Polite', busyCode(10), 1_000_000);
  const tookMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    // An explicit start by the user takes effect immediately, whatever else runs on this machine.
    await expect(async () => {
      await page.evaluate(() => globalThis.lull.donate(true, {}));
      await page.waitForFunction(
        () =>
          globalThis.lull
            .metrics()
            .running.some((run) => run.phase === 'running' && run.finished > 0),
        undefined,
        { timeout: 3_000, polling: 20 },
      );
    }).toPass({ timeout: 60_000, intervals: [0] });
    await page.evaluate(() => {
      const times = { pressed: 0, gone: 0 };
      Object.assign(globalThis, { times });
      const look = () => {
        if (times.pressed > 0 && document.querySelector('iframe') === null)
          times.gone ||= performance.now();
      };
      const pressed = (event: KeyboardEvent) => {
        times.pressed ||= event.timeStamp;
        // If they happen to be gone already, no further mutation will occur.
        look();
      };
      window.addEventListener('keydown', pressed, { capture: true, once: true });
      new MutationObserver(look).observe(document.body, { childList: true });
    });
    await page.keyboard.press('a');
    const times = await page.waitForFunction(() => {
      const { pressed, gone } = (
        globalThis as unknown as { times: { pressed: number; gone: number } }
      ).times;
      return gone > 0 ? { pressed, gone } : undefined;
    });
    const { pressed, gone } = (await times.jsonValue())!;
    tookMs.push(gone - pressed);
  }
  tookMs.sort((a, b) => a - b);
  const [median, p95, most] = [
    tookMs[rounds >> 1]!,
    tookMs[Math.floor(rounds * 0.95) - 1]!,
    tookMs.at(-1)!,
  ];
  console.log(
    `${rounds} times input to no frame left: median ${median.toFixed(1)} ms, p95 ${p95.toFixed(1)} ms, most ${most.toFixed(1)} ms`,
  );
  expect(p95).toBeLessThan(100);
  await page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
});

const presses = 3;
/** Each ends only if one and the same start has seen all pauses: they stop one of its two clocks. */
const pauseCounters = {
  python: `
import time
def run(item):
    for seen in range(${presses}):
        began, offset = time.monotonic(), time.time() - time.monotonic()
        while time.monotonic() < began + (0.2 if seen else ${pausedItemMsMin / 1000 + 0.2}): pass
        print("pauses:", seen)
        while time.time() - time.monotonic() < offset + 0.2: pass
    return "finished"`,
  js: `export default () => {
    for (let seen = 0; seen < ${presses}; seen++) {
      const began = performance.now(), offset = Date.now() - began;
      while (performance.now() < began + (seen ? 200 : ${pausedItemMsMin + 200}));
      console.log('pauses:', seen);
      while (Date.now() - performance.now() < offset + 200);
    }
    return 'finished';
  }`,
};

for (const runtime of ['python', 'js'] as const)
  test(
    `a ${runtime} item outlasts repeated key presses`,
    // In CI, pausing.spec.ts pauses Python in the real sandbox.
    { tag: runtime === 'js' ? '@alone' : '@soak-only' },
    async ({ cluster }) => {
      const { page } = await openFakeDeviceDonor(cluster);
      await watchSandboxes(page);
      await donate(page);
      const job = await page.evaluateHandle(
        ([code, options]) => ({ values: globalThis.lull.map(code, [0], options).values() }),
        [pauseCounters[runtime], { runtime }] as const,
      );
      for (let seen = 0, resumedAt = 0; seen < presses;) {
        await waitForSandboxLog(page, `pauses: ${seen}`, resumedAt);
        // It yields only now, so that nothing but the key pauses the item.
        await donate(page, { idleAfterSeconds: 600, whenBusy: 'yield' });
        await page.keyboard.press('a');
        await page.waitForFunction(
          (until) =>
            globalThis.lull.metrics().running[0]?.phase !== 'running' && Date.now() > until,
          Date.now() + 400,
        );
        // A machine that stalls just then misses the deadline, and the item rightly starts over.
        const phase = await page.evaluate(() => globalThis.lull.metrics().running[0]?.phase);
        seen = phase === 'paused' ? seen + 1 : 0;
        resumedAt = Date.now();
        await donate(page);
      }
      expect(await job.evaluate(({ values }) => values)).toEqual(['finished']);
    },
  );
