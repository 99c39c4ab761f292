import { useEffect, useState, type CSSProperties } from 'react';

const settleMs = 250;

/** A slider that reports its value only once it has settled. */
export function Slider({
  label,
  value,
  min,
  max,
  format,
  onChange,
}: {
  label: string;
  value: number;
  min: number;
  max: number;
  format: (value: number) => string;
  onChange: (value: number) => void;
}) {
  const [pending, setPending] = useState<number | null>(null);
  useEffect(() => {
    if (pending === null) return;
    const timer = setTimeout(() => {
      onChange(pending);
      setPending(null);
    }, settleMs);
    return () => clearTimeout(timer);
    // oxlint-disable-next-line react/exhaustive-deps -- onChange is new at each render; only a new pending value counts
  }, [pending]);
  const shown = pending ?? value;
  return (
    <label className="slider">
      <span className="h2">{label}</span>
      <input
        type="range"
        style={
          {
            '--fill': `${max === min ? 100 : ((shown - min) / (max - min)) * 100}%`,
          } as CSSProperties
        }
        min={min}
        max={max}
        step={1}
        value={shown}
        aria-valuetext={format(shown)}
        onChange={(event) => setPending(Number(event.target.value))}
      />
      <span className="sm">{format(shown)}</span>
    </label>
  );
}
