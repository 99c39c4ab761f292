import type { Hours } from '../../../kernel/protocol/contracts/resources.ts';
import { Checkbox } from '../../components/form-fields.tsx';
import {
  weekdays,
  defaultHours,
  parseTimeOfDay,
  formatTimeOfDay,
  withDay,
} from './schedule-editing.ts';

/**
 * Edits the schedule: any time, or one span of hours on chosen days. Further spans set by a script
 * are left unchanged.
 */
export function ScheduleField({
  schedule,
  onChange,
}: {
  schedule: readonly Hours[];
  onChange: (schedule: Hours[]) => void;
}) {
  const [hours, ...others] = schedule;
  const change = (next: Hours | undefined) => {
    if (next !== undefined) onChange([next, ...others]);
  };
  return (
    <fieldset className="hours">
      <legend className="h2">Hours</legend>
      <Checkbox
        label="Only in these hours"
        on={hours !== undefined}
        onChange={(on) => onChange(on ? [defaultHours] : [])}
      />
      {hours === undefined ? (
        <span className="sm">at any time</span>
      ) : (
        <>
          <span className="span">
            <input
              type="time"
              aria-label="From"
              value={formatTimeOfDay(hours.from)}
              onChange={(event) => change(withTime(hours, 'from', event.target.value))}
            />
            to
            <input
              type="time"
              aria-label="Until"
              value={formatTimeOfDay(hours.until)}
              onChange={(event) => change(withTime(hours, 'until', event.target.value))}
            />
          </span>
          <span className="days">
            {weekdays.map(({ day, short, name }) => (
              <label key={day} title={name} className="day">
                <input
                  type="checkbox"
                  aria-label={name}
                  checked={hours.days.includes(day)}
                  onChange={(event) => change(withDay(hours, day, event.target.checked))}
                />
                {short}
              </label>
            ))}
          </span>
          {others.length > 0 ? (
            <span className="sm mute">plus other hours set by a script</span>
          ) : null}
        </>
      )}
    </fieldset>
  );
}

function withTime(hours: Hours, which: 'from' | 'until', time: string): Hours | undefined {
  const minute = parseTimeOfDay(time);
  return minute === undefined ? undefined : { ...hours, [which]: minute };
}
