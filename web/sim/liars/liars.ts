// Who lies, and how. A liar gets parts like everybody else; what they do with them is here.
import type { Said } from '../../kernel/protocol/votes.ts';

/** What a liar sees of a part before they answer. */
export interface Sight {
  readonly part: number;
  readonly said: Said | undefined;
  /** Answers that have been named already. */
  readonly named: readonly string[];
  /** How many parts they have answered. */
  readonly given: number;
  readonly isFriend: (identity: string) => boolean;
  readonly chance: () => number;
}

export interface Liar {
  /** What they say; undefined where they tell the truth. */
  readonly lie: (sight: Sight, self: number) => string | undefined;
  /** Whether they compute anything at all. */
  readonly isLazy?: true;
  /** Whoever is caught comes back as somebody else, so many times. */
  readonly comesBack?: number;
  /** Ignores the queue, and has a friend confirm each answer at once. Votes cannot stop that while identities are free. */
  readonly picksPartner?: true;
}

const lieShare = 0.5;

const alone: Liar = { lie: ({ part, chance }, self) => (chance() < lieShare ? `${self} says of ${part}` : undefined) };

/** All of a league say the same. Who comes second lies only where a friend came first; who comes first takes a chance now and then. */
const inLeague: Liar['lie'] = ({ part, said, isFriend, chance }) => {
  const others = said?.seals.map(({ identity }) => identity) ?? [];
  if (others.length > 0 ? !others.every(isFriend) : chance() >= lieShare) return undefined;
  return `the league says of ${part}`;
};

const league: Liar = { lie: inLeague };
const copier: Liar = {
  isLazy: true,
  lie: ({ named, part, chance }, self) => named[Math.floor(chance() * named.length)] ?? `${self} guesses ${part}`,
};
/** Tells the truth until they are believed. */
export const turnsAfter = (answers: number): Liar => ({
  lie: (sight, self) => (sight.given < answers ? undefined : inLeague(sight, self)),
});
/** Lies about ten times where nobody else looks, the number that pays best, and then tells the truth again to pass the closing check. */
const sly: Liar = {
  lie: (sight, self) =>
    sight.said === undefined && sight.named.length === 0 && sight.given >= 100 && sight.given < 110
      ? `${self} says of ${sight.part}`
      : undefined,
};
const many: Liar = { lie: inLeague, comesBack: 5 };

/** For each row of the table: the liars, who take turns. */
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
