import { afterEach, expect, it, vi } from 'vitest';
import * as answers from '../../../web/kernel/services/ledger/voting/part-results.ts';
import { Convictions } from '../../../web/kernel/services/ledger/voting/convictions.ts';
import { runAudited, sybils } from './audited-run.ts';
import { liarStrategies, defectsAfter, type LiarStrategy } from './liar-strategies.ts';
import { runLiars } from './voting-run.ts';

const parts = 400;
const run = (some: readonly LiarStrategy[]) =>
  runLiars({ seed: 'liars', people: 15, share: 0.2, liars: some, parts, redundancy: 'adaptive' });
const half = liarStrategies['at random, half of them in league']!;
const patient = [defectsAfter(15)];

afterEach(() => void vi.restoreAllMocks());

it.each([
  ['lie at random or collude', half],
  ['copy', liarStrategies['copy instead of computing']!],
  ['defect once they are trusted', patient],
])('no wrong result is accepted when a fifth of the donors %s', (_, some) => {
  const result = run(some);
  expect(result).toMatchObject({ ended: true, wrong: 0, innocent: 0 });
  expect(result.computed / parts).toBeLessThan(1.7);
});

it('finds a planted bug: a vote is counted twice', () => {
  const { agreeingSetsOf } = answers;
  vi.spyOn(answers, 'agreeingSetsOf').mockImplementation((part, all) =>
    agreeingSetsOf(part, [...all, ...all.slice(0, 1).map((first) => ({ ...first }))]),
  );
  expect(run(half).wrong).toBeGreaterThan(0);
});

it('finds a planted bug: a liar keeps its reputation', () => {
  const nobody = new Set<never>();
  vi.spyOn(Convictions.prototype, 'judge').mockReturnValue({
    convicted: nobody,
    suspected: nobody,
    distrusted: nobody,
  });
  expect(run(patient).wrong).toBeGreaterThan(0);
});

it.each([
  ['six identities, confirming each other', true],
  ['the same, renewed when excluded', false],
  ['a new identity for each part', false],
])('an audit delivers no wrong result against %s', (name, ended) => {
  expect(
    runAudited({ seed: 'sybils', people: 30, share: 0.2, parts: 2_000 }, sybils[name]!),
  ).toMatchObject({ ended, wrong: 0 });
});
