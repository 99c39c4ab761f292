// The New job page: lays out the form, prefills it from the URL, and submits it.
import { useEffect, useRef, useState, type FormEvent } from 'react';
import { JobsBreadcrumb } from '../components/jobs-breadcrumb.tsx';
import type { Runtime } from '../../kernel/lib/jobs/runtimes.ts';
import type { Sample } from '../../samples/sample.ts';
import { GuideStep, useGuided } from '../guide/first-job-guide.tsx';
import { userMessageOf, useDeps } from '../shell/deps.ts';
import { Heading, Link, navigate } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { bytes } from '../formatting/format.ts';
import { CodeCard } from './form/code-card.tsx';
import { CodeField } from './editor/code-field.tsx';
import {
  validateDraft,
  codeOf,
  forTrial,
  type Draft,
  type DraftField,
  type DraftProblem,
} from './draft/draft.ts';
import { draftFromFragment } from './draft/draft-serialization.ts';
import { draftStore, isPristine, useDraft, type DraftState } from './draft/draft-store.ts';
import { resolveDraftFiles } from './submit/resolve-files.ts';
import { FileAccessLogField } from './form/file-access-log-field.tsx';
import { InputField } from './input/input-field.tsx';
import { DraftActions } from './form/draft-actions.tsx';
import { CheckingField, type Trial } from './checking/checking-field.tsx';
import { OptionFields } from './form/option-fields.tsx';
import { waitForJobSummary } from './draft/wait-for-job-summary.ts';
import { reduceEditorOf } from './form/runtime-forms.ts';
import { draftOfJob, draftOfSample } from './draft/prefill.ts';
import { PurposeField } from './form/purpose-field.tsx';
import { sampleById, SamplePicker } from './form/sample-picker.tsx';
import { submissions, useSubmissionOf, type SubmissionStep } from './submit/submission-store.ts';
import { importFiles, type PickedFile } from './files/import-files.ts';
import { TrialBar } from './trial/trial-bar.tsx';

const newJobPath = '/jobs/new';
const argsHint = 'JSON that every call sees as task.args.';
const reduceHint = (runtime: Runtime) =>
  `${reduceEditorOf(runtime).hint} Runs in your tab over all results, once the job is done.`;

interface FormMessage {
  readonly tone: 'coral' | 'dusk' | 'tide';
  readonly sentence: string;
}

