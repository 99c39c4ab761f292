import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { EventId, IdentityId } from '../../../../lib/ids.ts';
import { agreementsForTrustMin } from '../../../../protocol/limits.ts';
import type { EventBody, LedgerEvent } from '../../../../protocol/jobs/ledger-event.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import {
  computed,
  eventOf,
  hexNumber,
  manifestOf,
  someEvent,
  someIdentity,
  someJob,
} from '../../../testing/fake-jobs.ts';
import { convictionWeight, lossWeight } from '../../../../protocol/verification/liar-evidence.ts';
import { JobFold } from '../fold/job-fold.ts';
import { sealOf } from '../../../../protocol/verification/result-seal.ts';

/** How many disputes a donor who wins none must lose to be convicted. */
const lossesToConvict = Math.ceil(convictionWeight / lossWeight);

type Named = readonly [EventId, LedgerEvent];
type Redundancy = JobManifest['redundancy'];
const items = 1_000;
const right = hexNumber(100);
const wrong = hexNumber(666);

const foldFor = (
  redundancy: Redundancy,
  list: readonly Named[],
  changes: Partial<JobManifest> = {},
) => {
  const fold = new JobFold({ ...manifestOf(items), v: 2, redundancy, ...changes } as JobManifest);
  for (const [id, event] of list) fold.add(id, event);
  return fold;
};

let ids = 1_000;
const salt = new Uint8Array(16);
const named = (body: EventBody, by: number): Named => [
  someEvent(++ids),
  eventOf(body, someIdentity(by), ids),
];
const sealBy = (by: number, range: [number, number], resultHash = right) =>
  named(
    {
      kind: 'sealed',
      range,
      round: 0,
      seal: sealOf(someJob, someIdentity(by), salt, { range, round: 0, resultHash }),
    },
    by,
  );
const openBy = (by: number, range: [number, number], seals: readonly Named[], resultHash = right) =>
  named(computed(range, { resultHash, opens: { salt, seals: seals.map(([id]) => id) } }), by);

/** These donors compute a part without seeing each other's results. */
function together(range: [number, number], answers: Readonly<Record<number, string>>): Named[] {
  const donors = Object.entries(answers).map(([by, hash]) => [Number(by), hash] as const);
  const seals = donors.map(([by, hash]) => sealBy(by, range, hash));
  return [...seals, ...donors.map(([by, hash]) => openBy(by, range, seals, hash))];
}
const recomputed = (range: [number, number], resultHash: string) =>
  named({ kind: 'recomputed', range, round: 0, failed: [], resultHash }, 0);
const part = (n: number): [number, number] => [n, n + 1];
const outcomes = (fold: JobFold) =>
  fold
    .decidedSpans(0, items)
    .map(({ range, outcome, resultHash }) => [...range, outcome, resultHash]);
const convicted = (fold: JobFold) =>
  fold
    .votes!.donors()
    .filter((person) => person.convicted)
    .map(({ identity }) => identity);

