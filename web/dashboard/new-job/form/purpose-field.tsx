import { purposeCharsMax } from '../../../protocol/limits.ts';
import type { Draft } from '../draft/draft.ts';

/** The sentence and link that tell donors what the job is for. */
export function PurposeField({
  draft,
  wrong,
  onChange,
}: {
  draft: Draft;
  wrong: (field: string) => string | undefined;
  onChange: (part: Partial<Draft>) => void;
}) {
  const error = wrong('Purpose') ?? wrong('Link');
  return (
    <div className="field">
      <label htmlFor="job-purpose">Purpose</label>
      <textarea
        id="job-purpose"
        rows={2}
        maxLength={purposeCharsMax}
        value={draft.purpose}
        placeholder="Finds which drugs bind to …"
        aria-invalid={wrong('Purpose') !== undefined}
        aria-describedby="job-purpose-hint"
        onChange={(event) => onChange({ purpose: event.target.value })}
      />
      <input
        type="text"
        inputMode="url"
        autoComplete="off"
        aria-label="Project link"
        placeholder="https://…"
        value={draft.purposeLink}
        aria-invalid={wrong('Link') !== undefined}
        aria-describedby="job-purpose-hint"
        onChange={(event) => onChange({ purposeLink: event.target.value })}
      />
      <span id="job-purpose-hint" className={error === undefined ? 'hint' : 'hint wrong'}>
        {error ?? 'Optional: a sentence and a link for the job’s donors.'}
      </span>
    </div>
  );
}
