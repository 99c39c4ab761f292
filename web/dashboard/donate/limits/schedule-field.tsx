import { useState } from 'react';
import type { Hours } from '../../../protocol/contracts/resources.ts';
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
  const [switchedOff, setSwitchedOff] = useState<readonly Hours[]>([defaultHours]);
  const change = (next: Hours | undefined) => {
    if (next !== undefined) onChange([next, ...others]);
  };
  return (
    <fieldset className="hours">
      <legend className="h2">Hours</legend>
      <Checkbox
        label="Only in these hours"
        on={hours !== undefined}
        onChange={(on) => {
          if (!on) setSwitchedOff(schedule);
          onChange(on ? [...switchedOff] : []);
        }}
      />
      {hours === undefined ? (
        <span className="sm">at any time</span>
      ) : (
        <>
          <span className="span">
            <TimeField
              label="From"
              minute={hours.from}
              onChange={(from) => change({ ...hours, from })}
            />
            to
            <TimeField
              label="Until"
              minute={hours.until}
              onChange={(until) => change({ ...hours, until })}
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

/** While it is edited, it shows what was typed, because setting its value discards a half-typed hour. */
function TimeField({
  label,
  minute,
  onChange,
}: {
  label: string;
  minute: number;
  onChange: (minute: number) => void;
}) {
  const [typed, setTyped] = useState<string | null>(null);
  return (
    <input
      type="time"
      aria-label={label}
      value={typed ?? formatTimeOfDay(minute)}
      onChange={({ target }) => {
        setTyped(target.value);
        const next = parseTimeOfDay(target.value);
        if (next !== undefined) onChange(next);
      }}
      onBlur={() => setTyped(null)}
    />
  );
}
