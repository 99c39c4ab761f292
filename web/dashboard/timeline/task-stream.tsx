import { memo, useMemo, useState, type KeyboardEvent, type MouseEvent } from 'react';
import { groupNameOf, nameOf } from '../../lib/identity/generated-names.ts';
import { count, duration, percent, plural } from '../../data/text/format.ts';
import {
  busyCores,
  busyPeriods,
  donorIdleShare,
  groupIdleShare,
  lanesOf,
  mayHaveCopied,
  ticksOf,
  type Lane,
  type Load,
} from './lane-layout.ts';
import type { Timeline } from '../sources/timeline-reader.ts';
import { taskStates, type Task, type TaskState } from '../sources/timeline-tasks.ts';
import type { Interval } from '../../data/timing/intervals.ts';
import { stateLabels } from './state-labels.ts';

/** In SVG units, which stretch to the card. A lane is one unit high. */
const width = 1_000;
const labelledLanesMax = 32;
const heightMaxPx = 512;
const laneMaxPx = 28;
const buckets = 125;

/** The other states are in the legend of the job's breakdown. */
const ownLegend: readonly TaskState[] = ['straggler', 'running', 'revoked'];

interface Cursor {
  readonly lane: number;
  readonly task: number;
}

const clamp = (index: number, { length }: readonly unknown[]) =>
  Math.max(0, Math.min(length - 1, index));

/**
 * A lane for each donor or group, and a bar for each task. The pointer or the arrow keys select
 * one.
 */
export function TaskStream({
  timeline,
  openGroup,
}: {
  timeline: Timeline;
  openGroup: (group: string) => void;
}) {
  const { by, axis, tasks, isComplete } = timeline;
  const lanes = useMemo(() => lanesOf(tasks), [tasks]);
  const [cursor, setCursor] = useState<Cursor | null>(null);
  const lane = cursor === null ? undefined : lanes[cursor.lane];
  const task = cursor === null ? undefined : lane?.tasks[cursor.task];
  const name = by === 'group' ? groupNameOf : nameOf;
  const spanMs = axis.end - axis.start;
  const idle = (of: Lane) =>
    by === 'group'
      ? percent(groupIdleShare(of, axis))
      : `${mayHaveCopied(of) ? '≤\u00a0' : ''}${percent(donorIdleShare(of))}`;
  const labelled = lanes.length <= labelledLanesMax ? lanes : [];
  const rated = isComplete ? labelled : [];
  const stragglers = tasks.filter(({ state }) => state === 'straggler').length;

  const nearest = (y: number, at: number): Cursor => {
    const row = clamp(Math.floor(y), lanes);
    const { tasks: own, tracks } = lanes[row]!;
    const distances = own.map(
      ({ start, end, track = 0 }) =>
        Math.max(0, start - at, at - end) + Math.abs(track + 0.5 - (y - row) * tracks),
    );
    return { lane: row, task: distances.indexOf(Math.min(...distances)) };
  };
  const point = ({ currentTarget, clientX, clientY }: MouseEvent) => {
    const box = currentTarget.getBoundingClientRect();
    setCursor(
      nearest(
        ((clientY - box.top) / box.height) * lanes.length,
        axis.start + ((clientX - box.left) / box.width) * spanMs,
      ),
    );
  };
  const open = () => by === 'group' && lane !== undefined && openGroup(lane.id);
  const keyDown = (event: KeyboardEvent) => {
    const along = { ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity }[event.key];
    const across = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (event.key === 'Enter') open();
    if (along === undefined && across === undefined) return;
    event.preventDefault();
    if (!cursor || !lane || !task)
      setCursor({
        lane: 0,
        task: Math.max(
          0,
          lanes[0]!.tasks.findIndex(({ range }) => range),
        ),
      });
    else if (along !== undefined)
      setCursor({ ...cursor, task: clamp(cursor.task + along, lane.tasks) });
    else setCursor(nearest(cursor.lane + across!, (task.start + task.end) / 2));
  };

  return (
    <>
      <div className="task-stream">
        <Concurrency lanes={lanes} timeline={timeline} />
        <span className="lane-idle">{rated.length > 0 ? 'idle' : ''}</span>
        <div className="lane-labels">
          {labelled.length === 0
            ? plural(lanes.length, by)
            : labelled.map(({ id }) => (
                <span key={id} className={id === lane?.id ? 'selected' : undefined}>
                  {name(id)}
                </span>
              ))}
        </div>
        <svg
          shapeRendering={labelled.length > 0 ? 'auto' : 'crispEdges'}
          viewBox={`0 0 ${width} ${lanes.length}`}
          preserveAspectRatio="none"
          height={Math.min(heightMaxPx, lanes.length * laneMaxPx)}
          role="application"
          tabIndex={0}
          aria-label={`Work of ${plural(lanes.length, by)} over ${duration(spanMs)}, with ${plural(stragglers, 'straggler')}. Arrow keys select a bar.`}
          onPointerMove={point}
          onPointerDown={point}
          onPointerLeave={({ pointerType }) => pointerType === 'mouse' && setCursor(null)}
          onBlur={() => setCursor(null)}
          onDoubleClick={open}
          onKeyDown={keyDown}
        >
          <Bars lanes={lanes} axis={axis} gapsAreIdle={by === 'group'} />
          {cursor && task ? (
            <rect className="task-cursor" {...boxOf(task, lanes, cursor.lane, axis)} />
          ) : null}
        </svg>
        <div className="lane-labels lane-idle" aria-hidden="true">
          {rated.map((each) => (
            <span key={each.id}>{idle(each)}</span>
          ))}
        </div>
        <svg className="time-axis" height={18} aria-hidden="true">
          {ticksOf(spanMs).map(({ at, label }) => (
            <text key={label} x={`${100 * at}%`} y={12}>
              {label}
            </text>
          ))}
        </svg>
      </div>
      <div className="legend sm mute">
        {ownLegend
          .filter((state) => tasks.some((each) => each.state === state))
          .map((state) => (
            <span key={state}>
              <i className={`task-${state}`} />
              {stateLabels[state]}
            </span>
          ))}
        <span>
          <i className={by === 'group' ? 'task-idle' : 'task-away'} />
          {by === 'group' ? 'idle' : 'away'}
          {isComplete && by === 'group' ? '' : ` or not reported${isComplete ? '' : ' yet'}`}
        </span>
      </div>
      <p className="sm mute" aria-live="polite">
        {lane && task
          ? `${name(lane.id)}${isComplete ? ` (idle ${idle(lane)})` : ''}${task.range ? ` · ${plural(task.items, 'item')} from item ${count(task.range[0])}` : ''} · ${duration(task.end - task.start)}, starting at ${duration(task.start - axis.start)} · ${stateLabels[task.state]}`
          : `Point at a bar for details.${by === 'group' ? ' Double-click or press Enter to see a group’s donors.' : ''}`}
      </p>
    </>
  );
}

