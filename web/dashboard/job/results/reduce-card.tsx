// Runs a job's reduce step and renders its value. Also detects jobs whose results are tiles of a
// picture.
import { useEffect, useState } from 'react';
import type { Job, Overview } from '../../../client/api/types.ts';
import { SegmentedBar, Skeleton } from '../../components/widgets.tsx';
import { userMessageOf } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { count } from '../../../data/text/format.ts';
import { pictureSize, tileOf } from '../../charts/result-shapes.ts';
import { decidedRanges } from '../../../client/api/decided-ranges.ts';
import { PartialResultView } from './partial-result.tsx';
import { ReduceConsent } from './reduce-consent.tsx';
import { ReducedValue } from './reduced-value.tsx';

type ReduceState =
  | { readonly kind: 'working'; readonly read: number; readonly of: number }
  | { readonly kind: 'there'; readonly value: unknown }
  | { readonly kind: 'wrong'; readonly message: string };

/**
 * The size of the tiled picture; null if the results are not tiles. Until one has arrived, arguments
 * that name a `tile` size announce a picture.
 */
export function usePictureSize(
  job: Job,
  overview: Overview | null,
): { width: number; height: number } | null {
  const size = pictureSize(job.args);
  const isAnnounced = size !== null && 'tile' in (job.args as object) && job.progress.failed === 0;
  return (useIsPicture(job, overview, size !== null) ?? isAnnounced) ? size : null;
}

/** Whether the first available result is a tile; null until there is one. */
function useIsPicture(job: Job, overview: Overview | null, possible: boolean): boolean | null {
  const [is, setIs] = useState<boolean | null>(null);
  const first = decidedRanges(overview?.spans ?? [])[0]?.[0];
  useEffect(() => {
    if (!possible || is !== null || first === undefined) return;
    let isActive = true;
    job
      .peek(first, 1)
      .then(([result]) => {
        if (isActive && result !== undefined && !('error' in result))
          setIs(tileOf(result.value) !== null);
      })
      .catch(() => undefined);
    return () => {
      isActive = false;
    };
  }, [job, possible, is, first, overview]);
  return is;
}

const initialState: ReduceState = { kind: 'working', read: 0, of: 0 };

/** The two views share no state, so a partial value cannot outlast the job's completion. */
export function ReduceCard({ job, mine }: { job: Job; mine: boolean }) {
  const View = job.state === 'done' && job.progress.failed === 0 ? FinalResult : PartialResultView;
  return (
    <section className="card stack" aria-label="Reduced result">
      <View key={job.id} job={job} mine={mine} />
    </section>
  );
}

function FinalResult({ job, mine }: { job: Job; mine: boolean }) {
  // The step runs in this tab, so another user's code needs consent first, even in the sandbox.
  const [agreed, agree] = useState(mine);
  const [reduced, setReduced] = useState<ReduceState>(initialState);
  const [round, setRound] = useState(0);
  useEffect(() => {
    if (!agreed) return undefined;
    let isActive = true;
    job
      .reduced({
        acknowledge: false,
        onProgress: (read, of) => isActive && setReduced({ kind: 'working', read, of }),
      })
      .then((value) => isActive && setReduced({ kind: 'there', value }))
      .catch(
        (error: unknown) =>
          isActive && setReduced({ kind: 'wrong', message: userMessageOf(error) }),
      );
    return () => {
      isActive = false;
    };
  }, [job, round, agreed]);
  return (
    <>
      <h2>Reduced result</h2>
      {!agreed ? (
        <>
          <ReduceConsent job={job} mine={mine} />
          <div>
            <button type="button" className="btn ghost small" onClick={() => agree(true)}>
              Run the reduce step here
            </button>
          </div>
        </>
      ) : reduced.kind === 'working' ? (
        <ReduceProgress {...reduced} items={job.progress.items} />
      ) : reduced.kind === 'wrong' ? (
        <>
          <Notice tone="coral">{reduced.message}</Notice>
          <div>
            <button
              type="button"
              className="btn ghost small"
              onClick={() => {
                setReduced(initialState);
                setRound(round + 1);
              }}
            >
              Run the reduce step again
            </button>
          </div>
        </>
      ) : (
        <ReducedValue value={reduced.value} />
      )}
    </>
  );
}

/** Shows the progress of fetching the results, then of the step itself. */
function ReduceProgress({ read, of, items }: { read: number; of: number; items: number }) {
  const all = of > 0 && read === of;
  return (
    <>
      <p className="mute sm">
        {all
          ? 'The reduce step is running in this tab …'
          : `Fetching the results, ${count(read)} of ${count(of || items)} …`}
      </p>
      <SegmentedBar label="Results fetched" value={of === 0 ? 0 : read / of} />
      <Skeleton lines={5} label="The result of the reduce step" />
    </>
  );
}
