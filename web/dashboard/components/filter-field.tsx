import type { ReactNode } from 'react';
import { count, plural } from '../../data/text/format.ts';

/**
 * A filter input that shows how many of `all` entries match. `noun` names one entry; `more` follows
 * the count. `children` are further filters.
 */
export function FilterField({
  value,
  change,
  placeholder,
  found,
  all,
  noun,
  more = '',
  children,
}: {
  value: string;
  change: (value: string) => void;
  placeholder: string;
  found: number;
  all: number;
  noun: string;
  more?: string;
  children?: ReactNode;
}) {
  return (
    <div className="between">
      <div className="filters">
        <label className="pick sm">
          Filter{' '}
          <input
            type="text"
            value={value}
            placeholder={placeholder}
            onChange={(event) => change(event.target.value)}
          />
        </label>
        {children}
      </div>
      <span className="mute sm" aria-live="polite">
        {found === all ? plural(all, noun) : `${count(found)} of ${plural(all, noun)}`}
        {more}
      </span>
    </div>
  );
}
