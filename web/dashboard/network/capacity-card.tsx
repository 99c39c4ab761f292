// The network's totals, and a chart of its offered and busy cores.
import { useState } from 'react';
import { count, formatSignificant } from '../../data/text/format.ts';
import type { Roster } from '../../protocol/contracts/roster.ts';
import { useSnapshot } from '../shell/deps.ts';
import {
  capacitySpans,
  intervalIndexOf,
  intervalsIn,
  type Capacity,
  type CapacityInterval,
  type CapacitySpan,
} from '../sources/capacity-history.ts';
import { ChoiceButtons } from './choice-buttons.tsx';

const spanLabels: Readonly<Record<CapacitySpan, string>> = { hour: 'Last hour', day: 'Last day' };
const axisLabels: Readonly<Record<CapacitySpan, readonly string[]>> = {
  hour: ['1 h ago', '30 min ago', 'now'],
  day: ['24 h ago', '12 h ago', 'now'],
};

export function CapacityCard({ roster: { totals, extent } }: { roster: Roster }) {
  const [span, setSpan] = useState<CapacitySpan>('hour');
  const figures = {
    'Cores offered': totals.cores,
    'Cores busy': totals.busy,
    Donors: totals.donors,
    // Only the server counts them.
    'Active jobs': extent === 'offline' ? null : totals.jobs,
  };
  return (
    <section className="card stack" aria-label="Totals">
      <div className="between capacity-head">
        <dl className="figures">
          {Object.entries(figures).map(([label, value]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value === null ? '–' : count(value)}</dd>
            </div>
          ))}
        </dl>
        <ChoiceButtons label="Period" choices={spanLabels} chosen={span} onChoose={setSpan} />
      </div>
      <CapacityChart span={span} />
    </section>
  );
}

function CapacityChart({ span }: { span: CapacitySpan }) {
  const history = useSnapshot((snapshot) => snapshot.rosterMemory.capacity);
  const now = useSnapshot((snapshot) => snapshot.lastRoster?.at ?? 0);
  const width = capacitySpans[span].intervals;
  const first = intervalIndexOf(span, now) - width + 1;
  const intervals = intervalsIn(history, span, now);
  const peak = (key: keyof Capacity) => Math.max(0, ...intervals.map((each) => each[key]));
  const top = Math.max(1, Math.ceil(peak('cores')));
  const columns = (heightOf: (interval: CapacityInterval) => number) =>
    intervals.map((each) => `M${each.index - first} ${top}v${-heightOf(each)}h1V${top}z`).join('');
  return (
    <figure className="capacity">
      <div className="capacity-scale sm mute" aria-hidden="true">
        <span>{count(top)}</span>
        <span>0</span>
      </div>
      <svg
        viewBox={`0 0 ${width} ${top}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${spanLabels[span]}: up to ${formatSignificant(peak('cores'), 3)} cores offered, and up to ${formatSignificant(peak('busy'), 3)} busy`}
      >
        <path className="observed" d={columns(() => top)} />
        <path className="offered" d={columns(({ cores }) => cores)} />
        <path className="busy" d={columns(({ busy }) => busy)} />
      </svg>
      <div className="capacity-axis sm mute" aria-hidden="true">
        {axisLabels[span].map((label) => (
          <span key={label}>{label}</span>
        ))}
      </div>
      <figcaption>
        <ul className="map-legend">
          <li>
            <i className="swatch offered" /> cores offered
          </li>
          <li>
            <i className="swatch busy" /> cores busy
          </li>
          <li>
            <i className="swatch gap" /> not recorded: this browser was not watching
          </li>
        </ul>
      </figcaption>
    </figure>
  );
}
