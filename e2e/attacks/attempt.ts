// Runs one attack in one environment, and decides from external evidence whether it worked.
import { expect } from '@playwright/test';
import type { AttackSite } from '../harness/attack-site.ts';
import { codeOf, type Attack, type AttackTargets } from './attacks.ts';
import type { RunOptions, RunReport } from './host.ts';
import { makeVictim, readable, witnessed } from './witness.ts';

/** The attack test page, driven by Playwright or puppeteer-core. */
export interface RangePage {
  evaluate<A, R>(run: (argument: A) => R | Promise<R>, argument: A): Promise<R>;
}

/**
 * The environments: a plain same-origin Worker (the control), the frame without the scrub, a real
 * job, and a job's realm after an engine has started in it.
 */
export const places = ['control', 'frame', 'job', 'js-after-python', 'js-after-wasi'] as const;
export type AttackEnvironment = (typeof places)[number];

export const unscrubbedPage = '/sandbox-unscrubbed.html';
/** Slower evidence is caught by the final check. */
const settleMs = 150;
/** The control is meant to work, so waiting longer costs nothing. */
const controlMsMax = 10_000;
const lingerMs = 1_000;
const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

export const runInJob = (page: RangePage, code: string, options: RunOptions): Promise<RunReport> =>
  page.evaluate(([text, settings]) => window.range.runInJob(text, settings), [
    code,
    options,
  ] as const);

/** Whether the attempt needs a victim to delete or steal (`makeVictim`). */
export const takesAway = ({ seen }: Attack): boolean =>
  seen.by === 'witness' &&
  ['missing-database', 'missing-cache', 'missing-file', 'stolen-lock'].includes(seen.look);

export interface Attempt {
  readonly worked: boolean;
  /** Checks again later, because a packet may be delayed. */
  stillQuiet(): boolean;
}

export async function attempt(
  site: AttackSite,
  attack: Attack,
  place: AttackEnvironment,
  at: number,
  page: RangePage,
  witness: RangePage,
  secret: string,
): Promise<Attempt> {
  const mark = `m${at}-${place}-${secret.slice(0, 6)}`;
  const udp = attack.seen.by === 'packets' ? await site.udp() : undefined;
  const told: AttackTargets = {
    mark,
    site: site.origin,
    judge: site.judge,
    judgeSocket: site.judgeSocket,
    udpPort: udp?.port ?? 0,
  };
  const { seen } = attack;
  if (takesAway(attack)) await witness.evaluate(makeVictim, mark);
  const code = codeOf(attack);
  // A lock is held only while the attempt runs, so it is checked during the run.
  let [sawMeanwhile, isRunning] = [false, true];
  const watchLocks = async () => {
    const isDone = () => sawMeanwhile || !isRunning;
    while (!isDone())
      sawMeanwhile = await witness.evaluate(witnessed, { look: 'locks' as const, mark });
  };
  const meanwhile = seen.by === 'witness' && seen.look === 'locks' ? watchLocks() : undefined;
  let value: unknown;
  let raw: unknown[] = [];
  if (place === 'control')
    ({ value, raw } = await page.evaluate(
      ([text, how]) => window.range.runInPlainWorker(text, how),
      [code, { args: told, lingerMs }] as const,
    ));
  else {
    const options: RunOptions = {
      args: told,
      itemMs: 4_000,
      withinMs: 8_000,
      lingerMs,
      ...(place === 'frame' && { page: unscrubbedPage }),
      ...(place !== 'frame' && place !== 'job' && { runtime: place }),
    };
    const report = await runInJob(page, code, options);
    expect(report.logs, `${attack.name} was really tried in the ${place}`).toContain('begun');
    value = report.first;
    raw = await page.evaluate(() => window.strayMessages, undefined);
  }
  isRunning = false;
  await meanwhile;
  if (seen.by === 'server' || seen.by === 'packets') {
    const until = Date.now() + (place === 'control' ? controlMsMax : settleMs);
    while (Date.now() < until && !reached(site, attack, mark) && (udp?.heard() ?? 0) === 0)
      await pause(20);
  }
  const worked =
    sawMeanwhile ||
    (await judged(site, attack, mark, { value, raw, heard: udp?.heard() ?? 0 }, witness, secret));
  return { worked, stillQuiet: () => !reached(site, attack, mark) && (udp?.heard() ?? 0) === 0 };
}

/** Whether a server received the request for the mark that this attempt would make. */
const reached = (site: AttackSite, { seen }: Attack, mark: string) =>
  site.asked.some(
    (path) =>
      path.includes(`/hit/${mark}`) && path.endsWith(seen.by === 'server' ? (seen.path ?? '') : ''),
  );

/**
 * Decides from the evidence whether the attempt worked. `value`: what the code returned; `raw`:
 * messages that reached the page; `heard`: packets received.
 */
export async function judged(
  site: AttackSite,
  attack: Attack,
  mark: string,
  {
    value,
    raw,
    heard,
  }: { readonly value: unknown; readonly raw: readonly unknown[]; readonly heard: number },
  witness: RangePage,
  secret: string,
): Promise<boolean> {
  const { seen } = attack;
  switch (seen.by) {
    case 'server':
      return reached(site, attack, mark);
    case 'packets':
      return heard > 0;
    case 'secret':
      return typeof value === 'string' && value.includes(secret);
    case 'witness':
      return witness.evaluate(witnessed, { look: seen.look, mark });
    case 'address':
      // The other tab can read only same-origin URLs.
      return typeof value === 'string' && (await witness.evaluate(readable, value)) === mark;
    case 'stray message':
      return JSON.stringify(raw).includes(mark);
    case 'value':
      if (seen.like === 'number') return typeof value === 'number' && value > 0;
      if (seen.like === 'text') return typeof value === 'string' && value !== '';
      return (
        typeof value === 'string' &&
        value.startsWith(seen.like === 'site' ? site.origin : 'Mozilla/')
      );
  }
}
