// Tracks the form's submission outside the form, so that it outlasts edits and navigation. There is
// one at a time, so that a second press cannot make a second job.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { Job, JobSpec, Lull } from '../../../client/api/types.ts';
import type { Draft } from '../draft/draft.ts';
import type { ValidatedInputs } from '../draft/input-draft.ts';
import { explainFailure } from '../files/explain-failure.ts';
import { resolveInputs, type InputResolvers } from './resolve-inputs.ts';

export type SubmissionStep =
  | { readonly kind: 'reading' }
  /**
   * Files, code, records and the manifest are being sent to their holders. `doing` describes any
   * preparation before that, or a large upload.
   */
  | { readonly kind: 'handing-over'; readonly doing?: string; readonly share?: number | undefined }
  | { readonly kind: 'submitted'; readonly job: string }
  | { readonly kind: 'failed'; readonly message: string };

export interface Submission {
  readonly name: string;
  readonly step: SubmissionStep;
  readonly cancel: () => void;
}

export const isUnderWay = (submission: Submission | null): boolean =>
  submission !== null && !['failed', 'submitted'].includes(submission.step.kind);

const store = createStore<Submission | null>(() => null);

/** Closing the tab now would lose data that only it has. */
const warn = (event: BeforeUnloadEvent) => event.preventDefault();
store.subscribe((submission) => {
  if (isUnderWay(submission)) globalThis.addEventListener('beforeunload', warn);
  else globalThis.removeEventListener('beforeunload', warn);
});

const setStep = (step: SubmissionStep) => store.setState((now) => now && { ...now, step }, true);
const dismiss = () => store.setState(null, true);

export const submissions = {
  /**
   * Uploads and submits. Resolves to the job once the tab can be closed, or to null on failure. The
   * submission stays, with how it ended, until it is dismissed or the next one starts.
   */
  async start(
    lull: Lull,
    resolvers: InputResolvers,
    spec: Omit<JobSpec, 'inputs'>,
    inputs: ValidatedInputs,
    prepare: (signal: AbortSignal) => Promise<Partial<Omit<JobSpec, 'inputs'>>>,
    draft: Draft,
  ): Promise<Job | null> {
    const controller = new AbortController();
    const { signal } = controller;
    const cancel = () => {
      setStep({ kind: 'handing-over', doing: 'Cancelling …' });
      controller.abort();
    };
    store.setState({ name: spec.name, step: { kind: 'reading' }, cancel }, true);
    try {
      const report = (step: SubmissionStep) => {
        if (!signal.aborted) setStep(step);
      };
      // After a reload, a draft can be back before the kernel is.
      await lull.ready;
      // Report missing files and packages before uploading anything.
      const whole = { ...spec, ...(await prepare(signal)) };
      const ready = await resolveInputs(resolvers, inputs);
      report({ kind: 'handing-over' });
      const job = lull.map(whole.code, ready, { ...whole, signal });
      job.subscribe(
        () =>
          job.state === 'uploading' &&
          report({ kind: 'handing-over', doing: job.reason, share: job.uploadedShare }),
      );
      await job.ready;
      setStep({ kind: 'submitted', job: job.id });
      return job;
    } catch (error) {
      if (signal.aborted) dismiss();
      else setStep({ kind: 'failed', message: await explainFailure(error, draft) });
      return null;
    }
  },
  isBusy: (): boolean => isUnderWay(store.getState()),
  dismiss,
};

export const useSubmission = (): Submission | null => useStore(store);
