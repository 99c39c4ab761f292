// Strategies of lying donors. A liar is assigned parts like any other donor.
import type { Said } from '../../kernel/protocol/votes.ts';

/** What a liar knows about a part before it returns a result. */
export interface Sight {
  readonly part: number;
  readonly said: Said | undefined;
  /** Results that are already revealed. */
  readonly named: readonly string[];
  /** How many results the liar has returned. */
  readonly resultCount: number;
  readonly isColluder: (identity: string) => boolean;
  readonly nextRandom: () => number;
}

export interface Liar {
  /** The false result, or undefined to return the correct one. */
  readonly lie: (sight: Sight, self: number) => string | undefined;
  /** Never computes anything. */
  readonly isLazy?: true;
  /** How many times it returns under a new identity after being caught. */
  readonly comesBack?: number;
  /** Ignores the queue, and has a colluder confirm each result immediately. Voting cannot stop this while identities are free. */
  readonly picksPartner?: true;
}

const lieShare = 0.5;

const alone: Liar = { lie: ({ part, nextRandom }, self) => (nextRandom() < lieShare ? `${self} says of ${part}` : undefined) };

/** Colluders return the same lie. The first voter lies at random; a later one lies only if all earlier voters are colluders. */
const inLeague: Liar['lie'] = ({ part, said, isColluder, nextRandom }) => {
  const others = said?.seals.map(({ identity }) => identity) ?? [];
  if (others.length > 0 ? !others.every(isColluder) : nextRandom() >= lieShare) return undefined;
  return `the league says of ${part}`;
};

const league: Liar = { lie: inLeague };
const copier: Liar = {
  isLazy: true,
  lie: ({ named, part, nextRandom }, self) => named[Math.floor(nextRandom() * named.length)] ?? `${self} guesses ${part}`,
};
/** Honest until it is trusted. */
export const turnsAfter = (answers: number): Liar => ({
  lie: (sight, self) => (sight.resultCount < answers ? undefined : inLeague(sight, self)),
});
/** Lies about ten times where it is the only voter, which pays best, then turns honest again to pass the closing check. */
const sly: Liar = {
  lie: (sight, self) =>
    sight.said === undefined && sight.named.length === 0 && sight.resultCount >= 100 && sight.resultCount < 110
      ? `${self} says of ${sight.part}`
      : undefined,
};
const many: Liar = { lie: inLeague, comesBack: 5 };

/** The rows of the report. Lying donors are assigned a row's strategies in rotation. The names feed the seeds. */
export const liars: Readonly<Record<string, readonly Liar[]>> = {
  'nobody lies': [],
  'at random': [alone],
  'in league': [league],
  'at random, half of them in league': [alone, league],
  'copy instead of computing': [copier],
  'turn after 100 right answers': [turnsAfter(100)],
  'lie ten times, then stop': [sly],
  'one person with many identities': [many],
  'the same, confirming itself': [{ ...many, picksPartner: true }],
};
