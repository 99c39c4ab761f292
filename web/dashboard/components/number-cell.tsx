import type { CSSProperties } from 'react';

/**
 * A number with all its digits, in a cell whose width is set from outside. If it does not fit, only
 * its decimals give way to an ellipsis, so that its sign and magnitude always show.
 */
export function NumberCell({ value }: { value: number }) {
  const text = Object.is(value, -0) ? '-0' : String(value);
  const [, whole = '', decimals = '', exponent = ''] = /^([^.]*)([^e]*)(.*)$/.exec(text)!;
  const charsMin = whole.length + Math.min(decimals.length, 3) + exponent.length;
  return (
    <span className="number-cell" title={text} style={{ '--chars': charsMin } as CSSProperties}>
      <span>
        {whole}
        <span className="decimals">{decimals}</span>
        {exponent}
      </span>
    </span>
  );
}
