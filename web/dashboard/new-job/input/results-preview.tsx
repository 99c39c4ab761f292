import { formatInline, count } from '../../../data/text/format.ts';
import { shownValue } from '../../../data/text/json/python-json.ts';
import { Notice } from '../../shell/shell.tsx';

export interface PreviewedResult {
  /** The item's index in the earlier job. */
  readonly index: number;
  readonly value: unknown;
}

export const previewedMax = 3;

/**
 * Shows notes on what is skipped or changed, and the first results as the code will receive them.
 */
export function ResultsPreview({
  results,
  notes,
}: {
  results: readonly PreviewedResult[];
  notes: readonly string[];
}) {
  return (
    <>
      {notes.map((note) => (
        <Notice key={note} tone="dusk">
          {note}
        </Notice>
      ))}
      <ul className="results-preview sm" aria-label="First results">
        {results.slice(0, previewedMax).map(({ index, value }) => (
          <li key={index}>
            <span className="mute">#{count(index)}</span>{' '}
            <code>{formatInline(shownValue(value), 80)}</code>
          </li>
        ))}
      </ul>
    </>
  );
}
