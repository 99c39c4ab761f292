import { useCallback, useEffect, useRef } from 'react';
import type { Job } from '../../../client/api/types.ts';
import { PeerName } from '../../components/widgets.tsx';
import { ResultFileList } from '../../downloads/result-file-list.tsx';
import { useLoaded } from '../../shell/use-loaded.ts';
import { count, duration, formatMultiline } from '../../../data/text/format.ts';
import { errorText, resultFilesOf, resultSummaryOf } from '../../../data/text/program-output.ts';
import { itemField } from '../../../data/text/csv/input-fields.ts';
import { useStackMapper } from '../use-stack-mapper.ts';
import { ImageValue } from './image-value.tsx';
import { resultRowOf, type ResultRow, type ShortRow } from './result-row.ts';

/** Browser clocks are coarse; this avoids showing a duration of zero. */
const shownMsMin = 0.1;

const checkLabels = {
  agreed: 'These donors got the same result.',
  trusted: 'Accepted because of this donor’s good record.',
  intervals: 'Its end and a sample of its intervals were repeated.',
  audited: 'A random sample of the results passed on the submitter’s own machine.',
  pending: 'Checks may still replace this result.',
  disputed: 'Every donor got a different result.',
} as const;

/** A failure whose result is gone has no time. */
export const tookText = (result: ShortRow['result']): string =>
  'error' in result && result.tookMs === 0 ? '' : duration(Math.max(result.tookMs, shownMsMin));

/** The whole input, result and logs of one item. They are fetched anew whenever its row changes. */
export function ItemDetail({
  job,
  index,
  short,
  own,
  onClose,
}: {
  job: Job;
  index: number;
  short: ShortRow | undefined;
  own: string | undefined;
  onClose: () => void;
}) {
  const read = useCallback(async () => {
    if (short === undefined) return undefined;
    const [[result], [input]] = await Promise.all([
      job.peek(index, 1).catch(() => []),
      job.inputs(index, 1).catch(() => []),
    ]);
    return result === undefined
      ? { row: rowFrom(short), isWhole: false }
      : { row: resultRowOf(result, input), isWhole: true };
  }, [job, index, short]);
  const { row, isWhole = true } = useLoaded(read).value ?? {};
  const mapStack = useStackMapper(job, row !== undefined && 'error' in row.result);
  const section = useRef<HTMLElement>(null);
  useEffect(() => section.current?.focus(), []);
  return (
    <section ref={section} tabIndex={-1} className="row-detail stack" aria-label={`Item ${index}`}>
      <div className="between">
        <h3>Item {count(index)}</h3>
        <button type="button" className="btn ghost small" onClick={onClose}>
          Close
        </button>
      </div>
      {isWhole ? null : (
        <p className="mute sm">
          This item cannot be fetched now. The page has kept no files, and only the beginning of
          long values.
        </p>
      )}
      {row === undefined ? (
        <p className="mute sm">Fetching the item …</p>
      ) : (
        <>
          <p className="sm mute">
            {tookText(row.result)} by{' '}
            {row.result.by.flatMap((identity, position) => [
              position > 0 ? ', ' : '',
              <PeerName key={identity} identity={identity} self={own} />,
            ])}
            {row.result.checked === undefined ? '' : `. ${checkLabels[row.result.checked]}`}
          </p>
          <div className="row-both">
            <div>
              <h4 className="h2">Input</h4>
              <pre tabIndex={0}>{formatMultiline(row.input)}</pre>
            </div>
            <div>
              <h4 className="h2">{'error' in row.result ? 'Error' : 'Result'}</h4>
              <pre tabIndex={0}>
                {'error' in row.result
                  ? mapStack(errorText(row.result.error).slice(0, 8_000))
                  : formatMultiline(resultSummaryOf(row.result.value))}
              </pre>
            </div>
          </div>
          {'error' in row.result ? null : <ResultFileList files={resultFilesOf(row.stored)} />}
          {'error' in row.result ? null : (
            <ImageValue value={row.result.value} name={`The picture of item ${index}`} />
          )}
          {row.result.logs === undefined ? null : (
            <div>
              <h4 className="h2">Output</h4>
              <pre tabIndex={0}>{row.result.logs.join('\n')}</pre>
            </div>
          )}
        </>
      )}
    </section>
  );
}

function rowFrom({ input: { fields }, result }: ShortRow): ResultRow {
  const input = fields[itemField] ?? fields;
  const whole = 'error' in result ? { ...result, error: { ...result.error, stack: '' } } : result;
  return { input, result: whole as ResultRow['result'] };
}
