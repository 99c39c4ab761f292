// Handles requests that create, list, find and replicate jobs.
import type { JobId } from '../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { validateJob } from '../events/validation.ts';
import { verifyJob, signJob } from '../events/signatures.ts';
import type { LedgerHandlerDeps, LedgerHandlers } from './handler-deps.ts';

export function jobHandlers(
  deps: LedgerHandlerDeps,
): LedgerHandlers<'jobs' | 'finds' | 'objects' | 'replicas' | 'aliases'> {
  const {
    store,
    members,
    roles,
    publisher,
    groups,
    locator,
    finder,
    replication,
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
  return {
    jobs: {
      insert: async (signed, call) => {
        await whenLoaded(call);
        const before = store.size;
        const opened = unwrap(await verifyJob(platform, signed));
        // The limit applies only to jobs from their submitter. A forwarded job was accepted
        // elsewhere, so every member should have it.
        const tooMany =
          call.identity === opened.manifest.submitter && store.get(opened.id) === undefined;
        const reason = tooMany ? store.submitLimitError(call.identity) : undefined;
        if (reason !== undefined) throw new FaultError('overloaded', reason);
        const { id } = unwrap(await store.storeVerifiedJob(opened));
        if (store.size > before && isOutsider(call))
          void members.broadcast((peer) => sendJob(peer, signed));
        return { job: id };
      },
      query: async () => {
        await whenLoaded();
        return { jobs: publisher.jobs() };
      },
      get: async ({ job }, call) => {
        const log = await logOf(job, call);
        if (log.denial !== undefined && !call.local) throw new FaultError('refused', log.denial);
        if (call.local) await locator.hintObjects(log, log.inputs());
        return log.signed;
      },
      lookup: async ({ submitter }, call) => {
        await whenLoaded(call);
        return { jobs: finder.jobsOf(submitter).map(({ id }) => id) };
      },
      create: async ({ manifest }) => {
        await whenLoaded();
        if (manifest.submitter !== self.identity)
          throw new FaultError(
            'refused',
            "The job's submitter does not match this tab's identity.",
          );
        const refusal =
          validateJob(manifest, self.network, platform.clock.wall()) ??
          store.restrictions.refusalReason('submit', self.identity, manifest);
        if (refusal !== undefined) throw new FaultError('refused', refusal);
        const tooMany = store.submitLimitError(self.identity);
        if (tooMany !== undefined) throw new FaultError('overloaded', tooMany);
        const log = unwrap(await store.storeVerifiedJob(unwrap(await signJob(platform, manifest))));
        const acknowledged = await members.broadcast((peer) => sendJob(peer, log.signed));
        return { job: log.id, acknowledged };
      },
    },
    finds: {
      lookup: async ({ job }, call) => {
        if (isOutsider(call)) return (await logOf(job, call)).signed;
        await whenLoaded(call);
        const log = await finder.find(job);
        roleChanged(log);
        await locator.hintObjects(log, log.inputs());
        return log.signed;
      },
      query: async ({ submitter }, call) => {
        await whenLoaded(call);
        if (!isOutsider(call)) await finder.findAll(submitter);
        return { jobs: finder.latestOf(submitter) };
      },
    },
    objects: {
      get: async ({ job, resultsFrom = Infinity }) => {
        const log = await permittedLogOf(job);
        const results = Array.from(log.computed(resultsFrom), ({ event: { body } }) => ({
          id: body.result,
          bundledIn: body.shard?.groups,
        }));
        return { inputs: [...new Set(log.inputs())], results, next: log.size };
      },
    },
    replicas: {
      get: async ({ job }) => {
        const log = await permittedLogOf(job);
        return { ...replication.roleIn(log), homes: [...log.fold.homes] };
      },
      update: async ({ job }) => ({ groups: await replication.syncHomes(await logOf(job)) }),
      create: async ({ job, group, peer }) => {
        if (!(await groups.sync(await permittedLogOf(job), group, peer)))
          throw new FaultError('unreachable', 'The peer did not accept the job.');
        return {};
      },
    },
    aliases: { query: () => ({ groups: roles.view?.answersFor ?? [self.group()] }) },
  };
}
