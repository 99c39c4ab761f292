// Runs the reduce step of a job that lacks results, on request.
import { useEffect, useRef, useState } from 'react';
import type { Job } from '../../../client/api/types.ts';
import type { PartialResult } from '../../../client/sdk/jobs/partial-reduce.ts';
import { count, plural } from '../../../data/text/format.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { IsPartialContext } from '../../charts/figure-saving.ts';
import { Steady } from '../../components/steady.tsx';
import { userMessageOf, useDeps } from '../../shell/deps.ts';
import { describePartial } from './partial-result-text.ts';
import { ReduceConsent } from './reduce-consent.tsx';
import { ReducedValue } from './reduced-value.tsx';

interface Shown extends PartialResult {
  readonly coverage: string;
}

/** The previous value stays during a refresh, and after one that has failed. */
function usePartialResult(job: Job) {
  const { reducer } = useDeps();
  const [shown, setShown] = useState<Shown>();
  const [activity, setActivity] = useState('');
  const [error, setError] = useState('');
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);
  const start = async () => {
    const { signal } = (running.current = new AbortController());
    const before = { open: job.open, progress: job.progress };
    setError('');
    setActivity('Fetching the results …');
    try {
      const result = await reducer.run(job, signal, (read, of) => {
        if (signal.aborted) return;
        setActivity(read < of ? `Fetching ${count(read)} of ${count(of)} …` : 'Running …');
      });
      if (!signal.aborted) setShown({ ...result, coverage: describePartial(result, before) });
    } catch (reason) {
      if (!signal.aborted) setError(userMessageOf(reason));
    }
    if (!signal.aborted) setActivity('');
  };
  const stop = () => {
    running.current?.abort();
    setActivity('');
  };
  return { shown, activity, error, toggle: activity === '' ? () => void start() : stop };
}

export function PartialResultView({ job, mine }: { job: Job; mine: boolean }) {
  const { shown, activity, error, toggle } = usePartialResult(job);
  const { failed } = job.progress;
  return (
    <>
      <h2>{hasEnded(job) ? 'Partial result' : 'Result so far'}</h2>
      <div className="partial-controls">
        <button type="button" className="btn ghost small" onClick={toggle}>
          {activity !== '' ? 'Stop' : shown ? 'Refresh' : 'Run the reduce step here'}
        </button>
        <span className="mute sm">{activity}</span>
      </div>
      <Steady className="stack">
        <ReduceConsent job={job} mine={mine} />
        {hasEnded(job) ? (
          <p className="sm">
            There is no final result: it needs every item, and{' '}
            {job.state === 'done' ? `${plural(failed, 'item')} failed` : 'the job has stopped'}.
          </p>
        ) : null}
        <p role="status" className="partial-coverage">
          {shown?.coverage}
        </p>
        {shown === undefined || shown.items === 0 ? null : (
          <IsPartialContext value>
            <ReducedValue value={shown.value} />
          </IsPartialContext>
        )}
        {error === '' ? null : (
          <p role="alert" className="sm wrong">
            {error}
          </p>
        )}
      </Steady>
    </>
  );
}
