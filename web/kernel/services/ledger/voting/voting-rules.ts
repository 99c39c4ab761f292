// The rules of a vote that depend on the manifest's version, as they are today. Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import { differingResultsMax } from '../../../../protocol/limits.ts';
import { quorumOf, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import {
  agreeingSetsOf,
  independentResults,
  votersOf,
  type CheckedPart,
  type DonorResult,
} from './part-results.ts';

export interface VotingRules {
  readonly convictsByOneVote: boolean;
  /** Whether a part without a quorum gets tie-breakers, and is then split down to single items. */
  readonly splitsTies: boolean;
  mayConvict(identity: IdentityId): boolean;
  /** How many different results fail a part, in a job with that many donors. */
  differingMin(donors: number): number;
  /** Whether all items of a part without a quorum fail together. */
  failsWhole(
    part: CheckedPart,
    results: readonly DonorResult[],
    agreeingSets: readonly (readonly DonorResult[])[],
    differingMin: number,
  ): boolean;
  /** Whether an uncontradicted result counts, given that its author has earned trust. */
  countsAlone(result: DonorResult, distrusted: ReadonlySet<IdentityId>): boolean;
  /** Whether the author of an unsealed result may compute an undisputed part again, with a seal. */
  needsSeal(part: CheckedPart, sealers: number): boolean;
  /** Whether the submitter's own machine has sealed a result and not yet revealed it. */
  awaitsSubmitter(part: CheckedPart): boolean;
  /** The set that agreed on the accepted result in `row`, which is not among the winners. */
  formerAgreement(part: CheckedPart, row: number): readonly DonorResult[];
}

export function currentVotingRules(manifest: JobManifest): VotingRules {
  const { submitter, redundancy } = manifest;
  const quorum = quorumOf(manifest);
  return {
    convictsByOneVote: redundancy === 'intervals',
    splitsTies: true,
    mayConvict: (identity) => identity !== submitter,
    differingMin: () => Math.max(differingResultsMax, 2 * quorum - 1),
    failsWhole: () => false,
    // A sealed result has a partner, which may still contradict it.
    countsAlone: ({ event }, distrusted) =>
      !distrusted.has(event.identity) && event.body.opens === undefined,
    // An unsealed result leaves a sealed one without a partner.
    needsSeal: ({ relayed }, sealers) => relayed.size === 0 && sealers > 0 && sealers < quorum,
    awaitsSubmitter: ({ seals, results }) =>
      !results.has(submitter) && [...seals.values()].some(({ identity }) => identity === submitter),
    // An accepted result outlives its verdict, as when its donors come under suspicion.
    formerAgreement: (part, row) =>
      agreeingSetsOf(part, [...votersOf(part).values()])
        .map(independentResults)
        .find((results) => results.some((result) => result.row === row)) ?? [],
  };
}
