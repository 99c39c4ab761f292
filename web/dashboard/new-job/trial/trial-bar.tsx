import { defaultRedundancy } from '../../../client/api/job-spec.ts';
import { useState, type ReactNode } from 'react';
import { itemMsDefault } from '../../../kernel/limits.ts';
import { shownValue } from '../../../data/text/json/python-json.ts';
import { EmptyState } from '../../components/widgets.tsx';
import { userMessageOf, useDeps } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { ResultFileList } from '../../downloads/result-file-list.tsx';
import {
  formatEstimate,
  count,
  duration,
  plural,
  formatMultiline,
  formatInline,
} from '../../../data/text/format.ts';
import { errorText, resultFilesOf, programOutput } from '../../../data/text/program-output.ts';
import type { CompiledDraft } from '../draft/compile-draft.ts';
import { codeOf, type Draft } from '../draft/draft.ts';
import { useRoster } from '../../shell/use-roster.ts';
import { estimateDuration } from './duration-estimate.ts';
import { resolveDraftFiles } from '../submit/resolve-files.ts';
import { LongItemAdvice } from './long-item-advice.tsx';
import { pickEarlierItems, pickResults, pickTrialItems } from './trial-items.ts';
import { trialItemMsMax, type TrialResult } from '../../sources/trial-source.ts';

/** The latest trial, with its draft and that draft's item count. */
export interface Trial {
  readonly draft: Draft;
  readonly tried: TrialResult;
  readonly items: number | null;
}

type State =
  | { readonly kind: 'none' }
  | { readonly kind: 'under'; readonly stamp: unknown }
  | {
      readonly kind: 'tried';
      readonly stamp: unknown;
      readonly tried: TrialResult;
      readonly values: ReadonlyMap<number, unknown>;
      readonly of: number | null;
    }
  | { readonly kind: 'wrong'; readonly stamp: unknown; readonly message: string };

/**
 * The sticky bar of the form: a button for a local trial of three items, and `children`, which
 * submit the job. The trial's results and the estimated duration appear above them.
 */
export function TrialBar({
  draft,
  check,
  onTried,
  children,
}: {
  draft: Draft;
  check: () => Promise<CompiledDraft>;
  onTried: (trial: Trial) => void;
  children: ReactNode;
}) {
  const deps = useDeps();
  const { lull, trials, objects } = deps;
  const [state, setState] = useState<State>({ kind: 'none' });
  const run = async () => {
    const checked = await check();
    if (!checked.ok) return;
    setState({ kind: 'under', stamp: draft });
    try {
      const { inputs } = checked;
      const chosen =
        'job' in inputs
          ? await pickEarlierItems(await lull.find(inputs.job), inputs.failed)
          : 'results' in inputs
            ? await pickResults(await lull.find(inputs.results))
            : await pickTrialItems(
                inputs,
                (object) => objects.head(object),
                (body) => trials.generate(body, checked.args),
              );
      if (chosen.values.length === 0) throw new Error('There is no item to try yet.');
      const tried = await trials.run(
        {
          // A checked job has other clocks and random numbers.
          ...(deps.snapshots.getState().hasStrangers && { redundancy: defaultRedundancy(draft) }),
          ...checked.options,
          runtime: draft.runtime,
          code: codeOf(checked.draft),
          files: await resolveDraftFiles(draft, deps),
        },
        checked.args,
        chosen.indices,
        chosen.values,
      );
      onTried({ draft, tried, items: chosen.of });
      setState({
        kind: 'tried',
        stamp: draft,
        tried,
        values: new Map(chosen.indices.map((index, i) => [index, shownValue(chosen.values[i])])),
        of: chosen.of,
      });
    } catch (error) {
      setState({ kind: 'wrong', stamp: draft, message: userMessageOf(error) });
    }
  };
  const isRunning = state.kind === 'under';
  const stale = state.kind !== 'none' && state.stamp !== draft;
  return (
    <div className="card try-bar">
      <section aria-label="Trial run">
        <div className="try-outcome" aria-live="polite" aria-busy={isRunning}>
          {state.kind === 'none' ? null : state.kind === 'under' ? (
            <p className="mute sm">Running three items in this tab …</p>
          ) : state.kind === 'wrong' ? (
            <Notice tone="coral">{state.message}</Notice>
          ) : (
            <div className={stale ? 'stack stale' : 'stack'}>
              {stale ? (
                <p className="mute sm">The job has changed since this trial: try again.</p>
              ) : null}
              <Forecast tried={state.tried} of={state.of} />
              <LongItemAdvice draft={draft} tried={state.tried} />
              <TrialOutcome tried={state.tried} values={state.values} />
            </div>
          )}
        </div>
        {state.kind === 'none' || isRunning ? null : (
          <button
            type="button"
            className="link sm try-close"
            onClick={() => setState({ kind: 'none' })}
          >
            Close
          </button>
        )}
      </section>
      <div className="try-actions">
        <button
          type="button"
          className="btn ghost"
          disabled={isRunning}
          title="The items run only in this tab, in the same sandbox that donors use. Nothing is shared."
          onClick={() => void run()}
        >
          {state.kind === 'none' ? 'Try on three items here' : 'Try again'}
        </button>
        {children}
      </div>
    </div>
  );
}