describe('voted results', () => {
  it('count only once enough distinct donors agree', () => {
    const seals = [sealBy(1, part(0)), sealBy(2, part(0))];
    const fold = foldFor(2, seals);
    expect(fold.undecided(0, 1, 9)).toMatchObject([
      { range: part(0), votes: { answered: [], disputed: false } },
    ]);
    fold.add(...openBy(1, part(0), seals));
    expect(outcomes(fold)).toEqual([]);
    fold.add(...openBy(1, part(0), seals));
    expect(outcomes(fold)).toEqual([]);
    fold.add(...openBy(2, part(0), seals));
    expect(outcomes(fold)).toEqual([[0, 1, 'ok', right]]);
    expect(fold.decidedSpans(0, 1)[0]!.checked!.others).toMatchObject([{ by: someIdentity(2) }]);
  });

  it('stay agreed if the author of the accepted one repeats it with a smaller id', () => {
    const votes = together(part(0), { 1: right, 2: right });
    const [event, result] = votes[2]!;
    const accepted = named({ kind: 'accepted', spans: [{ range: part(0), event }] }, 0);
    const fold = foldFor(2, [...votes, accepted, [someEvent(1), { ...result, n: 1 }]]);
    expect(fold.decidedSpans(0, 1)).toMatchObject([{ event, checked: { how: 'agreed' } }]);
  });

  it('do not count if revealed before a quorum had sealed, or if they differ from their seal', () => {
    const first = sealBy(1, part(0));
    const early = openBy(1, part(0), [first]);
    const copier = sealBy(2, part(0));
    expect(
      outcomes(foldFor(2, [first, early, copier, openBy(2, part(0), [first, copier])])),
    ).toEqual([]);
    const blind = sealBy(2, part(0), wrong);
    const seals = [first, blind];
    expect(
      outcomes(foldFor(2, [...seals, openBy(1, part(0), seals), openBy(2, part(0), seals)])),
    ).toEqual([]);
  });

  it('do not count from a donor who sealed two to choose later', () => {
    const seals = [sealBy(1, part(0)), sealBy(1, part(0), wrong), sealBy(2, part(0), wrong)];
    expect(
      outcomes(
        foldFor(2, [...seals, openBy(1, part(0), seals, wrong), openBy(2, part(0), seals, wrong)]),
      ),
    ).toEqual([]);
  });

  it('are decided by a third donor when two differ; the outvoted donor is convicted, but never by one vote', () => {
    const two = together(part(0), { 1: right, 2: wrong });
    const fold = foldFor(2, two);
    expect([outcomes(fold), convicted(fold)]).toEqual([[], []]);
    expect(fold.undecided(0, 1, 9)[0]!.votes!.disputed).toBe(true);
    fold.add(...named(computed(part(0), { resultHash: right }), 3));
    expect([outcomes(fold), convicted(fold)]).toEqual([[[0, 1, 'ok', right]], [someIdentity(2)]]);
  });

  it('from two colluding liars are withdrawn once both are convicted elsewhere', () => {
    const league = together(part(0), { 1: wrong, 2: wrong });
    const fold = foldFor(2, league);
    expect(outcomes(fold)).toEqual([[0, 1, 'ok', wrong]]);
    for (const liar of [1, 2]) {
      expect(fold.isDecided(0, 1)).toBe(true);
      const here = part(liar);
      for (const event of [
        ...together(here, { [liar]: wrong, 3: right }),
        named(computed(here, { resultHash: right }), 4),
      ])
        fold.add(...event);
    }
    expect(outcomes(fold)).toEqual([1, 2].map((n) => [...part(n), 'ok', right]));
    expect(fold.votes!.donorStatus(someIdentity(1))).toMatchObject({ convicted: true, again: 1 });
  });

  it('do not convict an honest donor outvoted by colluders whom more donors contradict', () => {
    const events = [
      ...together(part(0), { 1: wrong, 2: wrong, 3: right }),
      ...together(part(1), { 1: wrong, 4: right, 5: right }),
      ...together(part(2), { 2: wrong, 6: right, 7: right }),
      ...together(part(3), { 1: wrong, 6: right, 8: right }),
      ...together(part(4), { 2: wrong, 5: right, 8: right }),
    ];
    expect(convicted(foldFor(2, events)).toSorted()).toEqual([someIdentity(1), someIdentity(2)]);
  });

  it('that differ only in the last digits accuse no donor, and agree if the job has a tolerance', () => {
    const near = hexNumber(7);
    const answer = (by: number, resultHash: string) =>
      named(computed(part(0), { resultHash, near }), by);
    const seals = [sealBy(1, part(0), hexNumber(1)), sealBy(2, part(0), hexNumber(2))];
    const opened = [1, 2].map((by) =>
      named(
        computed(part(0), {
          resultHash: hexNumber(by),
          near,
          opens: { salt, seals: seals.map(([id]) => id) },
        }),
        by,
      ),
    );
    const exact = foldFor(2, [...seals, ...opened]);
    expect([outcomes(exact), exact.votes!.findings().nearly]).toEqual([[], 1]);
    exact.add(...answer(3, hexNumber(1)));
    expect([outcomes(exact).length, convicted(exact)]).toEqual([1, []]);
    expect(outcomes(foldFor(2, [...seals, ...opened], { close: 1e-9 }))).toHaveLength(1);
  });

  it('fail an item when every donor gets a different one', () => {
    const many = together(part(0), {
      1: hexNumber(1),
      2: hexNumber(2),
      3: hexNumber(3),
      4: hexNumber(4),
    });
    const fold = foldFor(2, [...many, ...together(part(1), { 5: right, 6: right })]);
    expect(fold.failed).toBe(0);
    fold.add(...named(computed(part(0), { resultHash: hexNumber(5) }), 5));
    expect(fold.failed).toBe(1);
    expect(fold.decidedSpans(0, 1)[0]).toMatchObject({
      outcome: 'failed',
      checked: { nondeterministic: true },
    });
  });

  it('fail an item at which a quorum of donors failed', () => {
    const seals = [1, 2].map((by) => sealBy(by, [0, 4]));
    const failing = [1, 2].map((by) =>
      named(
        computed([0, 4], {
          resultHash: right,
          failed: [[1, 2]],
          opens: { salt, seals: seals.map(([id]) => id) },
        }),
        by,
      ),
    );
    const fold = foldFor(2, [...seals, ...failing]);
    expect([fold.committed, fold.failed]).toEqual([3, 1]);
  });
});

