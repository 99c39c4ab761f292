// The voting rules of jobs before manifest version 4. Do not change them: stored events were written
// under these rules, and must always fold to the same results. Pure.
import { opinionOf } from './part-results.ts';
import type { VotingRules } from './voting-rules.ts';

export const legacyVotingRules: VotingRules = {
  convictsByOneVote: true,
  splitsTies: false,
  mayConvict: () => true,
  differingMin: (donors) => Math.min(5, Math.max(3, donors)),
  failsWhole(part, results, agreeingSets, differingMin) {
    if (agreeingSets[0]!.length > 1 || agreeingSets.length < differingMin) return false;
    const rejectAll = results.filter((own) =>
      results.every((other) => other === own || opinionOf(part, own, other) === false),
    );
    return rejectAll.length >= 2;
  },
  countsAlone: () => true,
  needsSeal: () => false,
  awaitsSubmitter: () => false,
  formerAgreement: () => [],
};
