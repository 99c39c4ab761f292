// Tracks job submissions outside the form, so that they continue when the user navigates away.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { Job, JobSpec, Lull } from '../../../client/api/types.ts';
import { userMessageOf } from '../../shell/deps.ts';
import type { DraftFile } from '../draft/draft-files.ts';
import type { ValidatedInputs } from '../draft/input-draft.ts';
import { fileOptionsOf } from './resolve-files.ts';
import { resolveInputs, type InputResolvers } from './resolve-inputs.ts';

export type SubmissionStep =
  | { readonly kind: 'reading' }
  /**
   * Files, code, records and the manifest are being sent to their holders. `doing` describes any
   * preparation before that, or a large upload.
   */
  | { readonly kind: 'handing-over'; readonly doing?: string; readonly share?: number | undefined }
  | { readonly kind: 'failed'; readonly message: string };

export interface Submission {
  readonly key: number;
  readonly name: string;
  /** The draft being submitted, so that it is not submitted twice. */
  readonly of: unknown;
  readonly step: SubmissionStep;
  readonly cancel: () => void;
}

const store = createStore<readonly Submission[]>(() => []);
let nextKey = 1;

/** Closing the tab now would lose data that only it has. */
const warn = (event: BeforeUnloadEvent) => event.preventDefault();
store.subscribe((pending) => {
  const isActive = pending.some(({ step }) => step.kind !== 'failed');
  if (isActive) globalThis.addEventListener('beforeunload', warn);
  else globalThis.removeEventListener('beforeunload', warn);
});

const setStep = (key: number, step: SubmissionStep) =>
  store.setState((all) => all.map((each) => (each.key === key ? { ...each, step } : each)), true);
const drop = (key: number) => store.setState((all) => all.filter((each) => each.key !== key), true);

export const submissions = {
  /**
   * Uploads and submits. Resolves to the job once the tab can be closed, or to null on failure; the
   * reason stays in the submission's step until it is dismissed. `of` is the draft.
   */
  async start(
    lull: Lull,
    resolvers: InputResolvers,
    spec: Omit<JobSpec, 'inputs'>,
    inputs: ValidatedInputs,
    files: () => Promise<readonly DraftFile[]>,
    of: unknown,
  ): Promise<Job | null> {
    const key = nextKey++;
    const controller = new AbortController();
    const { signal } = controller;
    const cancel = () => {
      setStep(key, { kind: 'handing-over', doing: 'Cancelling …' });
      controller.abort();
    };
    store.setState(
      (all) => [
        ...all.filter(({ step }) => step.kind !== 'failed'),
        { key, name: spec.name, of, step: { kind: 'reading' }, cancel },
      ],
      true,
    );
    try {
      const report = (step: SubmissionStep) => {
        if (!signal.aborted) setStep(key, step);
      };
      // Report missing files before uploading anything.
      const shared = fileOptionsOf(await files());
      const ready = await resolveInputs(resolvers, inputs);
      report({ kind: 'handing-over' });
      const job = lull.map(spec.code, ready, { ...spec, ...shared, signal });
      job.subscribe(
        () =>
          job.state === 'uploading' &&
          report({ kind: 'handing-over', doing: job.reason, share: job.uploadedShare }),
      );
      await job.ready;
      drop(key);
      return job;
    } catch (error) {
      if (signal.aborted) drop(key);
      else setStep(key, { kind: 'failed', message: userMessageOf(error) });
      return null;
    }
  },
  isUnderWay: (of: unknown): boolean =>
    store.getState().some((each) => each.of === of && each.step.kind !== 'failed'),
  dismiss: drop,
};

export const useSubmissions = (): readonly Submission[] => useStore(store);
/** The pending or failed submission of this draft, if any. */
export const useSubmissionOf = (of: unknown): Submission | undefined =>
  useStore(store, (all) => all.find((each) => each.of === of));
