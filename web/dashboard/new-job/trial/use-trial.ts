// Runs a trial of the draft: three items, and then the reduce step over their results.
import { useEffect, useRef, useState } from 'react';
import { defaultRedundancy } from '../../../client/api/job-spec.ts';
import { descriptorOf } from '../../../client/api/runtimes.ts';
import { shownValue } from '../../../data/text/json/python-json.ts';
import type { Loading } from '../../../protocol/jobs/activity.ts';
import { useDeps, userMessageOf, type DashboardDeps } from '../../shell/deps.ts';
import type { TrialResult } from '../../sources/trial-source.ts';
import type { CompiledDraft } from '../draft/compile-draft.ts';
import { codeOf, type Draft } from '../draft/draft.ts';
import { withFiles } from '../draft/draft-files.ts';
import { draftStore } from '../draft/draft-store.ts';
import { explainFailure } from '../files/explain-failure.ts';
import { bundleDraft } from '../packages/bundle-draft.ts';
import { resolveDraftFiles } from '../submit/resolve-files.ts';
import { pickEarlierItems, pickResults, pickTrialItems } from './trial-items.ts';

export type Reduction =
  | { readonly kind: 'running' }
  | { readonly kind: 'value'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly message: string };

/** A trial whose items have run, with its draft and that draft's item count. */
export interface Trial {
  readonly draft: Draft;
  readonly tried: TrialResult;
  readonly items: number | null;
  /** The input of each item that was tried. */
  readonly values: ReadonlyMap<number, unknown>;
  /** Absent if there is no reduce step, or an item has failed. */
  readonly reduction?: Reduction;
}

type TrialState =
  | { readonly kind: 'none' }
  | { readonly kind: 'running'; readonly loading?: Loading | undefined }
  | { readonly kind: 'tried'; readonly trial: Trial }
  | { readonly kind: 'failed'; readonly message: string };

type ValidDraft = Extract<CompiledDraft, { ok: true }>;

/** Yields the trial each time that it has more to show. */
async function* runTrial(
  written: Draft,
  checked: ValidDraft,
  deps: DashboardDeps,
  signal: AbortSignal,
  onProgress: (loading: Loading | undefined) => void,
): AsyncGenerator<Trial> {
  const { lull, trials, objects, snapshots } = deps;
  const { key } = draftStore.current();
  // After a reload, a draft can be back before the kernel is.
  await lull.ready;
  const { inputs, args } = checked;
  const { indices, values, of } =
    'job' in inputs
      ? await pickEarlierItems(await lull.find(inputs.job), inputs.failed)
      : 'results' in inputs
        ? await pickResults(await lull.find(inputs.results))
        : await pickTrialItems(
            inputs,
            (object) => objects.head(object),
            (body) => trials.generate(body, args, signal),
          );
  if (values.length === 0) throw new Error('There is no item to try yet.');
  const { draft, code: bundle, reduce } = await bundleDraft(key, written, deps, { signal });
  const program = {
    // A checked job has other clocks and random numbers.
    ...(snapshots.getState().hasStrangers && { redundancy: defaultRedundancy(draft) }),
    ...checked.options,
    runtime: draft.runtime,
    code: bundle?.code ?? codeOf(checked.draft),
    isChecked: bundle !== undefined,
    files: withFiles(await resolveDraftFiles(draft, deps), bundle?.assets ?? []),
  };
  const tried = await trials.run(program, args, indices, values, signal, onProgress);
  const items = tried.items.map(({ error, ...item }) => ({
    ...item,
    error: error && { ...error, stack: bundle?.mapStack(error.stack) ?? error.stack },
  }));
  const trial = {
    draft,
    tried: { ...tried, items },
    items: of,
    values: new Map(indices.map((index, i) => [index, shownValue(values[i])])),
  };
  const code = reduce?.code ?? checked.draft.reduce;
  const isWhole = items.filter(({ error }) => error === null).length === indices.length;
  if (code.trim() === '' || !isWhole) return yield trial;
  yield { ...trial, reduction: { kind: 'running' } };
  const runtime = descriptorOf(draft.runtime).reducesIn;
  const reduction = await trials
    .reduce({ ...program, runtime, code, isChecked: false }, args, items, signal)
    .then(
      (value): Reduction => ({ kind: 'value', value }),
      (error: unknown): Reduction => ({ kind: 'failed', message: userMessageOf(error) }),
    );
  yield { ...trial, reduction };
}

/** `close` also stops a trial that is running, as does leaving the page. */
export function useTrial(onTried: (trial: Trial) => void) {
  const deps = useDeps();
  const [state, setState] = useState<TrialState>({ kind: 'none' });
  const running = useRef<AbortController>(null);
  useEffect(() => () => running.current?.abort(), []);
  const start = async (draft: Draft, checked: ValidDraft) => {
    running.current?.abort();
    const { signal } = (running.current = new AbortController());
    setState({ kind: 'running' });
    const onProgress = (loading: Loading | undefined) => {
      if (!signal.aborted) setState({ kind: 'running', loading });
    };
    try {
      for await (const trial of runTrial(draft, checked, deps, signal, onProgress)) {
        if (signal.aborted) return;
        setState({ kind: 'tried', trial });
        onTried(trial);
      }
    } catch (error) {
      const message = await explainFailure(error, draft);
      if (!signal.aborted) setState({ kind: 'failed', message });
    }
  };
  const close = () => {
    running.current?.abort();
    setState({ kind: 'none' });
  };
  const isRunning =
    state.kind === 'running' ||
    (state.kind === 'tried' && state.trial.reduction?.kind === 'running');
  return { state, isRunning, start, close };
}
