import { auditSampleSize } from '../../../kernel/lib/verification/audit-sample.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { wrongMaxOf } from '../../../kernel/protocol/jobs/job-manifest.ts';
import { count, plural } from '../../../data/text/format.ts';

/** The progress and findings of a job's audit. */
export function AuditCard({
  summary: { audit, manifest, committed, failed },
}: {
  readonly summary: JobSummary;
}) {
  if (audit === undefined) return null;
  const { pending, failedSamples, mismatch, abandoned } = audit;
  return (
    <section className="card stack" aria-label="Audit">
      <h2>Audit</h2>
      <p className="sm mute">
        The submitter’s machine recomputes up to{' '}
        {count(auditSampleSize(failedSamples, wrongMaxOf(manifest)))} random items. Passed:{' '}
        {plural(committed + failed - pending, 'result')}.
        {pending > 0 ? ` Pending: ${count(pending)}.` : ''}
      </p>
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