export function NewJobPage() {
  const deps = useDeps();
  const { lull, durable, objects, snapshots, trials } = deps;
  const [trial, setTrial] = useState<Trial>();
  const held = useDraft();
  const { draft } = held;
  const guided = useGuided();
  const [problems, setProblems] = useState<readonly DraftProblem[]>([]);
  const [message, setMessage] = useState<FormMessage | null>(null);
  // A submission continues after the user leaves the page, and is picked up again on return.
  const submission = useSubmissionOf(draft);
  const isSubmitting = submission !== undefined && submission.step.kind !== 'failed';
  const form = useRef<HTMLFormElement>(null);

  const change = (part: Partial<Draft>) => {
    draftStore.change(part);
    setProblems([]);
  };
  const fill = async (load: () => Promise<{ draft: Draft; from: string; sentence?: string }>) => {
    setMessage(null);
    setProblems([]);
    try {
      const filled = await draftStore.fill(load);
      if (filled?.sentence) setMessage({ tone: 'dusk', sentence: filled.sentence });
    } catch (error) {
      setMessage({ tone: 'coral', sentence: userMessageOf(error) });
    }
  };
  const addFiles = async (chosen: Promise<readonly PickedFile[]>) => {
    setMessage(null);
    try {
      const { change: taken, said: sentence } = await importFiles(
        draftStore.current().draft,
        await chosen,
      );
      change(taken);
      if (sentence !== '') setMessage({ tone: 'tide', sentence });
    } catch (error) {
      setMessage({ tone: 'coral', sentence: userMessageOf(error) });
    }
  };
  const fillSample = (sample: Sample) =>
    fill(async () => ({ draft: await draftOfSample(sample), from: `Filled in: ${sample.name}.` }));
  const fillFromAddress = ({ searchParams: params, hash }: URL) => {
    const sample = sampleById(params.get('sample'));
    const job = params.get('from');
    const fragment = /^#job=([\w-]+)$/.exec(hash)?.[1];
    if (sample !== undefined) void fillSample(sample);
    else if (job !== null)
      void fill(async () => {
        await lull.ready;
        const old = await lull.find(job);
        const summary = await waitForJobSummary(snapshots, job);
        const { draft: cloned, sentence } = await draftOfJob(old, summary);
        return { draft: cloned, from: `Cloned from ${old.name}: change what you like.`, sentence };
      });
    else if (fragment !== undefined)
      void fill(async () => ({
        draft: await draftFromFragment(fragment),
        from: 'This job came from a link. Read its code before you run it: nothing has run yet.',
      }));
    // Clear the URL, so that a reload keeps later edits.
    if (location.search !== '' || location.hash !== '')
      history.replaceState(null, '', location.pathname);
  };
  // Remembered, because in development the effect runs again after it has cleared the URL.
  const [openedAt] = useState(() => new URL(location.href));
  useEffect(() => {
    fillFromAddress(openedAt);
    // Opening a job link while on this page changes only the hash.
    const onHashChange = () => fillFromAddress(new URL(location.href));
    globalThis.addEventListener('hashchange', onHashChange);
    return () => {
      globalThis.removeEventListener('hashchange', onHashChange);
      // The form must not change after the user has left the page.
      draftStore.cancelFill();
    };
    // oxlint-disable-next-line react/exhaustive-deps -- its dependencies never change
  }, []);

  const check = (checkedDraft = draft) => {
    const checked = validateDraft(checkedDraft);
    setProblems(checked.ok ? [] : checked.problems);
    if (!checked.ok)
      requestAnimationFrame(() =>
        form.current?.querySelector<HTMLElement>('[aria-invalid=true], [data-wrong=true]')?.focus(),
      );
    return checked;
  };
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    const checked = check();
    if (!checked.ok) return;
    draftStore.cancelFill();
    // Request persistent storage: a returning submitter is recognised by the identity stored in
    // this browser.
    void durable.ask();
    const reduce = draft.reduce.trim();
    const job = await submissions.start(
      lull,
      {
        lookUp: (object) => objects.reference(object),
        generate: (body) => trials.generate(body, checked.args),
      },
      {
        name: draft.name.trim(),
        runtime: draft.runtime,
        code: codeOf(draft),
        args: checked.args,
        open: draft.open,
        ...(reduce === '' ? {} : { reduce }),
        ...checked.options,
        ...(checked.keepMs !== null && {
          expiresAt: new Date(Date.now() - snapshots.getState().clockAheadMs + checked.keepMs),
        }),
      },
      checked.inputs,
      () => resolveDraftFiles(draft, deps),
      draft,
    );
    if (job === null) return;
    const isDone = draftStore.submitted(draft);
    // Do not navigate if the user has left the page or started another draft.
    if (isDone && location.pathname === newJobPath) navigate(`/jobs/${job.id}`);
  };
  const wrong = (field: DraftField) =>
    problems.find((problem) => problem.field === field)?.sentence;

  return (
    <>
      <div className="page-head">
        <div>
          <JobsBreadcrumb />
          <Heading title="New job">What should the others compute?</Heading>
        </div>
        <DraftActions
          draft={draft}
          onDraft={(load) => void fill(load)}
          onFiles={(files) => void addFiles(Promise.resolve(files))}
          onMessage={setMessage}
        />
      </div>
      <GuideStep at="new-job" />
      <SamplePicker
        pristine={isPristine(draft) && location.search === ''}
        disabled={isSubmitting}
        onFill={(sample) => void fillSample(sample)}
      />
      <Banner guided={guided} held={held} said={message} />
      <form ref={form} className="new-job" onSubmit={(event) => void submit(event)} noValidate>
        <CodeCard
          draft={draft}
          wrong={wrong}
          onChange={change}
          onFiles={(files) => void addFiles(files)}
        >
          <details
            className="field"
            open={
              draft.reduce !== '' ||
              draft.args !== '' ||
              problems.some(({ field }) => field === 'Reduce' || field === 'Arguments')
            }
          >
            <summary>Arguments and reduce step (optional)</summary>
            <CodeField
              label="Arguments"
              rows={2}
              value={draft.args}
              problem={wrong('Arguments')}
              language="json"
              hint={argsHint}
              onChange={(args) => change({ args })}
            />
            <CodeField
              label="Reduce step"
              rows={5}
              value={draft.reduce}
              problem={wrong('Reduce')}
              language={reduceEditorOf(draft.runtime).language}
              hint={reduceHint(draft.runtime)}
              onChange={(reduce) => change({ reduce })}
            />
          </details>
        </CodeCard>
        <div className="new-job-side">
          <div className="card stack">
            <InputField draft={draft} problem={wrong('Input')} onChange={change} />
            <PurposeField draft={draft} wrong={wrong} onChange={change} />
            <div className="check">
              <input
                id="job-open"
                type="checkbox"
                checked={draft.open}
                aria-describedby="job-open-hint"
                onChange={(event) => change({ open: event.target.checked })}
              />
              <label htmlFor="job-open">Keep open</label>
              <span id="job-open-hint" className="hint">
                Append more input and close the job on its page. The job can start without input.
              </span>
            </div>
            <FileAccessLogField draft={draft} onChange={change} />
            <CheckingField
              draft={draft}
              trial={trial}
              problem={wrong('Comparison')}
              onChange={change}
            />
            <OptionFields draft={draft} wrong={wrong} onChange={change} />
          </div>
        </div>
        <TrialBar draft={draft} onTried={setTrial} check={() => check(forTrial(draft))}>
          {submission === undefined ? (
            <p className="sm mute">
              Donors can read the job’s code and input. For confidential data, use{' '}
              <Link to="/settings">private networks</Link>.
            </p>
          ) : (
            <SubmissionProgress step={submission.step} />
          )}
          <button type="submit" className="btn" disabled={isSubmitting}>
            Submit job
          </button>
        </TrialBar>
      </form>
    </>
  );
}

