import { useCallback } from 'react';
import type { Job } from '../../../client/api/types.ts';
import { SliceCells } from '../../data/health-cells.tsx';
import {
  formatExpiresIn,
  riskExplanation,
  formatRisk,
  healthStatusOf,
} from '../../data/object-health-status.ts';
import { usePolled } from '../../shell/use-polled.ts';
import { useWallClock } from '../../shell/use-wall-clock.ts';
import { usePersistenceState } from '../../data/use-persistence-state.ts';
import { identityLossWarning } from '../../data/storage-messages.ts';
import { useDeps, useJobSummary } from '../../shell/deps.ts';
import { Link } from '../../shell/router.tsx';
import { formatResultHealth } from '../../sources/result-health.ts';
import { expiryOf, retentionOf } from '../../../protocol/objects/retention.ts';
import { formatDay } from '../../formatting/date-time.ts';
import { hasReleasedResults } from '../calls.ts';
import { ExtendButton } from '../actions/extend-button.tsx';

function headingOf(expires: number, isSoft: boolean, now: number): string {
  if (expires <= now) return isSoft ? 'Stored while there is room' : 'Expired';
  return `Stored ${isSoft ? 'at least ' : ''}until ${formatDay(expires)}`;
}

function promiseOf(leftMs: number, isSoft: boolean): string {
  if (isSoft)
    return leftMs > 0
      ? 'After that, the results stay while there is room, and are the first to go from a full store.'
      : 'The results are past their date, so they are the first to go from a full store.';
  return leftMs > 0
    ? `The results expire ${formatExpiresIn(leftMs)}.`
    : 'The results have expired and will be deleted everywhere within a day.';
}

/** The expiry date and replication health of a job's results. */
export function StorageCard({ job, mine }: { job: Job; mine: boolean }) {
  const { keeping } = useDeps();
  const summary = useJobSummary(job.id);
  const { manifest, release } = summary ?? {};
  const expires = manifest === undefined ? null : expiryOf(manifest, release);
  const { id } = job;
  const fetchHealth = useCallback(() => keeping.of(id), [keeping, id]);
  const { value, error } = usePolled(fetchHealth, 6_000);
  const now = useWallClock();
  if (job.progress.committed + job.progress.failed === 0 || expires === null) return null;
  if (hasReleasedResults(summary))
    return (
      <section className="card stack" aria-label="Result storage">
        <h2>Delivered to a program</h2>
        <p className="sm mute">
          Each result is removed when its caller has it. To see and download them here, pass the
          option <code>expiresAt</code>.
        </p>
      </section>
    );
  const { reason } = retentionOf({ release });
  // What its owner has received or cancelled is deleted on its date, whoever chose that.
  const isSoft = manifest?.softExpiry === true && reason === undefined;
  const weakest = value?.weakest ?? null;
  const status =
    weakest === null
      ? null
      : healthStatusOf(weakest, weakest.isCompleteHere === true, weakest.repairing);
  return (
    <section className="card keeping" aria-label="Result storage">
      <div>
        <h2>{headingOf(expires, isSoft, now)}</h2>
        <p className="sm mute">
          {promiseOf(expires - now, isSoft)}
          {mine ? ' Download what you want to keep.' : ''}{' '}
          {mine ? <ExtendButton job={job} /> : null}
        </p>
        {reason !== 'received' ? null : (
          <p className="sm mute">
            A program has received them, so they may be removed sooner to make room.
          </p>
        )}
        {mine ? <IdentityHint /> : null}
      </div>
      <div>
        <h2>Health</h2>
        {error === '' ? null : <p className="sm wrong">The health check failed: {error}</p>}
        {value === null || status === null || weakest === null ? (
          <p className="sm mute">Checking where the results are stored …</p>
        ) : (
          <>
            <p className="sm keeping-weakest">
              <SliceCells health={weakest} />
              <span>
                {value.objects === 1 ? '' : 'At the weakest point: '}
                <span
                  className={
                    status.tone === 'tide' ? undefined : status.tone === 'dusk' ? 'waits' : 'wrong'
                  }
                >
                  {status.message}
                </span>
                {status.tone === 'tide' ? null : (
                  <span className="mute" title={riskExplanation}>
                    {' '}
                    Risk: {formatRisk(status, weakest.lossEstimate)}.
                  </span>
                )}
              </span>
            </p>
            <details className="sm">
              <summary>Details</summary>
              {formatResultHealth(value)}
            </details>
          </>
        )}
      </div>
    </section>
  );
}

/** Warns if this browser may lose the identity by which a returning user finds the job. */
function IdentityHint() {
  const warning = identityLossWarning(usePersistenceState());
  return warning === '' ? null : (
    <p className="sm mute">
      {warning} <Link to="/settings">Export your identity</Link> to find the job from any browser,
      for as long as the job is stored.
    </p>
  );
}
