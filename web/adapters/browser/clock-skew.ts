// Measures and corrects the skew of the system clock. Jobs contain timestamps, and peers refuse a
// job from a clock that is days off.
import * as v from 'valibot';
import { thisPagesSite, type SiteAccess } from '../server/site-access.ts';

const clockResponseSchema = v.object({ server: v.number(), others: v.nullable(v.number()) });
export type SiteTime = v.InferOutput<typeof clockResponseSchema>;

/** A smaller skew is harmless. */
const skewMsMin = 3_600_000;
/** Short, because nearly every clock is correct. */
const responseMsMax = 3_000;

/**
 * How far this clock is ahead, in ms; negative if it is behind, 0 if it is correct or the skew is
 * unknown. It counts as wrong only if the server and most other tabs agree.
 */
export function clockSkewOf(here: number, { server, others }: SiteTime): number {
  const agree = (a: number, b: number) => Math.abs(a - b) < skewMsMin;
  return agree(here, server) || (others !== null && !agree(server, others)) ? 0 : here - server;
}

/** Tells the site this machine's time, and returns its own. Never rejects. */
export async function fetchSiteTime(
  here: number,
  { fetch }: SiteAccess = thisPagesSite(),
): Promise<SiteTime | undefined> {
  try {
    const response = await fetch(`/clock.json?here=${here}`, {
      cache: 'no-store',
      signal: AbortSignal.timeout(responseMsMax),
    });
    return response.ok ? v.parse(clockResponseSchema, await response.json()) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * A corrected wall clock for a system clock that was `aheadMs` ahead. The system clock may be fixed
 * while the page is open, so this returns whichever of the two candidate times fits the monotonic
 * clock.
 */
export function correctedWallClock(
  aheadMs: number,
  wall: () => number,
  now: () => number,
): () => number {
  const began = wall() - aheadMs - now();
  return () => {
    const here = wall();
    const passed = began + now();
    return Math.abs(here - passed) < Math.abs(here - aheadMs - passed) ? here : here - aheadMs;
  };
}