/**
 * Reports the latest change to the form. While the guide is active, it announces a prefill itself.
 */
function Banner({
  guided,
  held: { draft, before, from, left },
  said: message,
}: {
  guided: boolean;
  held: DraftState;
  said: FormMessage | null;
}) {
  if (message?.tone === 'coral') return <Notice tone="coral">{message.sentence}</Notice>;
  const mayUndo = from !== '' && before !== null && !isPristine(before);
  if (from !== '' && (!guided || mayUndo || message !== null))
    return (
      <Notice tone={message?.tone ?? 'tide'}>
        {from} {message?.sentence}{' '}
        {mayUndo ? (
          <button type="button" className="link" onClick={draftStore.undo}>
            Undo
          </button>
        ) : null}
      </Notice>
    );
  if (message !== null) return <Notice tone={message.tone}>{message.sentence}</Notice>;
  if (left === null || !isPristine(draft) || from !== '') return null;
  return (
    <Notice tone="tide">
      You wrote a job in another tab{left.name.trim() === '' ? '' : `, “${left.name.trim()}”,`} and
      did not submit it.{' '}
      <button type="button" className="link" onClick={draftStore.restoreUnsubmitted}>
        Restore it
      </button>{' '}
      or{' '}
      <button type="button" className="link" onClick={draftStore.discardUnsubmitted}>
        discard it
      </button>
    </Notice>
  );
}

function SubmissionProgress({ step }: { step: SubmissionStep }) {
  if (step.kind === 'failed') return <Notice tone="coral">{step.sentence}</Notice>;
  const share =
    step.kind === 'uploading' && step.allBytes > 0
      ? step.doneBytes / step.allBytes
      : step.kind === 'handing-over' && !step.doing
        ? 1
        : 0;
  return (
    <div className="handover" aria-live="polite">
      <span className="sm">
        {step.kind === 'reading'
          ? 'Reading the input …'
          : step.kind === 'uploading'
            ? `Uploading, ${bytes(step.doneBytes)} of ${bytes(step.allBytes)} …`
            : step.doing || 'Submitting the job …'}{' '}
        Keep this tab open.
      </span>
      <div className="bar" aria-hidden="true">
        <i className="tide" style={{ width: `${share * 100}%` }} />
      </div>
    </div>
  );
}