describe('with trusted donors', () => {
  /** Donors 1, 2 and 3 agree in pairs until they are trusted. */
  const warmUp = Array.from({ length: 1.5 * agreementsForTrustMin }, (_, n) =>
    together(part(n), { [1 + (n % 3)]: right, [1 + ((n + 1) % 3)]: right }),
  ).flat();
  const alone = (by: number, n: number, resultHash = right) =>
    named(computed(part(n), { resultHash }), by);

  it('one result is enough, unless its donor has only ever agreed with one partner', () => {
    const fold = foldFor('adaptive', [...warmUp, alone(1, 50)]);
    expect(fold.decidedSpans(50, 1)[0]).toMatchObject({ range: part(50), checked: { others: [] } });
    const pair = Array.from({ length: 3 * agreementsForTrustMin }, (_, n) =>
      together(part(n), { 1: right, 2: right }),
    ).flat();
    expect(foldFor('adaptive', [...pair, alone(1, 50)]).isDecided(50, 51)).toBe(false);
    expect(foldFor(2, [...warmUp, alone(1, 50)]).isDecided(50, 51)).toBe(false);
    expect(
      foldFor('adaptive', [alone(1, 50)], { known: [someIdentity(1)] }).isDecided(50, 51),
    ).toBe(true);
  });

  it("a convicted donor's unconfirmed results are withdrawn", () => {
    const fold = foldFor('adaptive', [
      ...warmUp,
      alone(1, 50, wrong),
      alone(1, 51),
      alone(1, 52, wrong),
    ]);
    expect(fold.isDecided(50, 53)).toBe(true);
    fold.add(...alone(2, 52));
    expect([fold.isDecided(52, 53), convicted(fold)]).toEqual([false, []]);
    const added = fold.add(...alone(3, 52));
    expect(added).toEqual({ decided: [part(52)], reopened: [[50, 52]] });
    expect(fold.votes!.donorStatus(someIdentity(1))).toMatchObject({
      convicted: true,
      known: false,
      again: 3,
    });
  });

  it("untrusted donors cannot reopen a trusted donor's result", () => {
    const fold = foldFor('adaptive', [
      ...warmUp,
      alone(1, 50),
      alone(8, 50, wrong),
      alone(9, 50, wrong),
    ]);
    expect(fold.decidedSpans(50, 1)[0]!.resultHash).toBe(right);
  });

  it('accepted results stay, whoever is convicted', () => {
    const taken = alone(1, 50, wrong);
    const fold = foldFor('adaptive', [...warmUp, taken]);
    fold.add(...named({ kind: 'accepted', spans: [{ range: part(50), event: taken[0] }] }, 0));
    for (const by of [2, 3]) fold.add(...alone(by, 50));
    expect([convicted(fold), fold.decidedSpans(50, 1)[0]]).toMatchObject([
      [someIdentity(1)],
      { resultHash: wrong, accepted: true },
    ]);
  });
});

