// Measures how many wrong results survive an audit. Uses the kernel's fold and audit plan, without
// the network.
import type { IdentityId } from '../../../web/lib/ids.ts';
import type { EventBody } from '../../../web/protocol/jobs/ledger-event.ts';
import type { JobManifest } from '../../../web/protocol/jobs/job-manifest.ts';
import { JobFold } from '../../../web/kernel/services/ledger/fold/job-fold.ts';
import {
  authorsOf,
  concludeAudit,
  drawAuditSample,
} from '../../../web/kernel/services/scheduler/verification/audit-plan.ts';
import {
  computed,
  eventOf,
  hexNumber,
  manifestOf,
  someEvent,
  someIdentity,
} from '../../../web/kernel/testing/fake-jobs.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import type { LiarsOptions, LiarsResult } from './voting-run.ts';

/**
 * One attacker behind all lying identities, which pick their own parts and confirm each other's
 * results.
 */
export interface Sybil {
  /** The share of its parts that it falsifies. */
  readonly lieShare: number;
  /** When it takes a new identity. */
  readonly renews: 'never' | 'when excluded' | 'for each part';
}

export const sybils: Readonly<Record<string, Sybil>> = {
  'nobody lies': { lieShare: 0, renews: 'never' },
  'six identities, confirming each other': { lieShare: 0.5, renews: 'never' },
  'the same, renewed when excluded': { lieShare: 0.5, renews: 'when excluded' },
  'a new identity for each part': { lieShare: 0.5, renews: 'for each part' },
  'the same, falsifying 1 % of the job': { lieShare: 0.05, renews: 'for each part' },
  'the same, falsifying 0.1 % of the job': { lieShare: 0.005, renews: 'for each part' },
};

const [truth, lie] = [hexNumber(1), hexNumber(2)];

/**
 * `wrong` counts delivered wrong results. A job that fails its audit has not `ended`, and delivers
 * nothing.
 */
export function runAudited(
  { seed, people, share, parts }: Omit<LiarsOptions, 'liars' | 'redundancy'>,
  sybil: Sybil,
): LiarsResult {
  const random = seededRandom(seed);
  const nextRandom = () => random.fraction();
  const manifest: JobManifest = { ...manifestOf(parts), v: 4, redundancy: 'audited' };
  const fold = new JobFold(manifest);
  let [identities, events, computations] = [0, 0, 0];
  const liars = new Set<IdentityId>();
  const addDonor = (lies: boolean) => {
    const identity = someIdentity(++identities);
    if (lies) liars.add(identity);
    return identity;
  };
  let donors = Array.from({ length: people }, (_, n) => addDonor(n < share * people));
  const write = (body: EventBody, by: IdentityId) => {
    // Number settings and rounds, as the ledger's writer does.
    const numbered =
      body.kind === 'setting'
        ? { ...body, version: events, round: body.round && { ...body.round, round: events } }
        : body;
    fold.add(someEvent(++events), eventOf(numbered, by, events));
  };
  const compute = (part: number, round: number) => {
    const donor = donors[Math.floor(nextRandom() * donors.length)]!;
    const body = computed([part, part + 1], {
      round,
      resultHash: liars.has(donor) && nextRandom() < sybil.lieShare ? lie : truth,
    });
    const copies = body.kind === 'computed' && body.resultHash === lie ? 2 : 1;
    for (let copy = 0; copy < copies; copy++)
      write(body, liars.has(donor) && sybil.renews === 'for each part' ? addDonor(true) : donor);
    computations++;
  };

  while (!fold.ended) {
    for (const { range, round } of fold.undecided(0, parts, parts))
      for (let part = range[0]; part < range[1]; part++) compute(part, round);
    const pending = fold.decidedSpans(0, parts).filter(({ accepted }) => !accepted);
    const sample = drawAuditSample(pending, manifest, fold.settings.audit, nextRandom);
    computations += sample.drawn.length;
    const mismatches = sample.drawn.flatMap(({ item, span }) =>
      span.resultHash === truth ? [] : [{ item, by: span.by }],
    );
    const authors = authorsOf(mismatches);
    const suspect = pending.filter(({ by }) => authors.includes(by)).map(({ range }) => range);
    for (const body of concludeAudit(sample, manifest.submitter, mismatches, suspect))
      write(body, manifest.submitter);
    donors = donors.flatMap((donor) =>
      !authors.includes(donor) ? [donor] : sybil.renews === 'never' ? [] : [addDonor(true)],
    );
  }
  const wrong = fold
    .decidedSpans(0, parts)
    .filter(({ accepted, resultHash }) => accepted && resultHash === lie).length;
  return { wrong, ended: fold.state === 'done', computed: computations, convicted: 0, innocent: 0 };
}
