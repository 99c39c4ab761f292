// How wrong this machine's clock is. Jobs contain times, and everybody else refuses a job from a clock that is days off.
import * as v from 'valibot';
import { thisPagesSite, type SiteAccess } from './site-access.ts';

const toldSchema = v.object({ server: v.number(), others: v.nullable(v.number()) });

/** Less than this does no harm. */
const offMsMin = 3_600_000;
/** How long the page waits for the answer. Nearly every clock is right. */
const answerMsMax = 3_000;

/**
 * By how many ms this clock is ahead of the right time, negative if it is behind; 0 if it is right, or nobody can tell. It only counts as
 * wrong if the server and most other tabs agree that it is.
 */
export function aheadOf(here: number, { server, others }: v.InferOutput<typeof toldSchema>): number {
  const agree = (a: number, b: number) => Math.abs(a - b) < offMsMin;
  return agree(here, server) || (others !== null && !agree(server, others)) ? 0 : here - server;
}

/** Asks the site's server. Never rejects. */
export async function clockAheadMs({ fetch }: SiteAccess = thisPagesSite()): Promise<number> {
  try {
    const here = Date.now();
    const answer = await fetch(`/clock.json?here=${here}`, { cache: 'no-store', signal: AbortSignal.timeout(answerMsMax) });
    return answer.ok ? aheadOf(here, v.parse(toldSchema, await answer.json())) : 0;
  } catch {
    return 0;
  }
}

/**
 * The right time on a machine whose clock was `aheadMs` ahead. Somebody may correct that clock while the page is open. So of the two
 * possible times, the one that fits the time passed since then is used.
 */
export function rightWall(aheadMs: number, wall: () => number, now: () => number): () => number {
  const began = wall() - aheadMs - now();
  return () => {
    const here = wall();
    const passed = began + now();
    return Math.abs(here - passed) < Math.abs(here - aheadMs - passed) ? here : here - aheadMs;
  };
}
