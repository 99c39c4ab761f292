// Handles requests that create, list, find and replicate jobs.
import { anySucceeds } from '../../../../lib/async/any-succeeds.ts';
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { FaultError, unwrap, type Outcome } from '../../../../lib/outcome.ts';
import { jobsMax } from '../../../../protocol/limits.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import { isReleased } from '../../../../protocol/objects/retention.ts';
import { validateJob } from '../events/validation.ts';
import { verifyJob, signJob } from '../events/signatures.ts';
import type { LedgerHandlerDeps, LedgerHandlers } from './handler-deps.ts';
import { JobLog } from '../storage/job-log.ts';

/** A later refusal becomes the job's activity instead of an error. */
const refusalWaitMs = 2_000;

export function jobHandlers(
  deps: LedgerHandlerDeps,
): LedgerHandlers<
  | 'storeJob'
  | 'listJobs'
  | 'fetchJob'
  | 'listJobIds'
  | 'createJob'
  | 'loadJobs'
  | 'listJobStates'
  | 'findJob'
  | 'findJobs'
  | 'listObjects'
  | 'getReplicaRole'
  | 'syncReplicas'
  | 'syncWithGroup'
  | 'listRepresentedGroups'
> {
  const {
    store,
    members,
    roles,
    publisher,
    groups,
    locator,
    finder,
    replication,
    history,
    releases,
    whenLoaded,
    logOf,
    isOutsider,
    roleChanged,
    sendJob,
  } = deps;
  const { platform, self } = deps.context;
  const permittedLogOf = async (job: JobId) => {
    const log = await logOf(job);
    if (log.denial !== undefined) throw new FaultError('refused', log.denial);
    return log;
  };

  /** Sends a new job to the members. @throws FaultError if it exceeds a quota on all donors */
  async function announce(log: JobLog): Promise<number> {
    const replies = new Map<PeerId, Promise<Outcome<unknown>>>();
    const send = (peer: PeerId) => {
      if (!replies.has(peer)) replies.set(peer, sendJob(peer, log.signed));
      return replies.get(peer)!;
    };
    const acknowledged = await members.broadcast(send);
    // Visitors hold too few jobs to judge. A member without an offer yet may be a donor.
    const known = members.donors();
    const judges = known.length > 0 ? known : members.alive().filter(({ offer }) => offer === null);
    const refusals: string[] = [];
    const verdicts = judges.map(async ({ peer }) => {
      const reply = await send(peer);
      if (!reply.ok && reply.fault.subcode === 'job-quota') refusals.push(reply.fault.message);
      return reply.ok;
    });
    await waitAtMost(
      platform.clock,
      refusalWaitMs,
      anySucceeds(verdicts).then(() => undefined),
    );
    if (refusals.length > 0 && refusals.length === judges.length)
      throw new FaultError('overloaded', refusals[0]!, 'job-quota');
    return acknowledged;
  }

  async function create(manifest: JobManifest) {
    const tooMany = store.submitLimitError(self.identity);
    if (tooMany !== undefined) throw new FaultError('overloaded', tooMany, 'job-quota');
    if (!members.keepsHistory) await releases.findRoom(self.identity);
    const log = unwrap(await store.storeVerifiedJob(unwrap(await signJob(platform, manifest))));
    log.markLoaded();
    return { job: log.id, acknowledged: await announce(log) };
  }

  return {
    storeJob: async (signed, call) => {
      await whenLoaded(call);
      const opened = unwrap(await verifyJob(platform, signed));
      const isNew = store.index.held(opened.id) === undefined;
      // The limit applies only to jobs from their submitter. A forwarded job was accepted
      // elsewhere, so every member should have it.
      const tooMany = call.identity === opened.manifest.submitter && isNew;
      const reason = tooMany ? store.submitLimitError(call.identity) : undefined;
      if (reason !== undefined) throw new FaultError('overloaded', reason, 'job-quota');
      if (isNew && !members.keepsHistory) await releases.findRoom(opened.manifest.submitter);
      const { id } = unwrap(await store.storeVerifiedJob(opened));
      if (isNew && isOutsider(call)) void members.broadcast((peer) => sendJob(peer, signed));
      return { job: id };
    },
    listJobs: async ({ job }) => {
      await whenLoaded();
      if (job === undefined) return { jobs: publisher.jobs() };
      const log = await store.open(job);
      return {
        jobs: log === undefined || log.scope !== undefined ? [] : [publisher.summaryOf(log)],
      };
    },
    fetchJob: async ({ job }, call) => {
      if (isOutsider(call)) await history.readThrough(job);
      const log = await logOf(job, call);
      if (log.denial !== undefined && !call.local) throw new FaultError('refused', log.denial);
      if (call.local) await locator.hintObjects(log, log.inputs());
      return log.signed;
    },
    listJobIds: async (selection, call) => {
      await whenLoaded(call);
      const others = isOutsider(call) ? await history.listOthers(selection) : [];
      const own = finder.jobsOf(selection).map(({ id }) => id);
      return { jobs: [...new Set([...others, ...own])].slice(0, jobsMax) };
    },
    createJob: async ({ manifest }) => {
      await whenLoaded();
      if (manifest.submitter !== self.identity)
        throw new FaultError('refused', "The job's submitter does not match this tab's identity.");
      const refusal =
        validateJob(manifest, self.network, platform.clock.wall()) ??
        store.restrictions.refusalReason('submit', self.identity, manifest);
      if (refusal !== undefined) throw new FaultError('refused', refusal);
      try {
        return await create(manifest);
      } catch (error) {
        // Its code and input are stored already, and visitors may have accepted it.
        const deletion = {
          subject: manifest.nonce,
          expires: manifest.expires,
          softExpiry: manifest.softExpiry,
          state: 'deleted',
        } as const;
        if (error instanceof FaultError && error.subcode === 'job-quota')
          await deps.context.ask(blocksContract.updateRetentionRecord, deletion);
        throw error;
      }
    },
    loadJobs: async (selection) => {
      await whenLoaded();
      await history.load(selection);
      return {};
    },
    listJobStates: async () => {
      await whenLoaded();
      const full = store.index
        .select()
        .filter((job) => !(job instanceof JobLog && roles.isPartial(job)));
      return { jobs: full.map(({ id, state, size }) => ({ id, state, events: size })) };
    },
    findJob: async ({ job }, call) => {
      if (isOutsider(call)) return (await logOf(job, call)).signed;
      await whenLoaded(call);
      await history.readThrough(job);
      const log = await finder.find(job);
      roleChanged(log);
      await locator.hintObjects(log, log.inputs());
      return log.signed;
    },
    findJobs: async ({ submitter, background }, call) => {
      await whenLoaded(call);
      const unfinished = background && !platform.storage.durable;
      if (!isOutsider(call)) await finder.findAll({ submitter, ...(unfinished && { unfinished }) });
      return { jobs: finder.latestOf(submitter) };
    },
    listObjects: async ({ job, resultsFrom = Infinity }) => {
      const log = await permittedLogOf(job);
      const results = Array.from(log.computed(resultsFrom), ({ event: { body } }) => ({
        id: body.result,
        items: body.range,
        bundledIn: body.shard?.groups,
      })).filter(({ items }) => !isReleased(log.release, items));
      return { inputs: [...new Set(log.inputs(log.release))], results, next: log.size };
    },
    getReplicaRole: async ({ job }) => {
      const log = await permittedLogOf(job);
      return { ...replication.roleIn(log), homes: [...log.fold.homes] };
    },
    syncReplicas: async ({ job }) => ({ groups: await replication.syncHomes(await logOf(job)) }),
    syncWithGroup: async ({ job, group, peer }) => {
      if (!(await groups.sync(await permittedLogOf(job), group, peer)))
        throw new FaultError('unreachable', 'The peer did not accept the job.');
      return {};
    },
    listRepresentedGroups: () => ({ groups: roles.view?.answersFor ?? [self.group()] }),
  };
}
