import { useState } from 'react';
import { bytes } from '../../data/text/format.ts';

/** The text is shown in steps of this length, because laying out more would freeze the page. */
const charsPerStep = 100_000;

export function CodeText({ label, text }: { label: string; text: string }) {
  const [shown, setShown] = useState(charsPerStep);
  return (
    <>
      <pre className="code-read" tabIndex={0} aria-label={label}>
        {text.slice(0, shown)}
      </pre>
      {text.length <= shown ? null : (
        <p className="sm">
          <button type="button" className="link" onClick={() => setShown(2 * shown)}>
            Show more ({bytes(text.length - shown)} left)
          </button>
        </p>
      )}
    </>
  );
}
