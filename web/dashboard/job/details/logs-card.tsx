import { useState } from 'react';
import { hasEnded } from '../../../kernel/lib/jobs/terminal-states.ts';
import type { Job, Overview } from '../../../client/api/types.ts';
import { FilterField } from '../../components/filter-field.tsx';
import { EmptyState } from '../../components/widgets.tsx';
import { Notice } from '../../shell/shell.tsx';
import { count } from '../../../data/text/format.ts';
import { decidedRanges } from '../../../client/api/decided-ranges.ts';
import { useCommand } from '../../shell/deps.ts';
import { downloadLogs } from '../results/download-results.ts';

interface Line {
  readonly index: number;
  readonly text: string;
}

const linesMax = 5_000;
const shownMax = 500;
const perRead = 500;

/**
 * The output of `task.log` and `console`. Logs are stored with the results, so they are only
 * fetched when the card is opened.
 */
export function LogsCard({ job, overview }: { job: Job; overview: Overview | null }) {
  const [lines, setLines] = useState<readonly Line[] | null>(null);
  const { run, busy, error } = useCommand();
  const [filter, setFilter] = useState('');
  const read = async () => {
    const found: Line[] = [];
    for (const [first, end] of decidedRanges(overview?.spans ?? [])) {
      for (let at = first; at < end && found.length < linesMax; at += perRead) {
        const results = await job.peek(at, Math.min(perRead, end - at));
        for (const { index, logs } of results)
          for (const text of logs ?? []) found.push({ index, text });
        setLines([...found]);
      }
    }
    setLines(found);
  };
  const terms = filter.toLowerCase().split(/\s+/).filter(Boolean);
  const item = /^#(\d+)$/.exec(filter.trim())?.[1];
  const matches = ({ index, text }: Line) =>
    item !== undefined
      ? index === Number(item)
      : terms.every((word) => text.toLowerCase().includes(word));
  const shown = lines?.filter(matches) ?? [];
  const isEmpty = job.progress.committed + job.progress.failed === 0;
  return (
    <details
      className="card fold"
      onToggle={(event) => {
        if (event.currentTarget.open && lines === null && !busy && !isEmpty) run(read);
      }}
    >
      <summary>
        Logs <span className="mute">warnings, standard error and printed output of the items</span>
      </summary>
      <div className="stack">
        {error === '' ? null : <Notice tone="coral">{error}</Notice>}
        {lines === null && !busy ? (
          <p className="mute sm">No logs yet: they arrive with the results.</p>
        ) : lines === null || lines.length === 0 ? (
          <EmptyState title={busy ? 'Loading …' : 'No item logged anything.'} />
        ) : (
          <>
            <FilterField
              value={filter}
              change={setFilter}
              placeholder="words, or item #17"
              found={shown.length}
              all={lines.length}
              noun="line"
              more={lines.length >= linesMax ? ' (truncated)' : ''}
            />
            {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a scrollable region must be reachable by keyboard */}
            <ol className="log-lines" tabIndex={0} aria-label="Log lines">
              {shown.slice(0, shownMax).map(({ index, text }, i) => (
                <li key={i}>
                  <span className="mute">#{count(index)}</span> {text}
                </li>
              ))}
            </ol>
            {shown.length > shownMax ? (
              <p className="mute sm">The first {shownMax} are shown: filter to see others.</p>
            ) : null}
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
          </>
        )}
        {lines === null || hasEnded(job) ? null : (
          <div>
            <button
              type="button"
              className="btn ghost small"
              disabled={busy}
              onClick={() => run(read)}
            >
              Refresh
            </button>
          </div>
        )}
      </div>
    </details>
  );
}
