// The jobs that run in this tab, one row each. Parts come and go within seconds, and a touch stops
// them all, so a row stays for a while after its job's last part.
import { useEffect, useState } from 'react';
import { bytes, count, duration, formatItemRange } from '../../data/text/format.ts';
import type { Running } from '../../protocol/contracts/executor.ts';
import { TableHead } from '../components/table-head.tsx';
import { useInUse } from '../components/use-held.ts';
import { EmptyState, PeerName, SegmentedBar } from '../components/widgets.tsx';
import { JobDialog } from '../moderation/job-dialog.tsx';
import { useJobSummary, useNow, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';

const lingerMs = 30_000;

/** The jobs of `running` and those that ran recently, in the order in which they appeared. */
function useListedJobs(running: readonly Running[], isInUse: boolean): readonly string[] {
  const [listed, setListed] = useState<readonly string[]>([]);
  const current: readonly string[] = running.map(({ job }) => job);
  if (current.some((job) => !listed.includes(job)))
    setListed([...new Set([...listed, ...current])]);
  const oldestIdle = listed.find((job) => !current.includes(job));
  // Many short jobs would otherwise lengthen the table faster than it shrinks.
  const waitMs = listed.length - new Set(current).size > 2 ? 0 : lingerMs;
  useEffect(() => {
    if (oldestIdle === undefined || isInUse) return;
    const drop = () => setListed((before) => before.filter((job) => job !== oldestIdle));
    const timer = setTimeout(drop, waitMs);
    return () => clearTimeout(timer);
  }, [oldestIdle, isInUse, waitMs]);
  return listed;
}

export function RunningTable() {
  const running = useSnapshot((snapshot) => snapshot.running);
  const now = useNow(1_000, running.value.length > 0);
  const [isInUse, ref] = useInUse();
  const [viewedId, setViewedId] = useState<string | null>(null);
  const viewedJob = useJobSummary(viewedId);
  const listed = useListedJobs(running.value, isInUse || viewedJob !== undefined);
  if (listed.length === 0) {
    return (
      <EmptyState title="No job is running in this tab.">
        <p className="mute sm">
          Have work to do? <Link to="/jobs/new">Submit a job</Link> of your own.
        </p>
      </EmptyState>
    );
  }
  return (
    <div className="scroll" ref={ref}>
      <table>
        <TableHead
          columns={[
            'Job',
            ['From', 'wide'],
            ['Parts', 'wide'],
            'State',
            ['Parts done', 'wide'],
            { unseen: 'More' },
          ]}
        />
        <tbody>
          {listed.map((id) => (
            <JobRow
              key={id}
              id={id}
              runs={running.value.filter(({ job }) => job === id)}
              ageMs={Math.max(0, now - running.atMs)}
              onView={() => setViewedId(id)}
            />
          ))}
        </tbody>
      </table>
      {viewedJob && (
        <JobDialog key={viewedJob.id} job={viewedJob} onClose={() => setViewedId(null)} />
      )}
    </div>
  );
}

function JobRow({
  id,
  runs,
  ageMs,
  onView,
}: {
  id: string;
  runs: readonly Running[];
  ageMs: number;
  onView: () => void;
}) {
  const manifest = useJobSummary(id)?.manifest;
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const shown = runs.find(({ phase }) => phase === 'running') ?? runs[0];
  const items = runs.reduce((sum, run) => sum + run.items, 0);
  const done = runs.reduce((sum, run) => sum + run.finished + (run.progress ?? 0), 0);
  return (
    <tr>
      <td className="job-cell" title={manifest?.name}>
        {manifest === undefined ? '…' : <Link to={`/jobs/${id}`}>{manifest.name}</Link>}
      </td>
      <td className="mute nowrap wide">
        {manifest &&
          (manifest.submitter === own ? 'you' : <PeerName identity={manifest.submitter} />)}
      </td>
      <td className="nowrap wide">
        {shown && formatItemRange(shown.range)}
        {runs.length > 1 ? <div className="mute sm">and {count(runs.length - 1)} more</div> : null}
      </td>
      <td>
        {shown ? <RunState run={shown} ageMs={ageMs} /> : <span className="mute">not running</span>}
      </td>
      <td className="bar-cell wide">
        {shown && (
          <SegmentedBar label={`Parts of ${manifest?.name ?? 'job'}`} value={done / (items || 1)} />
        )}
      </td>
      <td className="num">
        {manifest && (
          <button type="button" className="link sm" onClick={onView}>
            View
          </button>
        )}
      </td>
    </tr>
  );
}

/** @param ageMs how long ago `run` was published */
function RunState({
  run: { phase, paused, throttled, loading, startedAgoMs },
  ageMs,
}: {
  run: Running;
  ageMs: number;
}) {
  if (throttled) return <>waiting for the processor</>;
  if (phase === 'running') return <>started {duration(startedAgoMs + ageMs)} ago</>;
  if (loading !== undefined)
    return (
      <>
        loading {loading.what}
        <div className="mute sm">
          {bytes(loading.doneBytes)} of {bytes(loading.totalBytes)}
        </div>
      </>
    );
  if (paused === undefined) return <span className="mute">{phase}</span>;
  return (
    <>
      paused, {bytes(paused.memoryMiB * 2 ** 20)}
      <div className="mute sm">
        dropped in {Math.max(1, Math.ceil((paused.dropsInMs - ageMs) / 60_000))} min
      </div>
    </>
  );
}
