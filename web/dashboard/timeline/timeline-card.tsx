import { useCallback, useState } from 'react';
import type { Job } from '../../client/api/types.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import { usePolled } from '../shell/use-polled.ts';
import { Skeleton } from '../components/widgets.tsx';
import { useDeps } from '../shell/deps.ts';
import { count, duration, formatSignificant, plural } from '../../data/text/format.ts';
import type { Timeline, TimelineView } from '../sources/timeline-reader.ts';
import { TaskStream } from './task-stream.tsx';
import { TimeBreakdown } from './time-breakdown.tsx';
import { hasLocalWork } from '../../protocol/jobs/item-counts.ts';

const refreshMs = 1_500;
/** With more groups, donors are shown one group at a time. */
const allDonorsGroupsMax = 24;

const viewOf = (choice: string): TimelineView =>
  choice === 'group' || choice === 'donor' ? { by: choice } : { by: 'donor', group: choice };

/** A job's speed-up, where its time went, and who worked on it when. Use the job's id as the React key. */
export function TimelineCard({
  job,
  ended,
  hasReleasedResults,
}: {
  job: Pick<Job, 'id' | 'progress' | 'timing'>;
  ended: boolean;
  hasReleasedResults: boolean;
}) {
  const { timelines, snapshots } = useDeps();
  const [read] = useState(timelines);
  const [choice, choose] = useState('group');
  const fetchTimeline = useCallback(async () => {
    const summary = snapshots.getState().jobs?.find(({ id }) => id === job.id);
    return summary === undefined ? null : read(summary, viewOf(choice));
  }, [snapshots, read, job, choice]);
  const { value: timeline, error } = usePolled(fetchTimeline, refreshMs);
  const isReleased = hasReleasedResults && timeline?.groups.length !== 0;
  return (
    <section className="card stack timeline" aria-label="Timeline">
      <div className="between">
        <h2>Timeline</h2>
        {timeline === null || timeline.groups.length === 0 ? null : (
          <select
            aria-label="Timeline lanes"
            value={choice}
            onChange={(event) => choose(event.target.value)}
          >
            <option value="group">By group</option>
            <option value="donor" disabled={timeline.groups.length > allDonorsGroupsMax}>
              By donor
            </option>
            {timeline.groups.map((group) => (
              <option key={group} value={group}>
                Donors of {groupNameOf(group)}
              </option>
            ))}
          </select>
        )}
      </div>
      {error === '' ? null : <p className="sm wrong">The timeline could not be read: {error}</p>}
      {timeline === null ? (
        <Skeleton lines={4} />
      ) : (
        <>
          {hasLocalWork(job.progress) ? (
            <p className="mute sm">
              Only the donors’ work is on record, so the speed-up is unknown.
            </p>
          ) : (
            <>
              <SpeedUp timeline={timeline} ended={ended} />
              <TimeBreakdown job={job} isReleased={isReleased} />
            </>
          )}
          {timeline.tasks.length > 0 ? <TaskStream timeline={timeline} openGroup={choose} /> : null}
          <Caveats timeline={timeline} ended={ended} isReleased={isReleased} />
        </>
      )}
    </section>
  );
}

function SpeedUp({
  timeline: { serialMs, elapsedMs },
  ended,
}: {
  timeline: Timeline;
  ended: boolean;
}) {
  if (serialMs === 0) return null;
  const factor = serialMs / elapsedMs;
  return (
    <p className="speed-up">
      <b>
        {factor >= 10
          ? count(factor)
          : factor < 0.1
            ? `< ${formatSignificant(0.1, 2)}`
            : formatSignificant(factor, 2)}
        ×
      </b>{' '}
      speed-up
      {ended ? '' : ' so far'}{' '}
      <span className="mute sm">
        {duration(serialMs)} of work for one core in {duration(elapsedMs)}
      </span>
    </p>
  );
}

function Caveats({
  timeline: { axis, elapsedMs, tasks, groups, loading },
  ended,
  isReleased,
}: {
  timeline: Timeline;
  ended: boolean;
  /** Whether the job has released bundles with its results. */
  isReleased: boolean;
}) {
  const caveats = [
    loading > 0 &&
      (isReleased
        ? `The records of ${plural(loading, 'shard')} are missing, because they are removed with their results.`
        : `Waiting for the records of ${plural(loading, 'shard')}.`),
    axis.end - axis.start < elapsedMs &&
      `The timeline shows the last ${duration(axis.end - axis.start)}.`,
    ended && tasks.length + loading === 0 && 'No work is on record.',
    !ended &&
      (groups.length > 0
        ? 'Work counts once its group has delivered it, up to a minute later.'
        : 'Work appears when it has finished.'),
  ].filter(Boolean);
  return caveats.length === 0 ? null : <p className="mute sm">{caveats.join(' ')}</p>;
}
