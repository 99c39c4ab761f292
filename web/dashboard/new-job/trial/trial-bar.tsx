import type { ReactNode } from 'react';
import { itemMsDefault } from '../../../protocol/limits.ts';
import { Notice } from '../../shell/shell.tsx';
import { formatEstimate, formatTransfer, duration, plural } from '../../../data/text/format.ts';
import type { CompiledDraft } from '../draft/compile-draft.ts';
import type { Draft } from '../draft/draft.ts';
import { parseOptions } from '../draft/option-draft.ts';
import { useRoster } from '../../shell/use-roster.ts';
import { useBundling } from '../submit/bundling-store.ts';
import { estimateDuration, lifeWarning } from './duration-estimate.ts';
import { LongItemAdvice } from './long-item-advice.tsx';
import { ReductionOutcome, TrialOutcome } from './trial-outcome.tsx';
import { useTrial, type Trial } from './use-trial.ts';
import { trialItemMsMax, type TrialResult } from '../../sources/trial-source.ts';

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
  const { state, isRunning, start, close } = useTrial(onTried);
  const progress = useBundling()?.progress;
  const run = async () => {
    const checked = await check();
    if (checked.ok) await start(draft, checked);
  };
  return (
    <div ref={publishHeight} className="card try-bar">
      <section aria-label="Trial run">
        <div className="try-outcome" aria-live="polite" aria-busy={isRunning}>
          {state.kind === 'running' ? (
            <p className="mute sm">
              {state.loading
                ? `Reading the shared files: ${formatTransfer(state.loading)} …`
                : (progress ?? 'Running three items in this tab …')}
            </p>
          ) : state.kind === 'failed' ? (
            <Notice tone="coral">{state.message}</Notice>
          ) : state.kind === 'tried' ? (
            <TrialReport draft={draft} trial={state.trial} />
          ) : null}
        </div>
        {state.kind === 'none' ? null : (
          <button type="button" className="link sm try-close" onClick={close}>
            {isRunning ? 'Stop' : 'Close'}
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

/** The bar grows with a trial's results, and the style sheet keeps the cursor and errors above it. */
function publishHeight(bar: HTMLDivElement) {
  const observer = new ResizeObserver(() =>
    document.documentElement.style.setProperty('--try-bar-height', `${bar.offsetHeight}px`),
  );
  observer.observe(bar);
  return () => observer.disconnect();
}

function TrialReport({ draft, trial }: { draft: Draft; trial: Trial }) {
  const { tried, items, values, reduction } = trial;
  // The form may record the versions of Python packages after the trial has begun with them.
  const isStale = (Object.keys(draft) as (keyof Draft)[]).some(
    (field) => field !== 'pythonVersions' && trial.draft[field] !== draft[field],
  );
  return (
    <div className={isStale ? 'stack stale' : 'stack'}>
      {isStale ? <p className="mute sm">The job has changed since this trial: try again.</p> : null}
      <Forecast tried={tried} of={items} keepMs={keepMsOf(draft)} />
      <LongItemAdvice draft={draft} tried={tried} />
      <TrialOutcome tried={tried} values={values} />
      {reduction && <ReductionOutcome reduction={reduction} of={tried.items.length} />}
    </div>
  );
}

const keepMsOf = (draft: Draft) => (parseOptions(draft).values.expiresAt ?? null) as number | null;

/** The job's estimated duration, from the trial and the cores that the network offers now. */
function Forecast({
  tried,
  of,
  keepMs,
}: {
  tried: TrialResult;
  of: number | null;
  keepMs: number | null;
}) {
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
  const { likelyMs } = expected ?? estimateDuration(of, took, 1)!;
  const warning = <b className="waits"> {lifeWarning(likelyMs, keepMs)}</b>;
  if (expected === null)
    return (
      <p className="forecast sm">
        <b>No cores are available right now,</b> so all {plural(of, 'item')} would wait for a donor.
        On one core like this one, the job would take {formatEstimate(likelyMs)}.{warning}
      </p>
    );
  const [from, to] = [formatEstimate(expected.fromMs), formatEstimate(expected.toMs)];
  return (
    <p className="forecast sm">
      <b>
        All {plural(of, 'item')} would take {formatEstimate(expected.likelyMs)}
      </b>{' '}
      on the {plural(cores, 'core')} offered now{from === to ? '' : `: between ${from} and ${to}`},
      if those machines are like this one.{warning}
    </p>
  );
}