function TrialOutcome({
  tried,
  values,
}: {
  tried: TrialResult;
  values: ReadonlyMap<number, unknown>;
}) {
  if (!tried.loaded)
    return <Notice tone="coral">The code cannot be loaded. {tried.message}</Notice>;
  if (tried.items.length === 0) return <EmptyState title={tried.message || 'No item was run.'} />;
  return (
    <>
      <ul className="tried">
        {tried.items.map(({ index, tookMs, value, error }) => {
          const logs = tried.logs.filter((line) => line.index === index);
          return (
            <li key={index}>
              <div className="between">
                <span className="mute sm">
                  #{count(index)} <code>{formatInline(values.get(index), 48)}</code>
                </span>
                <span className="mute sm">{duration(Math.max(0.1, tookMs))}</span>
              </div>
              {error === null ? (
                <Value value={value} />
              ) : (
                <details open={error.stack.startsWith('Traceback') || error.message.includes('\n')}>
                  <summary className="wrong">
                    {error.name}: {error.message.split('\n', 1)[0]}
                  </summary>
                  {error.stack === '' && !error.message.includes('\n') ? null : (
                    <pre tabIndex={0}>{errorText(error).slice(0, 4_000)}</pre>
                  )}
                </details>
              )}
              {logs.length === 0 ? null : (
                <pre className="tried-logs">{logs.map(({ text }) => text).join('\n')}</pre>
              )}
            </li>
          );
        })}
      </ul>
      {tried.message === '' ? null : <p className="sm wrong">{tried.message}</p>}
    </>
  );
}

/** A program's output is shown verbatim. */
function Value({ value }: { value: unknown }) {
  const output = programOutput(value);
  return (
    <>
      {output === null ? (
        <code className="tried-value">{formatInline(value, 240)}</code>
      ) : output.stdout.length === 0 ? null : (
        <pre tabIndex={0} className="tried-printed">
          {formatMultiline(output.stdout, 2_000)}
        </pre>
      )}
      <ResultFileList files={resultFilesOf(value)} />
    </>
  );
}

/** The job's estimated duration, from the trial and the cores that the network offers now. */
function Forecast({ tried, of }: { tried: TrialResult; of: number | null }) {
  const cores = useRoster().value?.totals.cores;
  // An item that timed out gives no estimate, so explain the job's time limit instead.
  if (
    tried.items.some(
      ({ error, tookMs }) => error?.name === 'TimeoutError' && tookMs >= trialItemMsMax,
    )
  )
    return (
      <p className="forecast sm">
        A trial allows each item {duration(trialItemMsMax)}.{' '}
        <b>In the job each may take {duration(itemMsDefault)},</b> or the value of “Item timeout”.
      </p>
    );
  const took = tried.items
    .filter(({ error }) => error === null)
    .map(({ tookMs }) => Math.max(0.05, tookMs));
  if (!tried.loaded || took.length === 0 || of === null || cores === undefined) return null;
  const expected = estimateDuration(of, took, cores);
  if (expected === null)
    return (
      <p className="forecast sm">
        <b>No cores are available right now,</b> so all {plural(of, 'item')} would wait for a donor.
        On one core like this one, the job would take{' '}
        {formatEstimate(estimateDuration(of, took, 1)!.likelyMs)}.
      </p>
    );
  const [from, to] = [formatEstimate(expected.fromMs), formatEstimate(expected.toMs)];
  return (
    <p className="forecast sm">
      <b>
        All {plural(of, 'item')} would take {formatEstimate(expected.likelyMs)}
      </b>{' '}
      on the {plural(cores, 'core')} offered now{from === to ? '' : `: between ${from} and ${to}`},
      if those machines are like this one.
    </p>
  );
}
