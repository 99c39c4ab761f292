import { useEffect, useRef, useState, type CSSProperties } from 'react';

/** A slider that reports its value when it is released, and not the values that it passes. */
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
  const input = useRef<HTMLInputElement>(null);
  const [dragged, setDragged] = useState<number | null>(null);
  // React's `onChange` fires at every step of a drag, and the browser's own event only at its end.
  useEffect(() => {
    const slider = input.current!;
    const release = () => {
      setDragged(null);
      onChange(Number(slider.value));
    };
    slider.addEventListener('change', release);
    return () => slider.removeEventListener('change', release);
  }, [onChange]);
  const shown = dragged ?? value;
  return (
    <label className="slider">
      <span className="h2">{label}</span>
      <input
        ref={input}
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
        onInput={({ currentTarget }) => setDragged(Number(currentTarget.value))}
        onBlur={() => setDragged(null)}
      />
      <span className="sm">{format(shown)}</span>
    </label>
  );
}
