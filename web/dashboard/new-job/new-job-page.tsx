// The New job page: lays out the form, validates it, and submits it.
import { markedLink } from '../../lib/identity/private-link.ts';
import { useEffect, useRef, useState, type FormEvent } from 'react';
import { flushSync } from 'react-dom';
import { takesOption } from '../../client/api/runtimes.ts';
import { ignoreEnterInFields, revealErrors } from '../components/form-behaviour.ts';
import { Checkbox } from '../components/form-fields.tsx';
import { JobsBreadcrumb } from '../components/jobs-breadcrumb.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { useDeps } from '../shell/deps.ts';
import { Heading, Link, navigate } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { CodeCard } from './form/code-card.tsx';
import { compileDraft } from './draft/compile-draft.ts';
import { forTrial, isPristine, specOf, type Draft } from './draft/draft.ts';
import { draftStore, useDraft } from './draft/draft-store.ts';
import { bundleDraft } from './packages/bundle-draft.ts';
import { programOptionsOf } from './packages/program-options.ts';
import { resolveDraftFiles } from './submit/resolve-files.ts';
import { InputField } from './input/input-field.tsx';
import { DraftActions } from './form/draft-actions.tsx';
import { DraftList } from './form/draft-list.tsx';
import { CheckingField } from './checking/checking-field.tsx';
import { OptionFields } from './form/option-fields.tsx';
import { PurposeField } from './form/purpose-field.tsx';
import { SamplePicker } from './form/sample-picker.tsx';
import { SubmissionStatus } from './submit/submission-status.tsx';
import { isUnderWay, submissions, useSubmission } from './submit/submission-store.ts';
import { TrialBar } from './trial/trial-bar.tsx';
import type { Trial } from './trial/use-trial.ts';
import { useDraftEditing, type FormMessage } from './form/use-draft-editing.ts';
import { ArgumentsAndReduceFields } from './form/arguments-and-reduce-fields.tsx';

const newJobPath = '/jobs/new';

export function NewJobPage() {
  const held = useDraft();
  const { draft } = held;
  const editing = useDraftEditing(held.key);
  const { message, setMessage, switchDraft, fillSample, addFiles } = editing;
  return (
    <>
      <div className="page-head">
        <div>
          <JobsBreadcrumb />
          <Heading title="New job">What should the others compute?</Heading>
        </div>
        <DraftActions
          draft={draft}
          onFiles={(files) => void addFiles(Promise.resolve(files))}
          onMessage={setMessage}
        />
      </div>
      <DraftList state={held} onSwitch={switchDraft} />
      <SamplePicker
        pristine={!held.isOpening && isPristine(draft) && markedLink(location.search, null) === ''}
        onFill={(sample) => void fillSample(sample)}
      />
      <Banner from={held.isOpening ? '' : held.from} message={message} />
      {held.isOpening ? (
        <div className="card stack">
          <Skeleton lines={6} label="The draft is being opened" />
          <button type="button" className="link" onClick={() => draftStore.cancelFill()}>
            Cancel
          </button>
        </div>
      ) : (
        // With the key, neither a trial nor the editor's undo history reaches the next draft.
        <DraftForm key={held.key} draft={draft} editing={editing} />
      )}
    </>
  );
}

