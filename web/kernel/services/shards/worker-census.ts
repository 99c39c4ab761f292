// Polls the members of this group for their workers and running parts of a job.
import { intersect, union } from '../../../lib/collections/range-list.ts';
import type { JobId } from '../../../lib/ids.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { ExclusionCode } from '../../../protocol/donors/job-exclusions.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';

const timeoutMs = 1_500;
const willingCodes: readonly string[] = [
  '',
  'about-to',
  'none-free',
  'nothing-wanted',
  'other-jobs',
] satisfies ('' | ExclusionCode)[];

export interface WorkerCensus {
  /** Workers that would run the job, and how many identities they belong to. */
  readonly workers: number;
  readonly identities: number;
  /** Items that are being computed or committed. Parts that wait for a core or a download are not. */
  readonly started: readonly Range[];
  readonly paused: readonly Range[];
  readonly claims: number;
  /** Whether all of these workers are occupied by other jobs. */
  readonly isOccupied: boolean;
}

export const workersOf = ({ status, offer }: Member): number =>
  status === 'alive' ? (offer?.sandbox.workersAllowed ?? 0) : 0;

/** The best guess before the members know the job. */
export function assumeWilling(members: readonly Member[]): WorkerCensus {
  const donors = members.filter((member) => workersOf(member) > 0);
  const workers = donors.reduce((sum, member) => sum + workersOf(member), 0);
  return {
    workers,
    identities: new Set(donors.map(({ identity }) => identity)).size,
    started: [],
    paused: [],
    claims: 0,
    isOccupied: false,
  };
}

export async function takeCensus(
  bus: Bus,
  job: JobId,
  members: readonly Member[],
): Promise<WorkerCensus> {
  const requests = members
    .filter((member) => workersOf(member) > 0)
    .map(async (member) => {
      const reply = await bus.ask(
        schedulerContract.getMemberStatus,
        { job },
        { peer: member.peer, timeoutMs },
      );
      return reply.ok && willingCodes.includes(reply.value.body.excludedBy)
        ? [{ member, ...reply.value.body }]
        : [];
    });
  const willing = (await Promise.all(requests)).flat();
  // A donor that is still loading has no work to lose, and is not to blame for the lack of results.
  const runs = willing
    .flatMap((status) =>
      status.runs.map((run) =>
        status.loading && run.phase === 'fetching' ? { ...run, phase: 'waiting' } : run,
      ),
    )
    .filter(({ phase }) => phase !== 'paused');
  const waiting = new Set(
    runs.filter(({ phase }) => phase === 'waiting').map(({ range }) => range[0]),
  );
  const running = runs.filter(({ phase }) => phase !== 'waiting').map(({ range }) => range);
  const queue = await bus.ask(queueContract.listRecords, { job });
  const records = queue.ok ? queue.value.body.records : [];
  const claimed = records
    .filter(({ state, run }) => state === 'claimed' && run !== 'paused')
    .map(({ range }) => range);
  return {
    ...assumeWilling(willing.map(({ member }) => member)),
    started: union([
      ...claimed.filter(([first]) => !waiting.has(first)),
      // Items that wait in one lineage may be running in another (rule 7).
      ...intersect(union(claimed), running),
    ]),
    paused: union(records.filter(({ run }) => run === 'paused').map(({ range }) => range)),
    claims: runs.length,
    isOccupied:
      willing.length > 0 && willing.every(({ excludedBy }) => excludedBy === 'other-jobs'),
  };
}
