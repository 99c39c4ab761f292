// Implements `lull jobs`.
import { bytes, count } from '../../data/text/format.ts';
import type { Job, StorageUse } from '../../client/api/types.ts';
import type { ListCommand } from '../commands/jobs.ts';
import { localTime, statusLine } from '../output/job-status.ts';
import { exitCodes, withNet, type CommandContext } from '../command-context.ts';
import { formatColumns } from '../output/text-table.ts';
import { doneCount, totalCount } from '../../protocol/jobs/item-counts.ts';

export function listJobs(command: ListCommand, context: CommandContext): Promise<number> {
  return withNet(command, context, async (net) => {
    const jobs = await net.findJobs();
    await context.stdout.write(
      command.json
        ? jobs.map((job) => statusLine(job, net)).join('')
        : tableOf(jobs, await net.storage()),
    );
    return exitCodes.success;
  });
}

function tableOf(jobs: readonly Job[], stored: StorageUse): string {
  if (jobs.length === 0) return 'No jobs of this identity were found on any online peer.\n';
  const rows = jobs.map(({ id, name, state, createdAt, expiresAt, progress }) => [
    id,
    name,
    state,
    localTime(createdAt),
    ...[doneCount(progress), progress.failed, totalCount(progress)].map((amount) => count(amount)),
    localTime(expiresAt),
    stored.jobs[id] ? bytes(stored.jobs[id]) : 'nothing online',
  ]);
  return `${formatColumns([['ID', 'Name', 'State', 'Submitted', 'Done', 'Failed', 'Items', 'Kept until', 'Stored'], ...rows], 4)}\n`;
}