const answer = (
  by: number,
  n: number,
  resultHash = right,
  more: { resumed?: true } = {},
): Named => {
  const [id, event] = named(computed(part(n), { resultHash, ...more }), by);
  return [id, { ...event, at: event.n }];
};
const compared = (by: number, n: number, resultHash: string, same: boolean) =>
  named({ kind: 'compared', range: part(n), round: 0, resultHash, same }, by);
const repeated = (by: number, n: number, of: number, same: boolean) =>
  named(
    {
      kind: 'repeated',
      range: part(n),
      round: 0,
      item: n,
      by: someIdentity(of),
      interval: 3,
      intervals: 9,
      same,
      tookMs: 1,
    },
    by,
  );

describe('closing checks', () => {
  const job = { votes: 2 as const, known: [someIdentity(1)], input: manifestOf(2).input };

  it('keep a job from ending until the latest unconfirmed result is confirmed', () => {
    const lone = [answer(1, 1), answer(1, 0)];
    const fold = foldFor('adaptive', [...lone, answer(2, 1)], job);
    expect([fold.state, fold.closingChecks()]).toMatchObject(['running', [{ range: part(0) }]]);
    expect(fold.decidedSpans(0, 2).map(({ checked }) => checked!.provisional)).toEqual([
      true,
      true,
    ]);
    fold.add(...answer(2, 0));
    expect([fold.state, fold.decidedSpans(0, 1)[0]!.checked!.provisional]).toEqual(['done', false]);
    expect(foldFor('adaptive', lone, { ...job, votes: undefined }).state).toBe('done');
  });

  it('release the results of an open job, too', () => {
    const fold = foldFor('adaptive', [answer(1, 0), answer(1, 1), answer(2, 0)], {
      ...job,
      open: true,
    });
    expect(fold.decidedSpans(0, 2).map(({ checked }) => checked!.provisional)).toEqual([
      false,
      true,
    ]);
  });

  it('can be failed against two newcomers, not against one', () => {
    const fold = foldFor('adaptive', [answer(1, 0, wrong), answer(1, 1, wrong), answer(2, 1)], job);
    expect([fold.state, convicted(fold)]).toEqual(['running', []]);
    fold.add(...answer(3, 1));
    expect([outcomes(fold), convicted(fold)]).toEqual([[[1, 2, 'ok', right]], [someIdentity(1)]]);
  });
});

it('a rounded hash that was not sealed does not count', () => {
  const near = hexNumber(7);
  const sealing = (second: string) => {
    const seals = [sealBy(1, part(0), right + near), sealBy(2, part(0), wrong + second)];
    const opens = { salt, seals: seals.map(([id]) => id) };
    const answers = [right, wrong].map((resultHash, i) =>
      named(computed(part(0), { resultHash, near, opens }), i + 1),
    );
    return foldFor(2, [...seals, ...answers], { votes: 2, close: 1e-9 }).committed;
  };
  expect([sealing(near), sealing(hexNumber(8))]).toEqual([1, 0]);
});

