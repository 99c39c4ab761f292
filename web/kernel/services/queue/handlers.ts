// Handles the queue's requests: records, locks, hints, checkpoints and this tab's claims.
import type { JobId, PeerId, RecordId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { isBarred } from '../../../protocol/contracts/ledger.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import type { Handlers } from '../../../platform/service.ts';
import { labelMessages } from './records/appender.ts';
import { recordViewsOf } from './record-views.ts';
import { fetchRemoteCheckpoints } from './checkpoints/remote-checkpoints.ts';
import type { QueueDeps } from './queue-deps.ts';
import { recordsPerPageMax } from './record-sync.ts';

const headStartMs = 1_500;

export function queueHandlers(deps: QueueDeps): Handlers<typeof queueContract> {
  const { context, records, jobs, holder, claimant, appender, hints, checkpoints } = deps;
  const { runs, announcer, whenLoaded, changed, appended, remove } = deps;
  const { clock } = context.platform;

  /**
   * Only the successor is notified immediately that the part is free. If it does not claim it, the
   * others are notified a little later.
   */
  function giveHeadStart(record: RecordId, successor: PeerId): void {
    hints.withhold(record);
    context.tell(
      queueContract.hintClaims,
      { owned: [], released: [record], ended: [], isSuccessor: true },
      successor,
    );
    clock.after(headStartMs, () => claimant.ownerOf(record) === null && hints.released(record));
  }

  return {
    appendParts: async ({ job, round, ranges }) => {
      await whenLoaded();
      return appender.append(job, round, ranges);
    },
    announceParts: async (labels, call) => {
      await whenLoaded();
      await jobs.awaitInput(
        labels.job,
        Math.max(0, ...labels.functions.map(({ range }) => range[1])),
      );
      const { kept, refused, why, added } = await holder.insert(labels, call.identity, call.local);
      // A lineage begins with its author's peer id.
      if (!labels.lineage.startsWith(call.from)) runs.onForwarded(added);
      if (added.length > 0) appended();
      return { kept, refused, why };
    },
    listRecords: ({ job }) => ({ records: recordViewsOf(deps, job) }),
    pullLabels: ({ after, max }) => {
      const page = records.page(after, Math.min(max, recordsPerPageMax), (job) => {
        const summary = jobs.get(job);
        return summary !== undefined && !hasEnded(summary);
      });
      return {
        appends: labelMessages(page.map(({ id, record }) => ({ id, record, slice: null }))),
      };
    },
    deleteRecord: async ({ record, fence }, call) => {
      await whenLoaded();
      const entry = records.get(record);
      if (entry !== undefined && holder.mayEnd(record, call.from, fence)) remove([record], true);
      return {};
    },
    acquireLock: async ({ record }, call) => {
      await whenLoaded();
      const job = records.get(record)?.record.job;
      const summary = job === undefined ? undefined : jobs.get(job);
      return summary !== undefined && isBarred(call.identity, summary)
        ? { granted: false, why: 'ended', retryMs: 0, owner: null }
        : holder.lock(record, call.from);
    },
    renewLocks: async ({ locks }, call) => {
      await whenLoaded();
      return { renewed: holder.renew(locks, call.from) };
    },
    releaseLocks: async ({ locks }, call) => {
      await whenLoaded();
      const released = await holder.release(locks, call.from);
      if (released.length > 0) changed();
      return {};
    },
    hintClaims: ({ owned, released, ended, isSuccessor }, call) => {
      claimant.onHints(call.from, owned, released, isSuccessor);
      // Hints are advisory: a holder of the record ignores them, and if an owner is known, only
      // the owner can end the record.
      const finished = ended.filter((id) => {
        const entry = records.get(id);
        const owner = claimant.ownerOf(id);
        return (
          entry !== undefined && !holder.holds(entry) && (owner === null || owner === call.from)
        );
      });
      if (finished.length > 0) remove(finished, true);
      if (isSuccessor) appended();
      else if (released.length > 0) changed();
      return {};
    },
    announceRuns: async ({ runs: announced }, { from, local }) => {
      await whenLoaded();
      const hasFewer = announced.length < runs.of(from).length;
      claimant.onSuperseded(runs.replace(from, announced));
      if (local) announcer.announce(announced);
      if (hasFewer) changed();
      return {};
    },
    listRunners: ({ job, item, round }) => ({ peers: runs.runnersOf(job, item, round) }),
    recordCheckpoint: async (fresh) => ({ kept: await checkpoints.announce(fresh) }),
    storeCheckpoint: async (checkpoint, call) => {
      await whenLoaded();
      await checkpoints.accept(checkpoint, call);
      return {};
    },
    listCheckpoints: async ({ job, range }) => {
      await whenLoaded();
      return { checkpoints: checkpoints.of(job, range) };
    },
    findCheckpoints: async ({ job, range }) =>
      checkpoints.queryGroup(
        job,
        range,
        jobs.get(job)?.sharding && (await fetchRemoteCheckpoints(context, job, range)),
      ),
    setLocalCheckpoint: async (fresh) => {
      await whenLoaded();
      await checkpoints.replaceLocal(fresh);
      return {};
    },
    listLocalCheckpoints: async ({ job, range: [first, end] }) => {
      await whenLoaded();
      return {
        checkpoints: checkpoints.localOf(job).filter(({ item }) => first <= item && item < end),
      };
    },
    getTrail: (head) => ({ checkpoints: checkpoints.trail(head) }),
    findTrail: async (head) => ({ checkpoints: await checkpoints.queryGroupTrail(head) }),
    claim: async ({ jobs: requested, delaysMs = [] }) => {
      await whenLoaded();
      const open = requested.filter((job) => {
        const summary = jobs.get(job);
        return summary === undefined || !hasEnded(summary);
      });
      const delayMsOf = (job: JobId) => delaysMs[requested.indexOf(job)] ?? 0;
      const { claim, tried } = await claimant.claim(open, delayMsOf);
      const abandoned = claim && runs.abandonedIn(claim);
      return {
        claim: abandoned ? { ...claim, abandoned } : claim,
        tried,
        waiting: claimant.waiting(open),
      };
    },
    listClaims: () => ({ claims: claimant.list() }),
    endClaim: ({ record, how, avoidMs, successor }) => {
      claimant.end(record, how, avoidMs ?? 0);
      if (how === 'done') remove([record], true);
      else changed();
      if (how === 'release' && successor !== undefined) giveHeadStart(record, successor);
      return {};
    },
  };
}