const marginOf = (lanes: readonly Lane[]) => (lanes.length <= 4 * labelledLanesMax ? 0.16 : 0);

/** States differ in height too, for those who cannot tell the colours apart. */
const insets: Partial<Record<TaskState, number>> = {
  straggler: -1,
  startup: 0.8,
  transfer: 1.5,
  running: 1.5,
  paused: 2,
  revoked: 2.2,
};

function boxOf(
  { start, end, track = 0, state, range }: Task,
  lanes: readonly Lane[],
  row: number,
  axis: Interval,
) {
  const xOf = (at: number) =>
    Math.min(width, ((at - axis.start) / (axis.end - axis.start)) * width);
  const margin = marginOf(lanes);
  const { tracks } = lanes[row]!;
  const height = (1 - 2 * margin) / tracks;
  // A bar must not grow into the next core's.
  const inset = margin * height * Math.max(tracks > 1 ? 0 : -1, insets[state] ?? 0);
  return {
    x: xOf(start),
    y: row + margin + track * height + inset,
    // Only work is worth a bar that is wider than its time.
    width: Math.max(range === undefined ? 0 : 1, xOf(end) - xOf(start)),
    height: height - 2 * inset,
  };
}

/** One path for each state, so that ten thousand bars are a handful of elements. */
const Bars = memo(function Bars({
  lanes,
  axis,
  gapsAreIdle,
}: {
  lanes: readonly Lane[];
  axis: Interval;
  gapsAreIdle: boolean;
}) {
  const margin = marginOf(lanes);
  const boxes = lanes.flatMap(({ tasks }, row) =>
    tasks.map((task) => ({ state: task.state, ...boxOf(task, lanes, row, axis) })),
  );
  const outline = (box: ReturnType<typeof boxOf>) =>
    `M${box.x.toFixed(1)} ${box.y.toFixed(3)}h${box.width.toFixed(1)}v${box.height.toFixed(3)}H${box.x.toFixed(1)}z`;
  const separated =
    lanes.length > labelledLanesMax
      ? []
      : boxes.filter(
          (box) => box.width >= 8 && ['computing', 'straggler', 'running'].includes(box.state),
        );
  return (
    <>
      <path
        className="task-grid"
        d={ticksOf(axis.end - axis.start)
          .map(({ at }) => `M${at * width} 0V${lanes.length}`)
          .join('')}
      />
      <path
        className={gapsAreIdle ? 'task-idle' : 'task-away'}
        d={lanes
          .map((_, row) => outline({ x: 0, y: row + margin, width, height: 1 - 2 * margin }))
          .join('')}
      />
      {taskStates.map((state) => (
        <path
          key={state}
          className={`task-${state}`}
          d={boxes
            .filter((box) => box.state === state)
            .map(outline)
            .join('')}
        />
      ))}
      <path
        className="task-ends"
        d={separated.map((box) => `M${box.x + box.width} ${box.y}v${box.height}`).join('')}
      />
    </>
  );
});

const Concurrency = memo(function Concurrency({
  lanes,
  timeline: { by, axis },
}: {
  lanes: readonly Lane[];
  timeline: Timeline;
}) {
  // A prefetched shard waits for an unknown part of its lease, so only the mean over overlapping
  // leases is known.
  const loads = lanes.flatMap<Load>(({ tasks }) =>
    by === 'group' ? busyPeriods(tasks.filter(({ cpuMs }) => cpuMs > 0)) : tasks,
  );
  const cores = busyCores(loads, axis, buckets);
  const peak = Math.max(1, ...cores);
  const steps = cores.map((busy) => `V${(1 - busy / peak).toFixed(3)}h1`).join('');
  return (
    <>
      <span>
        busy cores
        <br />
        up to {count(peak)}
      </span>
      <svg viewBox={`0 0 ${buckets} 1`} preserveAspectRatio="none" height={44} aria-hidden="true">
        <path className="busy-cores" d={`M0 1${steps}V1`} />
      </svg>
    </>
  );
});
