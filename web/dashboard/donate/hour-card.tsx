import { useSnapshot } from '../shell/deps.ts';
import { ticking } from '../view/format.ts';
import { boxesOf, hourMoments, stretchesOf, toneOf } from './last-hour.ts';

const height = 56;
/** The bar height for idle time: visible, but never mistaken for work. */
const restHeight = 7;
const stretchesShown = 4;

/** Charts the busy cores over the last hour, and the reasons for idle time. */
export function LastHour({ cores }: { cores: number }) {
  const hour = useSnapshot((snapshot) => snapshot.lastHour);
  const stretches = stretchesOf(hour).slice(0, stretchesShown);
  const most = Math.max(cores, ...hour.map((each) => each.cores));
  const said = stretches.map(({ label, ms }) => `${label} ${ticking(ms)}`);
  return (
    <figure className="last-hour">
      <svg
        viewBox={`0 0 ${hourMoments} ${height}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`The last hour: ${said.join(', ') || 'nothing yet'}`}
      >
        {boxesOf(hour).map((box) => {
          const high = box.why === '' ? Math.max(restHeight + 3, (box.cores / most) * height) : restHeight;
          return <rect key={box.first} className={toneOf(box)} x={box.first} y={height - high} width={box.end - box.first} height={high} />;
        })}
      </svg>
      <div className="between sm mute" aria-hidden="true">
        <span>an hour ago</span>
        <span>now</span>
      </div>
      <figcaption className="legend sm">
        {stretches.map(({ label, tone, ms }) => (
          <span key={label}>
            <i className={tone} />
            {label} <b>{ticking(ms)}</b>
          </span>
        ))}
      </figcaption>
    </figure>
  );
}
