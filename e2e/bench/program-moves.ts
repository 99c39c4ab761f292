// Measures how long a compiled program stands still when it changes donors: in `job.move`, and
// after a key press.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright';
import { compiled } from '../../worker/machine/testing/programs.ts';
import { rewrite } from '../../worker/rewriter/rewrite.ts';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import { waitForSandboxLog, watchSandboxes } from '../harness/sandbox-spy.ts';
import type { Server } from '../harness/server.ts';
import { wanderer } from './program-checkpoints.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const moves = 9;
/** The key is pressed before, during and after a donor's first periodic upload. */
const pressAfterMs = [4_000, 10_500, 14_000];

/**
 * A program whose every step rewrites the next `share` of its 16 MiB, computes, and logs the step's
 * number.
 */
const stepper = (share: number) => `const size = 16 << 20, data = heap.alloc(size); let x: u32 = 1;
  for (let step = 0, at = 0; ; step++) {
    for (let left = step == 0 ? size / 4 : ${Math.round(share * 2 ** 22)}; left > 0; left--, at = (at + 4) % size)
      store<u32>(data + at, x = x * 1664525 + 1013904223);
    write(2, step.toString() + '\\n');
    for (let n = 0; n < 150_000_000; n++) x = x * 1664525 + 1013904223;
  }`;

const timesOf = (page: Page) => page.evaluate(() => globalThis.sandboxes);
const handOverOf = (page: Page) => page.evaluate(() => globalThis.lull.metrics().handOver!);

/** Runs the program on the first of `count` tabs. The last tab submits it. */
async function withProgram(
  server: Server,
  source: string,
  count: number,
  measure: (tabs: [Page, Page], job: string) => Promise<void>,
): Promise<void> {
  const program = [...rewrite(await compiled(source))];
  const profiles = await Promise.all(Array.from({ length: count }, () => Profile.open()));
  try {
    const tabs = await Promise.all(profiles.map((profile) => profile.tab(server.url)));
    const [first, second] = tabs as [Page, Page];
    await Promise.all([...tabs.map(watchSandboxes), donate(first), waitForMembers(first, count)]);
    const job = await tabs.at(-1)!.evaluate(async (bytes) => {
      const { id } = await globalThis.lull.submit({
        name: 'bench',
        runtime: 'wasi',
        code: 'tool',
        programs: { tool: new Uint8Array(bytes) },
        inputs: { range: [0, 1] },
        limits: { itemMs: 3_600_000 },
      });
      return id;
    }, program);
    await first.waitForFunction(() => globalThis.sandboxes.loggedAt > 0);
    await donate(second);
    await measure([first, second], job);
  } finally {
    await Promise.allSettled(profiles.map((profile) => profile.close()));
  }
}

/** A resumed program replays its log once it is restored, which marks the end of the blackout. */
export const blackout = (server: Server): Promise<void> =>
  withProgram(server, wanderer(4_000_000), 2, async ([from, to], job) => {
    const submitter = to;
    const blackouts: number[] = [];
    for (let move = 0; move < moves; move++, [from, to] = [to, from]) {
      // A tab does not claim a part that it handed over less than two seconds ago.
      await sleep(2_000);
      const began = Date.now();
      if (!(await submitter.evaluate((id) => globalThis.lull.job(id)!.move(0), job)))
        throw new Error('The item was not moved.');
      await waitForSandboxLog(to, 'wandering', began);
      const [{ stopAt: stop }, { runAt: run, loggedAt: resumed }] = [
        await timesOf(from),
        await timesOf(to),
      ];
      const { bytes, ms } = await handOverOf(from);
      blackouts.push(resumed - stop);
      console.log(
        `         copied ahead for ${stop - began} ms; stood for ${resumed - stop} ms: ${Math.round(ms)} to store the last ${bytes >> 10} KiB, ${resumed - run} to restore`,
      );
    }
    report(
      'blackout of a move between two tabs, 64 MiB with a moving working set, ms',
      bootstrapMedian(blackouts),
      150,
      '',
      'at most',
    );
  });

export async function keyPress(server: Server): Promise<void> {
  for (const share of [1, 0.02]) {
    const runs: { totalMs: number; uploadMs: number }[] = [];
    for (const afterMs of pressAfterMs)
      await withProgram(server, stepper(share), 3, async ([from, to]) => {
        await sleep(afterMs);
        // The default limits apply only now, because the tabs take each other's work for their
        // owner's.
        await donate(from, { idleAfterSeconds: 15, whenBusy: 'yield' });
        const pressedAt = Date.now();
        await from.keyboard.press('a');
        await to.waitForFunction(() => globalThis.sandboxes.runAt > 0, undefined, { polling: 50 });
        const step = Number((await timesOf(from)).logged);
        await to.waitForFunction((old) => Number(globalThis.sandboxes.logged) > old, step, {
          polling: 20,
        });
        const [{ runAt, loggedAt }, { bytes, ms }] = [await timesOf(to), await handOverOf(from)];
        runs.push({ totalMs: loggedAt - pressedAt, uploadMs: ms });
        console.log(
          `         ${Math.round(ms)} ms to upload ${bytes >> 10} KiB; resumed after ${runAt - pressedAt} ms, past step ${step} after ${loggedAt - pressedAt} ms`,
        );
      });
    report(
      `from a key press to the next step elsewhere, ${100 * share} % of 16 MiB a step, ms`,
      bootstrapMedian(runs.map(({ totalMs }) => totalMs)),
      3_000,
      `without the upload ${intervalText(bootstrapMedian(runs.map(({ totalMs, uploadMs }) => totalMs - uploadMs)))}`,
      'at most',
    );
  }
}
