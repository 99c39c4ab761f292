import { useState } from 'react';
import type { Job } from '../../sdk/types.ts';
import { checkInput, emptyInput, itemCount } from '../new-job/input-draft.ts';
import { InputField } from '../new-job/input-field.tsx';
import { storedInputs } from '../new-job/stored-inputs.ts';
import type { Step } from '../new-job/submission.ts';
import { sentenceOf, useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { bytes, plural } from '../view/format.ts';

/** Lets the submitter of an open job append input and close the job. */
export function MoreInput({ job }: { job: Job }) {
  const { lull, objects, trials } = useDeps();
  const [draft, setDraft] = useState(emptyInput);
  const [problem, setProblem] = useState<string>();
  const [step, setStep] = useState<Step | null>(null);
  const [appended, setAppended] = useState('');
  const closing = useCommand();
  const { expires, runtime } = useSnapshot((snapshot) => snapshot.jobs?.find(({ id }) => id === job.id)?.manifest) ?? {};
  const under = step !== null && step.kind !== 'failed';

  const append = async () => {
    const inputs = checkInput(draft, runtime);
    if ('sentence' in inputs) {
      setProblem(inputs.sentence);
      return;
    }
    setAppended('');
    setStep({ kind: 'reading' });
    try {
      const ready = await storedInputs(
        lull,
        { lookUp: (object) => objects.reference(object), generate: (body) => trials.generate(body, job.args) },
        inputs,
        expires === undefined ? undefined : new Date(expires),
        (doneBytes, allBytes) => setStep({ kind: 'uploading', doneBytes, allBytes }),
      );
      setStep({ kind: 'handing-over' });
      await job.append(ready);
      // Keep the input type for the next append, and any edits made in the meantime.
      setDraft((now) => (now === draft ? { ...emptyInput, kind: now.kind } : now));
      const items = 'items' in ready ? ready.items.length : itemCount(draft);
      setAppended(`${items === null ? 'File' : plural(items, 'item')} appended.`);
      setStep(null);
    } catch (error) {
      setStep({ kind: 'failed', sentence: sentenceOf(error) });
    }
  };

  return (
    <section className="card stack" aria-label="More input">
      <div className="between">
        <h2>Open: accepts more input</h2>
        <button type="button" className="btn ghost small" disabled={closing.busy || under} onClick={() => closing.run(() => job.close())}>
          Close job
        </button>
      </div>
      <p className="mute sm">Append input here. The job ends once you have closed it and all its items are done.</p>
      <form
        className="append"
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          void append();
        }}
      >
        <InputField
          draft={draft}
          rows={3}
          problem={problem}
          onChange={(change) => {
            setDraft((before) => ({ ...before, ...change }));
            setProblem(undefined);
            setAppended('');
            setStep((now) => (now?.kind === 'failed' ? null : now));
          }}
        />
        <div className="actions end">
          <span className="sm mute" aria-live="polite">
            {under ? sayStep(step) : appended}
          </span>
          <button type="submit" className="btn" disabled={under}>
            Append
          </button>
        </div>
      </form>
      {step?.kind === 'failed' ? <Notice tone="coral">{step.sentence}</Notice> : null}
      {closing.problem === '' ? null : <Notice tone="coral">{closing.problem}</Notice>}
    </section>
  );
}

const sayStep = (step: Step): string =>
  step.kind === 'uploading' ? `Uploading, ${bytes(step.doneBytes)} of ${bytes(step.allBytes)} …` : 'Appending …';
