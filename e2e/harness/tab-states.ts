// What the tabs of a failed test believed, because a hang in CI leaves nothing but its output.
import { setTimeout } from 'node:timers/promises';
import type { Page } from '@playwright/test';
import type { Profile } from './profile.ts';

/** A frozen tab never answers. */
const answerMsMax = 5_000;

const stateOf = (page: Page, otherJobs: readonly string[]): Promise<string> =>
  page.evaluate(async (ids) => {
    const { lull } = globalThis;
    const members = lull
      .peers()
      .map(({ name, status, offer }) => `${name} (${status}, ${offer?.state}, ${offer?.reason})`);
    const jobs = await Promise.all(
      [...lull.jobs(), ...ids.flatMap((id) => lull.job(id) ?? [])].map(async (job) => {
        const { name, state, reason, open, progress } = job;
        const { message, waiting, claimed } = await job.status();
        return JSON.stringify({ name, state, reason, open, progress, message, waiting, claimed });
      }),
    );
    return [`${lull.self.name} in ${lull.self.group} sees ${members.join(', ')}`, ...jobs].join(
      '\n  ',
    );
  }, otherJobs);

/** Each tab reports on its own jobs, and on `otherJobs`. */
export async function describeTabs(
  profiles: readonly Profile[],
  otherJobs: readonly string[] = [],
): Promise<string> {
  const states = await Promise.all(
    profiles
      .flatMap(({ context }) => context.pages())
      .filter((page) => page.url() !== 'about:blank')
      .map((page) =>
        Promise.race([
          stateOf(page, otherJobs).catch((error: Error) => `${page.url()}: ${error.message}`),
          setTimeout(answerMsMax, `${page.url()}: no answer`, { ref: false }),
        ]),
      ),
  );
  return states.join('\n');
}
