// A dialog that shows a job's submitter and code, and lets the donor follow, block or report.
import { useState } from 'react';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { followMax, neverMax, type Limits } from '../../protocol/contracts/resources.ts';
import { Dialog } from '../components/dialog.tsx';
import { JobCode } from '../components/job-code.tsx';
import { Purpose } from '../components/job-purpose.tsx';
import { PeerName } from '../components/widgets.tsx';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { useLabelOf } from '../shell/use-label-of.ts';
import { withId, withoutId } from './id-lists.ts';
import { ReportForm } from './report-form.tsx';

export function JobDialog({ job, onClose }: { job: JobSummary; onClose: () => void }) {
  const { donor } = useDeps();
  const { run, busy, error } = useCommand();
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const limits = useSnapshot((snapshot) => snapshot.resources?.value.limits);
  /** null until it is known. */
  const takesReports = useSnapshot(
    (snapshot) => snapshot.denied && snapshot.denied.operator !== null,
  );
  const ownGroup = useSnapshot((snapshot) => snapshot.group?.group);
  const labelOf = useLabelOf();
  const [reporting, setReporting] = useState(false);
  const { submitter } = job.manifest;
  const change = (limit: Partial<Limits>, then: () => void = () => undefined) =>
    run(async () => {
      await donor.limit(limit);
      then();
    });
  const followed = limits?.follow.includes(submitter) === true;
  const blockable = [
    [job.id, 'this job'] as const,
    [submitter, 'their jobs or apps'] as const,
    ...(job.home === ownGroup
      ? []
      : [[job.home, `jobs from group ${groupNameOf(job.home)}`] as const]),
  ];
  return (
    <Dialog wide title={job.manifest.name} onClose={onClose}>
      <p className="sm">
        <span className="mute">Submitted by </span>
        {submitter === own ? 'you' : <PeerName identity={submitter} />}{' '}
        <span className="mute fingerprint">{submitter.slice(0, 16)}</span>{' '}
        <Link to={`/jobs/${job.id}`}>Open the job</Link>
      </p>
      <Purpose manifest={job.manifest} />
      {reporting ? (
        <ReportForm job={job} onBack={() => setReporting(false)} onClose={onClose} />
      ) : (
        <>
          <h2>Code</h2>
          <div className="code-review stack">
            <JobCode job={job} />
          </div>
          {error === '' ? null : <Notice tone="coral">{error}</Notice>}
          {takesReports === false && submitter !== own ? (
            <p className="mute sm">
              This site does not accept reports. You can still block a job from running here.
            </p>
          ) : null}
          <div className="actions">
            {submitter === own || limits === undefined ? null : (
              <>
                <button
                  type="button"
                  className="btn ghost"
                  disabled={busy}
                  onClick={() =>
                    change({
                      follow: followed
                        ? withoutId(limits.follow, submitter)
                        : withId(limits.follow, submitter, followMax),
                    })
                  }
                >
                  {followed ? 'Unfollow' : 'Follow'} {labelOf(submitter)}
                </button>
                {blockable.map(([id, what]) => (
                  <button
                    key={id}
                    type="button"
                    className="btn ghost"
                    disabled={busy}
                    onClick={() =>
                      limits.never.includes(id)
                        ? change({ never: withoutId(limits.never, id) })
                        : change({ never: withId(limits.never, id, neverMax) }, onClose)
                    }
                  >
                    {limits.never.includes(id) ? `Allow ${what} again` : `Never run ${what}`}
                  </button>
                ))}
                {takesReports ? (
                  <button type="button" className="btn ghost" onClick={() => setReporting(true)}>
                    Report this job
                  </button>
                ) : null}
              </>
            )}
            <button type="button" className="btn" onClick={onClose}>
              Close
            </button>
          </div>
        </>
      )}
    </Dialog>
  );
}
