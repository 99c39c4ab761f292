// Describes a job's queue to other services: its records, and the runs that have outlived theirs.
import type { JobId } from '../../../lib/ids.ts';
import { recordsPerJobMax } from '../../../protocol/limits.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import type { KnownRun } from './claims/run-table.ts';
import type { QueueDeps } from './queue-deps.ts';

export function recordViewsOf(
  { context, records, group, holder, claimant, runs }: QueueDeps,
  job: JobId,
): RecordView[] {
  const now = context.scope.now();
  const recorded = records.ofJob(job).flatMap((entry): RecordView[] => {
    const {
      id,
      record: { range, round, lineage, holders },
    } = entry;
    const run = runs.get(id);
    const owner =
      run?.owner ?? claimant.ownerOf(id) ?? (holder.holds(entry) ? holder.ownerOf(id) : null);
    if (owner === null && runs.isSuperseded(id)) return [];
    const isLost = () => group.holdersLost(holders, now) || claimant.isLost(id);
    const state = owner !== null ? 'claimed' : isLost() ? 'lost' : 'waiting';
    return [
      {
        record: id,
        range: [...range],
        round,
        lineage,
        holders,
        state,
        owner,
        ...(run && { run: phaseOf(run) }),
      },
    ];
  });
  const unrecorded = runs.ofJob(job).filter(({ record }) => records.get(record) === undefined);
  return [...recorded, ...unrecorded.map(viewOfRun)].slice(0, recordsPerJobMax);
}

const phaseOf = ({ isPaused }: KnownRun) => (isPaused ? 'paused' : 'running');

function viewOfRun(run: KnownRun): RecordView {
  const { record, range, round, owner } = run;
  return {
    record,
    range,
    round,
    lineage: '',
    holders: [],
    state: 'claimed',
    owner,
    run: phaseOf(run),
  };
}