function DraftForm({
  draft,
  editing: { errors, setErrors, message, change, addFiles },
}: {
  draft: Draft;
  editing: ReturnType<typeof useDraftEditing>;
}) {
  const deps = useDeps();
  const { lull, durable, objects, snapshots, trials } = deps;
  const [trial, setTrial] = useState<Trial>();
  // A submission continues after the user leaves the page, and is picked up again on return.
  const submission = useSubmission();
  const isSubmitting = isUnderWay(submission);
  const form = useRef<HTMLFormElement>(null);
  // A file may be dropped far below the banner that says why it was refused.
  useEffect(() => {
    if (message?.tone === 'coral')
      form.current?.previousElementSibling?.scrollIntoView({ block: 'nearest' });
  }, [message]);

  const check = async (written = draft) => {
    const checked = await compileDraft(written);
    // The fields must show their errors before the first of them can be found.
    flushSync(() => setErrors(checked.ok ? [] : checked.errors));
    if (!checked.ok && form.current !== null) revealErrors(form.current);
    return checked;
  };
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    const { key } = draftStore.current();
    let submitted = draft;
    const checked = await check();
    // A second click may have come while the compiler was loading.
    if (!checked.ok || submissions.isBusy()) return;
    // Request persistent storage: a returning submitter is recognised by the identity stored in
    // this browser.
    void durable.ask();
    const job = await submissions.start(
      lull,
      {
        lookUp: (object) => objects.reference(object),
        generate: (body) => trials.generate(body, checked.args),
      },
      specOf(checked.draft, checked, Date.now() - snapshots.getState().clockAheadMs),
      checked.inputs,
      async (signal) => {
        const bundled = await bundleDraft(key, draft, deps, { signal });
        submitted = bundled.draft;
        return programOptionsOf(bundled, await resolveDraftFiles(draft, deps));
      },
      draft,
    );
    if (job === null) return;
    const isDone = draftStore.submitted(submitted);
    // Do not navigate if the user has left the page or started another draft.
    if (isDone && location.pathname === newJobPath) navigate(`/jobs/${job.id}`);
    if (isDone) submissions.dismiss();
  };
  const wrong = (field: string) => errors.find((error) => error.field === field)?.message;

  return (
    <form
      ref={form}
      className="new-job"
      onSubmit={(event) => void submit(event)}
      onKeyDown={ignoreEnterInFields}
      noValidate
    >
      <CodeCard
        draft={draft}
        wrong={wrong}
        onChange={change}
        onFiles={(files) => void addFiles(files)}
      >
        <ArgumentsAndReduceFields draft={draft} wrong={wrong} onChange={change} />
      </CodeCard>
      <div className="new-job-side">
        <div className="card input-card">
          <InputField draft={draft} error={wrong('Input')} onChange={change} />
        </div>
        <div className="card stack">
          <PurposeField draft={draft} wrong={wrong} onChange={change} />
          {draft.kind === 'failed' && !draft.open ? null : (
            <Checkbox
              label="Keep open"
              hint="Append more input and close the job on its page. The job can start without input."
              on={draft.open}
              onChange={(open) => change({ open })}
            />
          )}
          {takesOption(draft.runtime, 'layers') ? (
            <Checkbox
              label="Log file access"
              hint="The job’s page shows under Logs what each item opened, read and wrote."
              on={draft.logsFileUse}
              onChange={(logsFileUse) => change({ logsFileUse })}
            />
          ) : null}
          <CheckingField
            draft={draft}
            trial={trial}
            error={wrong('Comparison')}
            onChange={change}
          />
          <OptionFields draft={draft} wrong={wrong} onChange={change} />
        </div>
      </div>
      <TrialBar draft={draft} onTried={setTrial} check={() => check(forTrial(draft))}>
        {submission === null ? (
          <p className="sm mute">
            Donors can read the job’s code and input. For confidential data, use{' '}
            <Link to="/settings">private networks</Link>.
          </p>
        ) : (
          <SubmissionStatus submission={submission} />
        )}
        <button type="submit" className="btn" disabled={isSubmitting}>
          Submit job
        </button>
      </TrialBar>
    </form>
  );
}

/** Says where the draft came from, and reports the latest change to the form. */
function Banner({ from, message }: { from: string; message: FormMessage | null }) {
  if (message?.tone === 'coral') return <Notice tone="coral">{message.message}</Notice>;
  if (from === '' && message === null) return null;
  return (
    <Notice tone={message?.tone ?? 'tide'}>
      {from} {message?.message}
    </Notice>
  );
}
