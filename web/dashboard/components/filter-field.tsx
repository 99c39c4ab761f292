import { count, plural } from '../../data/text/format.ts';

/**
 * A filter input that shows how many of `all` entries match. `noun` names one entry; `more` follows
 * the count.
 */
export function FilterField({
  value,
  change,
  placeholder,
  found,
  all,
  noun,
  more = '',
}: {
  value: string;
  change: (value: string) => void;
  placeholder: string;
  found: number;
  all: number;
  noun: string;
  more?: string;
}) {
  return (
    <div className="between">
      <label className="pick sm">
        Filter{' '}
        <input
          type="text"
          value={value}
          placeholder={placeholder}
          onChange={(event) => change(event.target.value)}
        />
      </label>
      <span className="mute sm" aria-live="polite">
        {found === all ? plural(all, noun) : `${count(found)} of ${plural(all, noun)}`}
        {more}
      </span>
    </div>
  );
}
