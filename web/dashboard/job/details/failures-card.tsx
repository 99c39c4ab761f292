import { useEffect, useReducer, useRef, useState } from 'react';
import type { Job, Overview } from '../../../client/api/types.ts';
import { describeCall } from '../../../data/text/describe-call.ts';
import { isJobOfCalls } from '../calls.ts';
import { useStackMapper } from '../use-stack-mapper.ts';
import { useCommand, useJobSummary } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { count, plural, formatInline } from '../../../data/text/format.ts';
import { failedRanges } from '../../../client/api/decided-ranges.ts';
import { EditAndRerun } from '../actions/edit-and-rerun.tsx';
import { failureGroups, type FailedResult, type FailureGroup } from './failure-groups.ts';
import { subtract } from '../../../lib/collections/range-list.ts';

/** The maximum number of failed items that are fetched for grouping. */
const examinedMax = 1_000;
const inputsShown = 5;
const perRead = 200;

/**
 * Permanently failed items, grouped by cause. Each group shows its inputs and can be retried
 * separately.
 */
export function FailuresCard({
  job,
  overview,
  mine,
}: {
  job: Job;
  overview: Overview;
  mine: boolean;
}) {
  const { failed } = job.progress;
  const found = useFailed(job, failedRanges(overview.spans, examinedMax));
  const { run, busy, error } = useCommand();
  const isCalls = isJobOfCalls(useJobSummary(job.id));
  const mapStack = useStackMapper(job, failed > 0);
  if (failed === 0) return null;
  const groups = failureGroups(found);
  const noun = isCalls ? 'call' : 'item';
  const mayRetry = mine && !isCalls && job.state !== 'cancelled';
  return (
    <section className="card stack" aria-label="Failed items">
      <div className="between">
        <h2>
          {plural(failed, noun)} failed{formatCauses(failed, groups.length)}
          {isCalls ? '' : ', after several attempts'}
        </h2>
        {mayRetry ? (
          <div className="actions">
            <button
              type="button"
              className="btn ghost small"
              disabled={busy}
              onClick={() => run(() => job.retry())}
            >
              Retry failed items
            </button>
            <EditAndRerun job={job} />
          </div>
        ) : null}
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <ul className="failures">
        {groups.slice(0, 20).map((group) => (
          <Group
            key={group.key}
            group={{ ...group, details: mapStack(group.details) }}
            noun={noun}
            isOpen={isCalls && group === groups[0]}
            busy={busy}
            onRetry={
              mayRetry && groups.length > 1
                ? () => run(() => job.retry(group.items.map(({ index }) => index)))
                : null
            }
          />
        ))}
      </ul>
      {failed > found.length && found.length >= examinedMax ? (
        <p className="mute sm">
          The first {count(examinedMax)} are shown{isCalls ? '.' : '; the download lists them all.'}
        </p>
      ) : null}
    </section>
  );
}

/** Empty while the failures are loading. */
const formatCauses = (failed: number, reasons: number) =>
  failed === 1 || reasons === 0
    ? ''
    : reasons === 1
      ? ', all for one reason'
      : `, for ${plural(reasons, 'reason')}`;

function Group({
  group: { name, message, details, items },
  noun,
  isOpen,
  busy,
  onRetry,
}: {
  group: FailureGroup;
  noun: string;
  isOpen: boolean;
  busy: boolean;
  onRetry: (() => void) | null;
}) {
  return (
    <li>
      <details open={isOpen}>
        <summary>
          <b>{plural(items.length, noun)}</b> <span className="wrong">{name}:</span>{' '}
          {formatInline(message, 160)}
        </summary>
        <div className="failure-inputs">
          <span className="mute sm">
            {items.length > inputsShown ? `The first ${inputsShown} inputs` : 'Inputs'}
          </span>
          <ul>
            {items.slice(0, inputsShown).map(({ index, error }) => (
              <li key={index} className="sm">
                <span className="mute">#{count(index)}</span>{' '}
                <code>{describeCall(error.input) ?? formatInline(error.input, 300)}</code>
              </li>
            ))}
          </ul>
        </div>
        {details === '' ? null : <pre tabIndex={0}>{details}</pre>}
      </details>
      {onRetry === null ? null : (
        <button type="button" className="btn ghost small" disabled={busy} onClick={onRetry}>
          Retry these items
        </button>
      )}
    </li>
  );
}

/** Reads each failure once: a running job adds some at every refresh. */
function useFailed(
  job: Job,
  ranges: readonly (readonly [number, number])[],
): readonly FailedResult[] {
  const [found, setFound] = useState<readonly FailedResult[]>([]);
  const [attempt, retry] = useReducer((n: number) => n + 1, 0);
  const known = useRef(new Map<number, FailedResult>());
  const stamp = ranges.join(';');
  useEffect(() => {
    let isActive = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const failures = known.current;
    // An item that is being retried may fail differently.
    for (const index of failures.keys())
      if (!ranges.some(([first, end]) => first <= index && index < end)) failures.delete(index);
    const unread = () =>
      subtract(
        ranges,
        [...failures.keys()].map((i) => [i, i + 1]),
      );
    const read = async () => {
      for (const [first, end] of unread())
        for (let at = first; at < end; at += perRead) {
          const results = await job.peek(at, Math.min(perRead, end - at));
          if (!isActive) return false;
          for (const result of results) if ('error' in result) failures.set(result.index, result);
        }
      setFound([...failures.values()].toSorted((a, b) => a.index - b.index));
      return unread().length > 0;
    };
    void read()
      .catch(() => true)
      .then((isIncomplete) => {
        if (isActive && isIncomplete) timer = setTimeout(retry, 3_000);
      });
    return () => {
      isActive = false;
      clearTimeout(timer);
    };
    // oxlint-disable-next-line react/exhaustive-deps -- ranges are new objects each time; `stamp` says when they differ
  }, [job, stamp, attempt]);
  return found;
}