describe('with a comparator', () => {
  const job = { comparator: 'export default () => true' };
  const similar = hexNumber(101);

  it("a result is delivered only if another donor's comparator accepts it, and its author may object", () => {
    const fold = foldFor(2, together(part(0), { 1: wrong, 2: right }), job);
    expect(fold.votes!.comparisonsOf(someIdentity(1))).toMatchObject([
      { own: { resultHash: wrong }, other: { resultHash: right } },
    ]);
    fold.add(...compared(1, 0, right, true));
    expect(outcomes(fold)).toEqual([[0, 1, 'ok', right]]);
    fold.add(...compared(2, 0, wrong, false));
    expect(outcomes(fold)).toEqual([]);
  });

  it('nothing fails and no donor is convicted before the comparator has run', () => {
    const fold = foldFor(2, together(part(0), { 1: right, 2: similar, 3: wrong }), job);
    expect(outcomes(fold)).toEqual([]);
    for (const event of [compared(2, 0, right, true), compared(1, 0, wrong, false)])
      fold.add(...event);
    expect([outcomes(fold), convicted(fold)]).toEqual([[[0, 1, 'ok', right]], []]);
    fold.add(...compared(2, 0, wrong, false));
    expect(convicted(fold)).toEqual([someIdentity(3)]);
  });
});

describe('with intervals', () => {
  const missed = [
    answer(1, 0, wrong),
    repeated(2, 0, 1, true),
    answer(2, 0, wrong, { resumed: true }),
  ];

  it('no donor confirms its own result', () => {
    expect(
      outcomes(foldFor('intervals', [answer(1, 0), answer(1, 0, right, { resumed: true })])),
    ).toEqual([]);
  });

  it('a sample that has missed a fault neither outvotes a whole computation nor is blamed', () => {
    const fold = foldFor('intervals', [...missed, answer(3, 0)]);
    expect([outcomes(fold), convicted(fold)]).toEqual([[], []]);
    fold.add(...answer(2, 0));
    expect([outcomes(fold), convicted(fold)]).toEqual([[[0, 1, 'ok', right]], [someIdentity(1)]]);
  });

  it('results resumed from the checkpoints of a convicted donor are reopened', () => {
    const handedOver = [
      ...missed.slice(1),
      repeated(3, 0, 2, true),
      answer(3, 0, wrong, { resumed: true }),
    ];
    const fold = foldFor('intervals', handedOver);
    expect(fold.decidedSpans(0, 1)).toMatchObject([
      { checked: { how: 'intervals', provisional: true } },
    ]);
    for (const event of [answer(1, 1, wrong), answer(2, 1), answer(3, 1)]) fold.add(...event);
    expect(fold.undecided(0, 1, 1)).toMatchObject([{ votes: { disputed: true, answered: [] } }]);
  });
});

