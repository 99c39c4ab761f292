import { takesOption } from '../../../client/api/runtimes.ts';
import type { Draft } from '../draft/draft.ts';

/** Turns on the layer `meter` for a compiled program. */
export function FileAccessLogField({
  draft,
  onChange,
}: {
  draft: Draft;
  onChange: (part: Partial<Draft>) => void;
}) {
  if (!takesOption(draft.runtime, 'layers')) return null;
  return (
    <div className="check">
      <input
        id="job-file-use"
        type="checkbox"
        checked={draft.logsFileUse}
        aria-describedby="job-file-use-hint"
        onChange={(event) => onChange({ logsFileUse: event.target.checked })}
      />
      <label htmlFor="job-file-use">Log file access</label>
      <span id="job-file-use-hint" className="hint">
        The job’s page shows under Logs what each item opened, read and wrote.
      </span>
    </div>
  );
}
