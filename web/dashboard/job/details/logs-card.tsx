import { useState } from 'react';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { Job } from '../../../client/api/types.ts';
import { CollapsibleCard } from '../../components/collapsible-card.tsx';
import { FilterField } from '../../components/filter-field.tsx';
import { EmptyState } from '../../components/widgets.tsx';
import { Notice } from '../../shell/shell.tsx';
import { count } from '../../../data/text/format.ts';
import { useCommand } from '../../shell/deps.ts';
import { describeCoverage } from '../results/coverage-text.ts';
import { downloadLogs } from '../results/download-results.ts';
import type { ResultStore } from '../results/result-store.ts';
import { patternOf, wordsOf } from '../results/row-filter.ts';
import { useDemand, useDerived, useStoreVersion } from '../results/use-result-store.ts';

interface LogsProps {
  readonly job: Job;
  readonly store: ResultStore;
}

const shownMax = 500;

/**
 * The output of `task.log` and `console`. Logs are stored with the results, so they are only
 * fetched while the card is open.
 */
export const LogsCard = (props: LogsProps) => (
  <CollapsibleCard
    title="Logs"
    note="warnings, standard error and printed output of the items"
    resets
  >
    <Logs {...props} />
  </CollapsibleCard>
);

function* findLines(store: ResultStore, filter: string) {
  const item = /^#(\d+)$/.exec(filter.trim())?.[1];
  const patterns = wordsOf(filter).map(patternOf);
  const shown: { readonly index: number; readonly text: string }[] = [];
  let [found, all] = [0, 0];
  for (const { result } of store.rows()) {
    const { index, logs = [] } = result;
    for (const text of logs) {
      all++;
      const matches =
        item === undefined ? patterns.every((each) => each.test(text)) : index === Number(item);
      if (matches && ++found <= shownMax) shown.push({ index, text });
    }
    if (logs.length > 0 || index % 64 === 0) yield;
  }
  return { shown, found, all };
}

function Logs({ job, store }: LogsProps) {
  const { run, busy, error } = useCommand();
  const [filter, setFilter] = useState('');
  useDemand(store, { all: 'results' });
  const version = useStoreVersion(store);
  const { value: lines, isCurrent } = useDerived(() => findLines(store, filter), filter, version);
  const coverage = store.coverage('results');
  const isComplete = coverage.state === 'complete' && isCurrent;
  const notes = [
    lines !== undefined &&
      lines.found > shownMax &&
      `The first ${shownMax} are shown: filter to see others.`,
    store.cuts.hasCutLogs && 'Long logs are cut short here. The download has them whole.',
    describeCoverage(coverage),
  ].filter(Boolean);
  return (
    <>
      {lines === undefined || lines.all === 0 ? (
        <EmptyState
          title={
            !hasEnded(job)
              ? 'No logs yet: they arrive with the results.'
              : isComplete
                ? 'No item logged anything.'
                : 'No logs among the results read so far.'
          }
        />
      ) : (
        <>
          <FilterField
            value={filter}
            change={setFilter}
            placeholder="words, or item #17"
            found={lines.found}
            all={lines.all}
            noun="line"
          />
          {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a scrollable region must be reachable by keyboard */}
          <ol className="log-lines" tabIndex={0} aria-label="Log lines">
            {lines.shown.map(({ index, text }, i) => (
              <li key={i}>
                <span className="mute">#{count(index)}</span> {text}
              </li>
            ))}
          </ol>
        </>
      )}
      {lines?.all === 0 && coverage.state !== 'full' ? null : (
        <div>
          <button
            type="button"
            className="btn ghost small"
            disabled={busy}
            onClick={() => run(() => downloadLogs(job))}
          >
            Download all logs
          </button>
        </div>
      )}
      {notes.length === 0 ? null : <p className="mute sm">{notes.join(' ')}</p>}
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </>
  );
}
