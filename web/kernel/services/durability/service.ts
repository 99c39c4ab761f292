// The durability service decides when data is safe, and has copies made in other groups and on store
// nodes. Within a group, the blocks service then spreads and repairs them.
import { storeNodeCache } from '../../../platform/requests/find-store-nodes.ts';
import type { JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { unreachable } from '../../../lib/unreachable.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { GroupHandover } from './group-handover.ts';
import { JobBackup } from './job-backup.ts';
import { ResultPolicy } from './result-policy.ts';
import { handOverSoleCopies } from './sole-copies.ts';
import { Targets } from './targets.ts';
import { UploadPolicy } from './upload-policy.ts';
import { UploadQueue } from './upload-queue.ts';

export const durabilityService: ServiceFactory<typeof durabilityContract> = (context) => {
  const isStoreNode = context.platform.profileRole === 'store';
  const targets = new Targets(context);
  const storeNodes = storeNodeCache(context);
  const queue = new UploadQueue(context.scope, context.platform.storage, targets);
  const uploads = new UploadPolicy(context, targets, queue);
  const results = new ResultPolicy(context, targets);
  const backups = new Map<JobId, JobBackup>();
  const handover = new GroupHandover(context, targets);
  let isLedgerLoaded = false;

  function onJobs(jobs: readonly JobSummary[]): void {
    for (const job of jobs) {
      backups.get(job.id)?.update(job);
      if (backups.has(job.id)) continue;
      const backup = new JobBackup(context, targets, storeNodes, job);
      backups.set(job.id, backup);
      // Of the ended jobs on disk, only a store node may still lack something.
      if (isLedgerLoaded ? !job.archived : isStoreNode || !hasEnded(job)) backup.schedule();
    }
    isLedgerLoaded = true;
    if (backups.size === jobs.length) return;
    const listed = new Set(jobs.map(({ id }) => id));
    // An archived job still needs the copies that are under way.
    for (const [id, backup] of backups)
      if (!listed.has(id) && !backup.isFetching) backups.delete(id);
  }

  return {
    contract: durabilityContract,
    handlers: {
      ensureCopies: (subject) => {
        switch (subject.kind) {
          case 'file':
            return uploads.ensureFile(subject);
          case 'job': {
            const job = backups.get(subject.id)?.job;
            // The ledger publishes a new job after a moment.
            return job === undefined ? { level: 'local', isPending: true } : uploads.ensureJob(job);
          }
          case 'result':
            return results.ensureResult(subject);
          case 'bundle':
            return results.ensureBundle(subject);
          default:
            return unreachable(subject);
        }
      },
      getJobStatus: ({ job }) => uploads.statusOf(job),
      handOverSoleCopies: async () => ({
        soleCopies: await handOverSoleCopies(context, targets),
      }),
    },
    start: () => {
      void queue.load();
      context.watch(ledgerContract, 'jobs', ({ jobs }) => onJobs(jobs));
      context.watch(ledgerContract, 'removed', ({ job }) => {
        backups.get(job)?.drop();
        backups.delete(job);
      });
      if (!isStoreNode) handover.start();
    },
  };
};
