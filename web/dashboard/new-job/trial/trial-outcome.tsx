// Shows what the items and the reduce step of a trial returned.
import {
  count,
  duration,
  formatInline,
  formatMultiline,
  plural,
} from '../../../data/text/format.ts';
import { errorText, resultFilesOf, programOutput } from '../../../data/text/program-output.ts';
import { EmptyState } from '../../components/widgets.tsx';
import { ResultFileList } from '../../downloads/result-file-list.tsx';
import { Notice } from '../../shell/shell.tsx';
import type { TrialResult } from '../../sources/trial-source.ts';
import type { Reduction } from './use-trial.ts';
import { splitEffects } from '../../../data/values/python/calls.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';

export function TrialOutcome({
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
                    {error.name}: {inPageTerms(error.message).split('\n', 1)[0]}
                  </summary>
                  {error.stack === '' && !error.message.includes('\n') ? null : (
                    <pre tabIndex={0}>{inPageTerms(errorText(error)).slice(0, 4_000)}</pre>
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

/** `of` is the number of results that the step was given. */
export function ReductionOutcome({ reduction, of }: { reduction: Reduction; of: number }) {
  return (
    <div className="tried">
      <span className="mute sm">
        Reduce step, over only {plural(of, 'result')}. In the job it gets all of them.
      </span>
      {reduction.kind === 'value' ? (
        <Value value={reduction.value} />
      ) : (
        <p className={reduction.kind === 'failed' ? 'sm wrong' : 'sm mute'}>
          {reduction.kind === 'failed' ? reduction.message : 'Running …'}
        </p>
      )}
    </div>
  );
}

/** A program's output is shown verbatim. */
function Value({ value }: { value: unknown }) {
  const output = programOutput(value);
  return (
    <>
      {output === null ? (
        <code className="tried-value">{formatInline(splitEffects(value)[0], 240)}</code>
      ) : output.stdout.length === 0 ? null : (
        <pre tabIndex={0} className="tried-printed">
          {formatMultiline(output.stdout, 2_000)}
        </pre>
      )}
      <ResultFileList files={resultFilesOf(value)} />
    </>
  );
}
