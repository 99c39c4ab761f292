import { useCallback } from 'react';
import type { Job } from '../../sdk/types.ts';
import { Cells } from '../data/health-cells.tsx';
import { expiresIn, riskExplained, riskWords, standingOf } from '../data/health.ts';
import { usePolled } from '../data/use-polled.ts';
import { useWall } from '../data/use-wall.ts';
import { useDurability } from '../data/durable.ts';
import { returnWords } from '../data/wording.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { keptWords } from './keeping.ts';

const dayOf = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
/** How well the results are kept, and until when: what a submitter who comes back days later wants to know. */
export function KeepingCard({ job, mine }: { job: Job; mine: boolean }) {
  const { keeping } = useDeps();
  const expires = useSnapshot((snapshot) => snapshot.jobs?.find(({ id }) => id === job.id)?.manifest.expires ?? null);
  const { id } = job;
  const ask = useCallback(() => keeping.of(id), [keeping, id]);
  const { value, problem } = usePolled(ask, 6_000);
  const now = useWall();
  if (job.progress.committed + job.progress.failed === 0 || expires === null) return null;
  const weakest = value?.weakest ?? null;
  const standing = weakest === null ? null : standingOf(weakest, { whole: false, some: weakest.heldHereBytes > 0 }, weakest.repairing);
  return (
    <section className="card keeping" aria-label="How the results are kept">
      <div>
        <h2>Kept {expires > now ? `until ${dayOf.format(expires)}` : 'no longer'}</h2>
        <p className="sm mute">
          {expires <= now
            ? 'The results have expired, and are deleted within a day wherever they are.'
            : `The results expire ${expiresIn(expires - now)}.${mine ? ' Download what you want to keep.' : ''}`}
        </p>
        {mine ? <ComeBack /> : null}
      </div>
      <div>
        <h2>Health</h2>
        {problem === '' ? null : <p className="sm wrong">It could not be asked just now: {problem}</p>}
        {value === null || standing === null || weakest === null ? (
          <p className="sm mute">It is being asked who keeps the results.</p>
        ) : (
          <>
            <p className="sm">{keptWords(value)}</p>
            <p className="sm keeping-weakest">
              <Cells health={weakest} />
              <span>
                {value.objects === 1 ? '' : 'The weakest: '}
                <span className={standing.tone === 'tide' ? undefined : standing.tone === 'dusk' ? 'waits' : 'wrong'}>
                  {standing.sentence}
                </span>
                {standing.tone === 'tide' ? null : (
                  <span className="mute" title={riskExplained}>
                    {' '}
                    Risk: {riskWords(standing, weakest.lossEstimate)}.
                  </span>
                )}
              </span>
            </p>
          </>
        )}
      </div>
    </section>
  );
}

/** Whoever comes back finds the job by the identity that this browser keeps, or does not. */
function ComeBack() {
  const words = returnWords(useDurability());
  return words === '' ? null : (
    <p className="sm mute">
      {words} <Link to="/settings">Take your identity along</Link>: with it any browser finds the job, for as long as somebody keeps it.
    </p>
  );
}
