// Reports the progress of one job to an embedding page, which may be anybody's. The page gets
// counts only, and can ask for nothing else.
import { jobId } from '../../lib/ids.ts';
import { doneCount, totalCount } from '../../protocol/jobs/item-counts.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { Job, Lull } from '../api/types.ts';
import type { KernelHost } from '../sdk/host/kernel-host.ts';
import { goneReason } from '../sdk/release/removal.ts';
import { findRetentionRecords } from '../sdk/release/retention-records.ts';
import type { ProgressReport } from '../sdk/remote/port-protocol.ts';

const reportEveryMs = 2_000;
const searchEveryMs = 20_000;

/** Runs for the life of the frame, but rests while nobody can see the page. */
export function reportProgress(
  lull: Lull,
  host: Pick<KernelHost, 'bus' | 'clock'>,
  id: string,
  page: { isVisible(): boolean; send(report: ProgressReport): void },
): void {
  let job: Job | undefined;
  const read = async (): Promise<ProgressReport> => {
    job = (job && lull.job(id)) ?? (await lull.find(id).catch(() => undefined));
    if (job === undefined) {
      const records = await findRetentionRecords(host.bus(), jobId(id));
      if (records.some((record) => goneReason(record, host.clock.wall()) !== ''))
        return { t: 'gone' };
    }
    const isAlone = lull.peers().length <= 1 && lull.groups().length <= 1;
    if (isAlone && !(job && hasEnded(job))) return { t: 'unreachable' };
    return job === undefined ? { t: 'missing' } : reportOf(job);
  };
  const step = async () => {
    // The bus throws if the site has refused this frame.
    if (page.isVisible()) page.send(await read().catch(() => ({ t: 'unreachable' }) as const));
    const isSearching = page.isVisible() && job === undefined;
    host.clock.after(isSearching ? searchEveryMs : reportEveryMs, () => void step());
  };
  void step();
}

function reportOf({ state, activity, progress }: Job): ProgressReport {
  const isActive = state === 'running' || state === 'queued' || state === 'uploading';
  return {
    t: 'progress',
    state: isActive ? (activity.kind === 'waiting' ? 'waiting' : 'running') : state,
    done: doneCount(progress),
    failed: progress.failed,
    items: totalCount(progress),
    etaSeconds: progress.etaSeconds,
  };
}
