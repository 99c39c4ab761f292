import type { Runtime } from '../../../protocol/jobs/runtimes.ts';
import { hasPlaceholders } from '../../../data/text/json/editable-json.ts';
import { Section } from '../../components/section.tsx';
import { CodeField } from '../editor/code-field.tsx';
import type { Draft } from '../draft/draft.ts';
import { reduceEditorOf } from '../draft/runtime-forms.ts';

const argsHint = 'JSON that every call sees as task.args.';
const placeholderHint =
  'Each "<stored …>" is a value that JSON cannot express, and stays as it is.';
const reduceHint = (runtime: Runtime) =>
  `${reduceEditorOf(runtime).hint} Runs in your tab over all results, once the job is done.`;

export function ArgumentsAndReduceFields({
  draft,
  wrong,
  onChange,
}: {
  draft: Draft;
  wrong: (field: string) => string | undefined;
  onChange: (change: Partial<Draft>) => void;
}) {
  return (
    <Section
      className="field"
      title="Arguments and reduce step (optional)"
      hasContent={draft.reduce !== '' || draft.args !== ''}
    >
      <CodeField
        label="Arguments"
        rows={2}
        value={draft.args}
        error={wrong('Arguments')}
        language="json"
        hint={hasPlaceholders(draft.args) ? `${argsHint} ${placeholderHint}` : argsHint}
        onChange={(args) => onChange({ args })}
      />
      <CodeField
        label="Reduce step"
        rows={5}
        value={draft.reduce}
        error={wrong('Reduce')}
        language={reduceEditorOf(draft.runtime).language}
        hint={reduceHint(draft.runtime)}
        onChange={(reduce) => onChange({ reduce })}
      />
    </Section>
  );
}
