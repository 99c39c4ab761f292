// Implements `lull jobs`.
import { count } from '../../data/text/format.ts';
import type { Job } from '../../client/api/types.ts';
import type { ListCommand } from '../commands/jobs.ts';
import { statusLine } from '../output/job-status.ts';
import { exitCodes, withNet, type CommandContext } from '../command-context.ts';
import { formatColumns } from '../output/text-table.ts';

export function listJobs(command: ListCommand, context: CommandContext): Promise<number> {
  return withNet(command, context, async (net) => {
    const jobs = await net.findJobs();
    await context.stdout.write(
      command.json ? jobs.map((job) => statusLine(job, net)).join('') : tableOf(jobs),
    );
    return exitCodes.success;
  });
}

function tableOf(jobs: readonly Job[]): string {
  if (jobs.length === 0) return 'No jobs of this identity were found on any online peer.\n';
  const rows = jobs.map(
    ({ id, name, state, createdAt, progress: { committed, failed, items } }) => [
      id,
      name,
      state,
      // Swedish dates are in ISO order, in the local time zone.
      new Date(createdAt).toLocaleString('sv', { dateStyle: 'short', timeStyle: 'short' }),
      ...[committed, failed, items].map((amount) => count(amount)),
    ],
  );
  return `${formatColumns([['ID', 'Name', 'State', 'Submitted', 'Done', 'Failed', 'Items'], ...rows], 4)}\n`;
}
