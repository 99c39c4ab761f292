// The form for reporting a job to the site's operator. Reporting also blocks the job here
// immediately.
import { useState, type FormEvent } from 'react';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import {
  reportReasons,
  reportCharsMax,
  type ReportReason,
} from '../../protocol/operator/deny-list.ts';
import { Checkbox } from '../components/form-fields.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useLabelOf } from '../shell/use-label-of.ts';

const reasons = Object.entries(reportReasons) as [ReportReason, string][];

export function ReportForm({
  job,
  onBack,
  onClose,
}: {
  job: JobSummary;
  onBack: () => void;
  onClose: () => void;
}) {
  const { donor } = useDeps();
  const { run, busy, error } = useCommand();
  const [reason, setReason] = useState<ReportReason | null>(null);
  const [words, setWords] = useState('');
  const [blockSubmitter, setBlockSubmitter] = useState(false);
  /** null before sending, '' once delivered, otherwise why the report is pending. */
  const [sent, setSent] = useState<string | null>(null);
  const labelOf = useLabelOf();
  const submitter = labelOf(job.manifest.submitter);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (reason !== null)
      run(async () =>
        setSent(
          await donor.report(job.id, { reason, words: words.trim(), submitter: blockSubmitter }),
        ),
      );
  };
  if (sent !== null)
    return (
      <>
        <Notice tone={sent === '' ? 'tide' : 'dusk'}>
          {sent === ''
            ? 'The operator of this site has your report. The job does not run here any more.'
            : `The job does not run here any more. The report is saved and will be sent later: ${sent}`}
        </Notice>
        <div className="actions">
          <button type="button" className="btn" onClick={onClose}>
            Close
          </button>
        </div>
      </>
    );
  return (
    <form className="stack" onSubmit={submit}>
      <fieldset className="whose">
        <legend className="h2">What is wrong with this job?</legend>
        {reasons.map(([value, text]) => (
          <label className="tick" key={value}>
            <input
              type="radio"
              name="report-reason"
              required
              checked={reason === value}
              onChange={() => setReason(value)}
            />{' '}
            {text}
          </label>
        ))}
      </fieldset>
      <label className="stack">
        <span className="sm">In your own words, if you like</span>
        <textarea
          rows={3}
          maxLength={reportCharsMax}
          value={words}
          onChange={(event) => setWords(event.target.value)}
        />
      </label>
      <Checkbox
        label={`Never run anything from ${submitter} here, either`}
        on={blockSubmitter}
        onChange={setBlockSubmitter}
      />
      <p className="mute sm">
        The operator of this site receives the job, its code’s fingerprint, who submitted it, and
        your public key. The job stops here immediately.
      </p>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <div className="actions">
        <button type="button" className="btn ghost" onClick={onBack}>
          Back
        </button>
        <button type="submit" className="btn" disabled={busy || reason === null}>
          Send report
        </button>
      </div>
    </form>
  );
}
