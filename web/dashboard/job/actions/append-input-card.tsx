import { useState } from 'react';
import type { Job } from '../../../client/api/types.ts';
import { ConfirmButton } from '../../components/confirm-button.tsx';
import { validateInput, emptyInput, itemCount } from '../../new-job/draft/input-draft.ts';
import { InputField } from '../../new-job/input/input-field.tsx';
import { resolveInputs } from '../../new-job/submit/resolve-inputs.ts';
import { useCommand, useDeps, useJobSummary } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { plural } from '../../../data/text/format.ts';

/** Lets the submitter of an open job append input and close the job. */
export function AppendInputCard({ job }: { job: Job }) {
  const { objects, trials } = useDeps();
  const [draft, setDraft] = useState(emptyInput);
  const [error, setError] = useState<string>();
  const [appended, setAppended] = useState('');
  const { run, busy, error: failure } = useCommand();
  const runtime = useJobSummary(job.id)?.manifest.runtime;
  const append = async () => {
    const inputs = validateInput(draft, runtime);
    if ('message' in inputs) {
      setError(inputs.message);
      return;
    }
    setAppended('');
    const ready = await resolveInputs(
      {
        lookUp: (object) => objects.reference(object),
        generate: (body) => trials.generate(body, job.args),
      },
      inputs,
    );
    await job.append(ready);
    // Keep the input type for the next append, and any edits made in the meantime.
    setDraft((now) => (now === draft ? { ...emptyInput, kind: now.kind } : now));
    const items = 'items' in ready ? ready.items.length : itemCount(draft);
    setAppended(`${items === null ? 'File' : plural(items, 'item')} appended.`);
  };

  return (
    <section className="card stack" aria-label="More input">
      <div className="between">
        <h2>Open: accepts more input</h2>
        <ConfirmButton
          disabled={busy}
          question="Close this job?"
          consequence="It finishes the items that it has, and never accepts input again."
          action="Close for good"
          yes={() => job.close()}
        >
          Close job
        </ConfirmButton>
      </div>
      <p className="mute sm">
        Append input here. The job ends once you have closed it and all its items are done.
      </p>
      <form
        className="append"
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          run(append);
        }}
      >
        <InputField
          draft={draft}
          rows={3}
          error={error}
          onChange={(change) => {
            setDraft((before) => ({ ...before, ...change }));
            setError(undefined);
            setAppended('');
          }}
        />
        <div className="actions end">
          <span className="sm mute" aria-live="polite">
            {busy ? 'Appending …' : appended}
          </span>
          <button type="submit" className="btn" disabled={busy}>
            Append
          </button>
        </div>
      </form>
      {failure === '' ? null : <Notice tone="coral">{failure}</Notice>}
    </section>
  );
}
