// Places the runs that came before a part's own: one whose donor vanished, and those whose
// checkpoints the part resumed from. Checkpoints have no date, so their work is put as late as
// possible. Pure.
import type { ComputedPart } from '../../protocol/contracts/ledger.ts';
import type { Phase } from '../../protocol/jobs/phases.ts';
import type { Interval } from './intervals.ts';

type Part = Pick<ComputedPart, 'at' | 'tookMs' | 'partial' | 'phases'>;

export interface Predecessor extends Interval {
  readonly kind: 'saved' | 'lost';
  readonly tab: string;
}

/** A peer id begins with this much of its identity. */
const identityPrefixLength = 32;
export const donorOf = (id: string): string => id.slice(0, identityPrefixLength);

/** A donor that only checks intervals resumes from a run that has a result of its own. */
const inherited = ({ partial, phases = [] }: Part): Phase[] =>
  partial ? [] : phases.filter(({ kind, of }) => kind === 'saved' && of !== undefined);

/** The work in the checkpoints that the part resumed from. It fits after the job's `start`. */
export const inheritedMs = (part: Part, start: number): number =>
  Math.min(
    inherited(part).reduce((sum, { ms }) => sum + ms, 0),
    Math.max(0, part.at - part.tookMs - start),
  );

/**
 * They never overlap, so a donor cannot invent more than one core's time.
 *
 * @param committedAt when the tab delivered the items before the part's, else 0
 * @param unreportedMs how much of this saved work the tab's donor has not reported itself
 */
export function predecessorsOf(
  part: Part,
  committedAt: (tab: string) => number,
  unreportedMs: (tab: string, ms: number) => number,
): Predecessor[] {
  const saved = inherited(part)
    .toSorted((a, b) => b.start - a.start)
    .map(({ of, start, ms }) => ({
      tab: of!,
      end: part.at + start + ms,
      ms: unreportedMs(of!, ms),
    }));
  const [latest] = saved;
  const vanished = part.phases?.find(({ kind, of }) => kind === 'lost' && of !== undefined);
  const runs: Predecessor[] = [];
  let savedUntil = latest?.end ?? Infinity;
  if (vanished !== undefined) {
    const tab = vanished.of!;
    // A long run commits as it goes, so only what followed its last result and checkpoint is lost.
    const itemStart = Math.max(part.at + vanished.start, committedAt(tab));
    const start = itemStart + (latest && donorOf(latest.tab) === donorOf(tab) ? latest.ms : 0);
    runs.push({ kind: 'lost', tab, start, end: part.at + vanished.start + vanished.ms });
    savedUntil = Math.min(savedUntil, start);
  }
  for (const { tab, ms } of saved) {
    const start = savedUntil - ms;
    // Each is a visit of its own, so that its donor does not seem idle between two.
    runs.push({ kind: 'saved', tab: `${tab} ${start}`, start, end: savedUntil });
    savedUntil = start;
  }
  return runs;
}
