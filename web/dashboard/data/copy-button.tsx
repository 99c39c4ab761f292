import { useEffect, useState } from 'react';

/** Copies `text`, and confirms that in the button and to screen readers. */
export function CopyButton({
  label,
  text,
  describedBy,
  small = true,
}: {
  label: string;
  text: string;
  describedBy?: string;
  small?: boolean;
}) {
  const [said, setSaid] = useState('');
  useEffect(() => {
    if (said === '') return;
    const timer = setTimeout(() => setSaid(''), 2_000);
    return () => clearTimeout(timer);
  }, [said]);
  const copy = () => {
    navigator.clipboard.writeText(text).then(
      () => setSaid('Copied'),
      () => setSaid('Not allowed'),
    );
  };
  return (
    <button
      type="button"
      className={small ? 'btn ghost small copy' : 'btn ghost copy'}
      aria-label={label}
      aria-describedby={describedBy}
      onClick={copy}
    >
      {/* Both labels take up space at all times, so that the layout does not shift. */}
      <span className={said === '' ? '' : 'away'}>{label}</span>
      <span className={said === '' ? 'said away' : 'said'} role="status">
        {said}
      </span>
    </button>
  );
}
