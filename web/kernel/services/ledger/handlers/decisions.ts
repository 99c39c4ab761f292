// Handles queries about a job's fold: decided and undecided items, input batches and contributions.
import {
  longItemsPerReplyMax,
  batchesPerReplyMax,
  teamContributionsMax,
  type TeamContribution,
} from '../../../../protocol/contracts/ledger.ts';
import type { VectorClock } from '../../../../protocol/jobs/ledger-event.ts';
import { batchEnd } from '../fold/append-chain.ts';
import type { LedgerHandlerDeps, LedgerHandlers } from './handler-deps.ts';

/** The contract's limits for one reply. */
const spansMax = 10_000;
const contributorsMax = 1_000;

export function decisionHandlers(
  deps: LedgerHandlerDeps,
): LedgerHandlers<
  | 'listDecided'
  | 'listUndecided'
  | 'getFold'
  | 'listWithdrawn'
  | 'listTeamContributions'
  | 'listDonorWork'
  | 'listBatches'
  | 'listEffectiveAppends'
> {
  const {
    context,
    store,
    members,
    donorWork,
    router,
    bundles,
    locator,
    publisher,
    whenLoaded,
    logOf,
  } = deps;
  return {
    listDecided: async ({ job, from, end = Infinity, max: requestedMax, view }) => {
      const root = await logOf(job);
      const max = Math.min(requestedMax, spansMax);
      if (view === 'local') return { spans: router.decidedHere(root, from, max) };
      const isFlat = view === 'root' || root.fold.leases.version === 0;
      const spans = isFlat
        ? root.fold.decidedSpans(from, max, end)
        : await bundles.decidedSpans(root, [from, end], max);
      await locator.hintResults(root, spans, view === 'root');
      return { spans };
    },
    listUndecided: async ({ job, from, end, max, scope = 'job' }) => {
      const root = await logOf(job);
      const until = end ?? root.fold.items;
      const folds = router.logsOf(root, [from, until]).map(({ fold }) => fold);
      const long = folds.flatMap((fold) => fold.longItems(from, until, longItemsPerReplyMax));
      const undecided = router.undecided(root, [from, until], Math.min(max, spansMax), scope);
      return {
        undecided,
        ...(scope === 'runnable' && {
          preempted: folds.flatMap((fold) => fold.preemptedItems(from, until)),
          ...router.talliesOf(root),
        }),
        long: long.toSorted((a, b) => a.item - b.item).slice(0, longItemsPerReplyMax),
        ...(scope === 'queueable' && { partItemsMin: router.partItemsMin(root) }),
      };
    },
    getFold: async ({ job }) => {
      const { fold, clock } = await logOf(job);
      return {
        contributors: fold.contributors(contributorsMax),
        surplusItems: fold.surplus,
        clock: clock.toRecord() as VectorClock,
        unloadable: fold.unloadable,
        loadError: fold.loadError,
        settingVersion: fold.settings.version,
        round: fold.round,
        items: fold.items,
        open: fold.open,
        tail: fold.tail,
      };
    },
    listWithdrawn: async ({ job, within }) => ({
      ranges: (await logOf(job)).fold.withdrawnRanges(within),
    }),
    listBatches: async ({ job, from, end, waitMs }) => {
      const log = await logOf(job);
      if (waitMs !== undefined)
        await publisher.waitUntil(() => log.fold.items >= end || !log.fold.open, waitMs);
      const { batches, items } = log.fold;
      const touching = batches.filter((batch) => batch.first < end && batchEnd(batch) > from);
      await locator.hintObjects(
        log,
        touching.flatMap(({ input }) => (input.kind === 'range' ? [] : [input.object])),
      );
      return { batches: touching.slice(0, batchesPerReplyMax), items };
    },
    listEffectiveAppends: async ({ job, batches }) => {
      const counting = new Set((await logOf(job)).fold.batches.map(({ batch }) => batch));
      return { counting: batches.filter((batch) => counting.has(batch)) };
    },
    listDonorWork: async () => {
      await whenLoaded();
      const identities = new Set([context.self, ...members.others].map(({ identity }) => identity));
      const work = [...store.index.logs()].flatMap((root) =>
        donorWork.update(root, router.logsOf(root)),
      );
      return { work: work.filter(({ identity }) => identities.has(identity)) };
    },
    listTeamContributions: async () => {
      await whenLoaded();
      const contributions: TeamContribution[] = [];
      for (const { id: job, fold } of store.index.logs())
        for (const contribution of fold.teamContributions())
          if (contributions.length < teamContributionsMax)
            contributions.push({ job, ...contribution });
      return { contributions };
    },
  };
}
