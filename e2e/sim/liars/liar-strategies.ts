// Strategies of lying donors. A liar is assigned parts like any other donor.
import type { PartVotes } from '../../../web/protocol/jobs/votes.ts';

/** What a liar knows about a part before it returns a result. */
export interface LiarView {
  readonly part: number;
  readonly said: PartVotes | undefined;
  /** Results that are already revealed. */
  readonly named: readonly string[];
  /** How many results the liar has returned. */
  readonly resultCount: number;
  readonly isColluder: (identity: string) => boolean;
  readonly nextRandom: () => number;
}

export interface LiarStrategy {
  /** The false result, or undefined to return the correct one. */
  readonly lie: (view: LiarView, self: number) => string | undefined;
  /** Never computes anything. */
  readonly isLazy?: true;
  /** How many times it returns under a new identity after being caught. */
  readonly comesBack?: number;
  /**
   * Ignores the queue, and has a colluder confirm each result immediately. Voting cannot stop this
   * while identities are free.
   */
  readonly picksPartner?: true;
}

const lieShare = 0.5;

const independent: LiarStrategy = {
  lie: ({ part, nextRandom }, self) =>
    nextRandom() < lieShare ? `${self} says of ${part}` : undefined,
};

/**
 * Colluders return the same lie. The first voter lies at random; a later one lies only if all
 * earlier voters are colluders.
 */
const collude: LiarStrategy['lie'] = ({ part, said, isColluder, nextRandom }) => {
  const others = said?.seals.map(({ identity }) => identity) ?? [];
  if (others.length > 0 ? !others.every(isColluder) : nextRandom() >= lieShare) return undefined;
  return `the league says of ${part}`;
};

const colluder: LiarStrategy = { lie: collude };
const copier: LiarStrategy = {
  isLazy: true,
  lie: ({ named, part, nextRandom }, self) =>
    named[Math.floor(nextRandom() * named.length)] ?? `${self} guesses ${part}`,
};
/** Honest until it is trusted. */
export const defectsAfter = (answers: number): LiarStrategy => ({
  lie: (view, self) => (view.resultCount < answers ? undefined : collude(view, self)),
});
/**
 * Lies about ten times where it is the only voter, which pays best, then turns honest again to pass
 * the closing check.
 */
const burstLiar: LiarStrategy = {
  lie: (view, self) =>
    view.said === undefined &&
    view.named.length === 0 &&
    view.resultCount >= 100 &&
    view.resultCount < 110
      ? `${self} says of ${view.part}`
      : undefined,
};
const sybil: LiarStrategy = { lie: collude, comesBack: 5 };

/**
 * The rows of the report. Lying donors are assigned a row's strategies in rotation. The names feed
 * the seeds.
 */
export const liarStrategies: Readonly<Record<string, readonly LiarStrategy[]>> = {
  'nobody lies': [],
  'at random': [independent],
  'in league': [colluder],
  'at random, half of them in league': [independent, colluder],
  'copy instead of computing': [copier],
  'turn after 100 right answers': [defectsAfter(100)],
  'lie ten times, then stop': [burstLiar],
  'one person with many identities': [sybil],
  'the same, confirming itself': [{ ...sybil, picksPartner: true }],
};
