import { auditSampleSize } from '../../../protocol/verification/audit-sample.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { wrongMaxOf } from '../../../protocol/jobs/job-manifest.ts';
import type { Overview } from '../../../client/api/types.ts';
import { PeerName } from '../../components/widgets.tsx';
import { count, plural } from '../../../data/text/format.ts';

const donorsShownMax = 5;

/** The progress and findings of a job's audit. */
export function AuditCard({
  summary: { audit, manifest, committed, failed },
  checks,
  own,
}: {
  readonly summary: JobSummary;
  readonly checks: Overview['checks'];
  readonly own: string | undefined;
}) {
  if (audit === undefined) return null;
  const { pending, failedSamples, mismatch, abandoned, sampled, found } = audit;
  return (
    <section className="card stack" aria-label="Audit">
      <h2>Audit</h2>
      <p className="sm mute">
        The submitter’s machine recomputes up to{' '}
        {count(auditSampleSize(failedSamples, wrongMaxOf(manifest)))} random items. Passed:{' '}
        {plural(Math.min(committed, committed + failed - pending), 'result')}.
        {pending > 0 ? ` Pending: ${count(pending)}.` : ''}
        {sampled > 0 ? ` Recomputed: ${plural(sampled, 'item')}.` : ''}
        {checks?.price
          ? ` Each item was computed ${checks.price.toFixed(2)} times on average.`
          : ''}
      </p>
      {found === undefined ? null : (
        <p className="sm">
          The audit found {plural(found.mismatches, 'different result')}
          {found.donors.slice(0, donorsShownMax).map((identity, position) => (
            <span key={identity}>
              {position === 0 ? ', from ' : ', '}
              <PeerName identity={identity} self={own} />
            </span>
          ))}
          {found.donors.length > donorsShownMax
            ? ` and ${count(found.donors.length - donorsShownMax)} more`
            : ''}
          .{found.voided > 0 ? ` It voided ${plural(found.voided, 'result')}.` : ''}
        </p>
      )}
      {mismatch === undefined || abandoned ? null : (
        <p className="sm">
          Item {count(mismatch)} gave a different result in the audit, so others recompute its
          donor’s items, and a larger sample follows. No donor is penalised: the function may be
          flaky.
        </p>
      )}
    </section>
  );
}
