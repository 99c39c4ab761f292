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
  const [feedback, setFeedback] = useState('');
  useEffect(() => {
    if (feedback === '') return;
    const timer = setTimeout(() => setFeedback(''), 2_000);
    return () => clearTimeout(timer);
  }, [feedback]);
  const copy = () => {
    navigator.clipboard.writeText(text).then(
      () => setFeedback('Copied'),
      () => setFeedback('Not allowed'),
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
      <span className={feedback === '' ? '' : 'away'}>{label}</span>
      <span className={feedback === '' ? 'said away' : 'said'} role="status">
        {feedback}
      </span>
    </button>
  );
}
