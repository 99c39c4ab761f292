import { useSnapshot } from '../shell/deps.ts';
import { formatWholeSeconds } from '../../data/text/format.ts';
import {
  activityBoxesOf,
  samplesPerHour,
  activityTotalsOf,
  activityToneOf,
} from '../sources/last-hour-samples.ts';

const height = 56;
/** The bar height for idle time: visible, but never mistaken for work. */
const idleHeight = 7;
const totalsShown = 4;

/** Charts the busy cores over the last hour, and the reasons for idle time. */
export function LastHourChart({ cores }: { cores: number }) {
  const hour = useSnapshot((snapshot) => snapshot.lastHour);
  const totals = activityTotalsOf(hour).slice(0, totalsShown);
  const coresMax = Math.max(cores, ...hour.map((each) => each.cores));
  const labels = totals.map(({ label, ms }) => `${label} ${formatWholeSeconds(ms)}`);
  return (
    <figure className="last-hour">
      <svg
        viewBox={`0 0 ${samplesPerHour} ${height}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`The last hour: ${labels.join(', ') || 'nothing yet'}`}
      >
        {activityBoxesOf(hour).map((box) => {
          const barHeight =
            box.reason === ''
              ? Math.max(idleHeight + 3, (box.cores / coresMax) * height)
              : idleHeight;
          return (
            <rect
              key={box.first}
              className={activityToneOf(box)}
              x={box.first}
              y={height - barHeight}
              width={box.end - box.first}
              height={barHeight}
            />
          );
        })}
      </svg>
      <div className="between sm mute" aria-hidden="true">
        <span>an hour ago</span>
        <span>now</span>
      </div>
      <figcaption className="legend sm">
        {totals.map(({ label, tone, ms }) => (
          <span key={label}>
            <i className={tone} />
            {label} <b>{formatWholeSeconds(ms)}</b>
          </span>
        ))}
      </figcaption>
    </figure>
  );
}
