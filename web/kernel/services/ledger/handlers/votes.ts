// Handles queries about checked jobs: the status of donors, open votes and pending checks.
import { checksPerReplyMax, donorRecordsMax } from '../../../../protocol/jobs/votes.ts';
import { reliableDonors } from '../voting/reliable-donors.ts';
import type { LedgerHandlerDeps, LedgerHandlers } from './handler-deps.ts';

export function voteHandlers(
  deps: LedgerHandlerDeps,
): LedgerHandlers<
  | 'listReputations'
  | 'getReputation'
  | 'listReliableDonors'
  | 'getVotes'
  | 'listPendingChecks'
  | 'pickSpotCheck'
> {
  const { store, router, bundles, whenLoaded, logOf } = deps;
  const { self } = deps.context;
  return {
    listReputations: async ({ job }) => {
      const { votes } = (await logOf(job)).fold;
      return {
        donors: votes?.donors().slice(0, donorRecordsMax) ?? [],
        evidence: votes?.evidence() ?? [],
        findings: votes?.findings() ?? null,
      };
    },
    getReputation: async ({ job, identity, at }) => {
      const root = await logOf(job);
      const log = at === undefined ? root : router.logAt(root, at);
      return (
        log?.fold.votes?.donorStatus(identity) ?? {
          identity,
          agreed: 0,
          known: false,
          convicted: false,
          again: 0,
        }
      );
    },
    listReliableDonors: async () => {
      await whenLoaded();
      const own = [...store.index.logs()].filter(
        ({ manifest }) => manifest.submitter === self.identity,
      );
      const convicted = new Set(own.flatMap((log) => bundles.convictedIn(log)));
      return {
        known: reliableDonors(own.flatMap(({ fold }) => fold.votes?.donors() ?? [])).filter(
          (identity) => !convicted.has(identity),
        ),
      };
    },
    getVotes: async ({ job, ...part }) => {
      const root = await logOf(job);
      const { fold } = router.logAt(root, part) ?? root;
      return {
        votes: fold.votes?.voteStatusOf(part) ?? null,
        decided: fold.isDecided(...part.range),
      };
    },
    listPendingChecks: async ({ job }) => {
      const root = await logOf(job);
      const comparisons = router
        .logsOf(root)
        .flatMap(({ fold }) => fold.votes?.comparisonsOf(self.identity) ?? []);
      const closing = root.fold
        .closingChecks()
        .filter((check) => router.logAt(root, check) === root);
      const ties = router
        .logsOf(root)
        .flatMap(
          (log) =>
            log.fold.votes
              ?.tiesOf(self.identity)
              .filter(
                (tie) =>
                  router.logAt(root, tie) === log &&
                  root.fold.withdrawnRanges(tie.range).length === 0,
              ) ?? [],
        );
      return {
        closing,
        ties: ties.slice(0, checksPerReplyMax),
        comparisons: comparisons.slice(0, checksPerReplyMax),
      };
    },
    pickSpotCheck: async ({ job, share }) => ({
      part: (await logOf(job)).fold.votes?.pickUnconfirmed(share, self.identity) ?? null,
    }),
  };
}