describe('from manifest version 4 on', () => {
  const current = { v: 4 } as const;
  const outvoted = (n: number, loser: number, winners: readonly [number, number]) => [
    ...together(part(n), { [loser]: wrong, [winners[0]]: right }),
    answer(winners[1], n),
  ];
  const tied = (by: number, range: [number, number]) =>
    named({ kind: 'tied', range, round: 0 }, by);

  it('a donor is convicted only for losing more often than a flaky function explains', () => {
    const losses = Array.from({ length: lossesToConvict }, (_, n) => outvoted(n, 1, [2, 3]));
    expect(convicted(foldFor(2, losses.slice(1).flat(), current))).toEqual([]);
    expect(convicted(foldFor(2, losses.flat(), current))).toEqual([someIdentity(1)]);
    const inTurn = Array.from({ length: 10 * lossesToConvict }, (_, n) =>
      outvoted(n, 1 + (n % 2), [2 - (n % 2), 3]),
    );
    expect(convicted(foldFor(2, inTurn.flat(), current))).toEqual([]);
  });

  it('one lost vote withdraws unconfirmed results, without an accusation', () => {
    const job = { ...current, known: [someIdentity(1)] };
    expect(foldFor('adaptive', [answer(1, 50)], job).isDecided(50, 51)).toBe(true);
    const fold = foldFor('adaptive', [answer(1, 50), ...outvoted(0, 1, [2, 3])], job);
    expect([fold.isDecided(50, 51), convicted(fold)]).toEqual([false, []]);
  });

  it('what only suspects have agreed on waits for another donor, unless there is none', () => {
    const fold = foldFor(
      2,
      [
        ...together(part(0), { 1: wrong, 2: wrong }),
        ...outvoted(1, 1, [3, 4]),
        ...outvoted(2, 2, [3, 4]),
      ],
      current,
    );
    expect([fold.isDecided(0, 1), convicted(fold)]).toEqual([false, []]);
    for (const by of [1, 2]) fold.add(...tied(by, part(0)));
    expect(fold.isDecided(0, 1)).toBe(true);
  });

  it('a quorum with a suspect keeps an item from failing after its fifth result', () => {
    const answers = { 1: right, 2: right, 3: wrong, 4: hexNumber(7), 5: hexNumber(8) };
    const losses = [1, 2, 3].flatMap((n) => outvoted(n, 1, [3, 4]));
    const fold = foldFor(2, [...together(part(0), answers), ...losses], current);
    expect([fold.isDecided(0, 1), convicted(fold)]).toEqual([false, []]);
    for (const by of [2, 3]) fold.add(...tied(by, part(0)));
    expect(outcomes(fold)[0]).toEqual([0, 1, 'ok', right]);
  });

  it('an accepted result still names those who agreed, once they are suspected', () => {
    const fold = foldFor(2, together(part(0), { 1: right, 2: right }), current);
    fold.add(
      ...named(
        { kind: 'accepted', spans: [{ range: part(0), event: fold.decidedSpans(0, 1)[0]!.event }] },
        0,
      ),
    );
    for (const event of [...outvoted(1, 1, [3, 4]), ...outvoted(2, 2, [3, 4])]) fold.add(...event);
    expect(fold.decidedSpans(0, 1)).toMatchObject([
      { checked: { how: 'agreed', others: [{ by: someIdentity(2) }] } },
    ]);
  });

  it("other donors neither outvote nor convict the submitter's own machine", () => {
    const parts = Array.from({ length: lossesToConvict }, (_, n) => [
      ...together(part(n), { 0: right, 1: wrong, 2: wrong }),
      recomputed(part(n), right),
    ]);
    const fold = foldFor(2, parts.flat(), current);
    expect([outcomes(fold), convicted(fold)]).toEqual([
      parts.map((_, n) => [...part(n), 'ok', right]),
      [],
    ]);
  });

  it("the submitter's machine overrules a quorum only by repeating its result", () => {
    const after = (...events: Named[]) =>
      foldFor(2, [...together([0, 2], { 0: wrong, 1: right, 2: right }), ...events], current);
    const isSplit = (fold: JobFold) =>
      fold.undecided(0, 2, 9).map(({ votes }) => votes?.split === true);
    expect(isSplit(after())).toEqual([false]);
    expect(outcomes(after(recomputed([0, 2], right)))).toEqual([[0, 2, 'ok', right]]);
    expect(isSplit(after(recomputed([0, 2], hexNumber(7))))).toEqual([true, true]);
    expect(after(tied(0, [0, 2])).votes!.tiesOf(someIdentity(0))).toMatchObject([
      { answered: [1, 2].map(someIdentity) },
    ]);
    // The submitter has left.
    expect(isSplit(after(tied(1, [0, 2]), tied(2, [0, 2])))).toEqual([true, true]);
  });

  it('a part without a quorum is split, and one donor cannot declare a tie alone', () => {
    const fold = foldFor(
      2,
      [...together([0, 2], { 1: right, 2: wrong }), tied(2, [0, 2]), tied(3, [0, 2])],
      current,
    );
    expect(fold.undecided(0, 2, 9)).toMatchObject([{ range: [0, 2] }]);
    fold.add(...tied(1, [0, 2]));
    expect(fold.undecided(0, 2, 9)).toMatchObject(
      [0, 1].map((n) => ({ range: part(n), votes: { split: true } })),
    );
    expect(fold.failed).toBe(0);
  });

  it('lanes confirm each other only if they share no author', () => {
    const lane = (...authors: number[]) =>
      named(
        computed(part(0), {
          resultHash: right,
          lane: { number: 0, authors: authors.map(someIdentity) },
        }),
        authors.at(-1)!,
      );
    expect(foldFor(2, [lane(1, 2), lane(1, 3)], current).committed).toBe(0);
    expect(foldFor(2, [lane(1, 2), answer(1, 0)], current).committed).toBe(0);
    expect(foldFor(2, [lane(1, 2), lane(3, 4)], current).committed).toBe(1);
  });
});

