// Handles requests that write, receive and synchronise events.
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import type { Call } from '../../../../platform/service.ts';
import { milestonesOf } from '../milestones.ts';
import {
  replyToClocks,
  forkedActors,
  forkedEvents,
  type ClocksRequest,
} from '../sync/clock-exchange.ts';
import type { LedgerHandlerDeps, LedgerHandlers } from './handler-deps.ts';

const pushWaitMs = 2_000;

export function eventHandlers(
  deps: LedgerHandlerDeps,
): LedgerHandlers<
  | 'listComputedParts'
  | 'listMilestones'
  | 'createEvent'
  | 'storeEvents'
  | 'exchangeClocks'
  | 'compareTreeNode'
  | 'compareAuthors'
  | 'fetchForkedEvents'
> {
  const {
    store,
    members,
    roles,
    router,
    writer,
    tree,
    antiEntropy,
    replication,
    relations,
    history,
    releases,
    whenLoaded,
    logOf,
    isOutsider,
    passOn,
  } = deps;
  const { platform, self } = deps.context;

  /**
   * The caller merges the copies, so this tab would otherwise never see that they were concurrent.
   * Between members that have stayed in touch, that only means that events are in flight.
   */
  function recordConcurrency({ clocks }: ClocksRequest, { from }: Call): void {
    const group = members.isNew(from)
      ? self.group()
      : roles.view?.neighbours.find((other) => other.members.some(({ peer }) => peer === from))
          ?.group;
    if (group === undefined) return;
    for (const { job, clock } of clocks) {
      const log = store.index.get(job);
      if (log === undefined || log.isExcerpt || roles.isPartial(log)) continue;
      const theirs = IntervalClock.from(clock);
      if (log.clock.relation(theirs) === 'concurrent') relations.record(group, log, theirs);
    }
  }

  return {
    listComputedParts: async ({ job, from }) => (await logOf(job)).parts(from),
    listMilestones: async ({ job, from }) => milestonesOf(await logOf(job), from),
    createEvent: async ({ job, body, acknowledged, at }) => {
      const log = router.logFor(await logOf(job), body);
      if (log === undefined)
        throw new FaultError('refused', 'These items are no longer leased to this group.');
      const written = unwrap(await writer.write(log, body, acknowledged, at));
      if (body.kind === 'setting')
        await waitAtMost(platform.clock, pushWaitMs, replication.push(log));
      else if (body.kind === 'withdrawn') void replication.push(log);
      return written;
    },
    storeEvents: async ({ job, ...chunk }, call) => {
      const log = await logOf(job, call);
      const { held, fresh, freshIds, refused } = unwrap(
        await store.events.storeChunk(log, chunk, call.from),
      );
      const isForGroup = roles.isPartial(log) || roles.standbyRank(log) !== undefined;
      if (fresh > 0 && (isOutsider(call) || (call.local && isForGroup))) passOn(log, freshIds);
      return { held, refused: refused.map(({ at, why }) => ({ at, why: why.slice(0, 200) })) };
    },
    exchangeClocks: async (request, call) => {
      await whenLoaded(call);
      const { window, over } = request;
      if (isOutsider(call) && window?.after && window.after === window.until)
        await history.readThrough(window.after);
      recordConcurrency(request, call);
      const reply = await replyToClocks(store, request);
      void releases.onOver(over);
      if (reply.same) antiEntropy.markInSync(call.from);
      return members.keepsHistory ? reply : { ...reply, lazy: true };
    },
    compareTreeNode: async ({ prefix, children }, call) => {
      await whenLoaded(call);
      return { unlike: await tree.differingChildren(prefix, children) };
    },
    compareAuthors: async ({ job, actors }, call) => ({
      actors: forkedActors(await logOf(job, call), actors),
    }),
    fetchForkedEvents: async (request, call) => ({
      events: forkedEvents(await logOf(request.job, call), request),
    }),
  };
}