it('the order and repetition of events change nothing', () => {
  const donors: Readonly<Record<number, (n: number) => string>> = {
    0: (n) => (n % 4 === 0 ? wrong : right),
    1: () => right,
    2: () => right,
    3: () => right,
    4: (n) => (n % 3 === 0 ? wrong : right),
    5: (n) => (n % 2 === 0 ? wrong : right),
  };
  const list = fc
    .array(
      fc.tuple(
        fc.nat(24),
        fc.subarray([0, 1, 2, 3, 4, 5], { minLength: 1, maxLength: 3 }),
        fc.boolean(),
      ),
      {
        minLength: 5,
        maxLength: 40,
      },
    )
    .map((parts) =>
      parts.flatMap(([n, who, sealed]) =>
        sealed
          ? together(part(n), Object.fromEntries(who.map((by) => [by, donors[by]!(n)])))
          : who.map((by) =>
              named(computed([n, n + 1 + (n % 2)], { resultHash: donors[by]!(n) }), by),
            ),
      ),
    );
  const pictureOf = (fold: JobFold) => ({
    state: fold.state,
    decided: fold.decidedSpans(0, items),
    surplus: fold.surplus,
    undecided: fold
      .undecided(0, items, items)
      .map(({ range, votes }) => [range, votes?.disputed, votes?.answered.toSorted()]),
    donors: fold.votes!.donors().toSorted((a, b) => (a.identity < b.identity ? -1 : 1)),
    contributors: fold.contributors(99),
  });
  const known: IdentityId[] = [someIdentity(2), someIdentity(4)];
  const person = fc.integer({ min: 1, max: 5 });
  const remarks = fc
    .array(fc.tuple(person, fc.nat(24), person, fc.boolean()), { minLength: 20, maxLength: 40 })
    .map((all) =>
      all.flatMap(([by, n, of, same]) => [
        compared(by, n, donors[of]!(n), same),
        repeated(by, n, of, same),
        recomputed(part(n), donors[of]!(n)),
        answer(by, n, donors[of]!(n), { resumed: true }),
        named({ kind: 'tied', range: [n, n + 1 + (n % 2)], round: 0 }, by),
      ]),
    );
  fc.assert(
    fc.property(
      fc
        .tuple(list, remarks)
        .map((both) => both.flat())
        .chain((events) =>
          fc.tuple(
            fc.constant(events),
            fc.shuffledSubarray([...events, ...events], { minLength: 2 * events.length }),
          ),
        ),
      fc.constantFrom<Redundancy>(2, 3, 'adaptive', 'intervals'),
      fc.constantFrom(
        {},
        { votes: 2 as const },
        { votes: 2 as const, comparator: '' },
        { v: 4 as const, votes: 2 as const },
      ),
      ([events, shuffled], redundancy, rules) => {
        const changes = { ...rules, known };
        expect(pictureOf(foldFor(redundancy, shuffled, changes))).toEqual(
          pictureOf(foldFor(redundancy, events, changes)),
        );
      },
    ),
    { numRuns: 80 },
  );
});
