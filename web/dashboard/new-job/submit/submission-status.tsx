import { Link } from '../../shell/router.tsx';
import { Notice } from '../../shell/shell.tsx';
import { useBundling } from './bundling-store.ts';
import { isUnderWay, submissions, useSubmission, type Submission } from './submission-store.ts';

/** The progress of a submission, or how it ended. */
export function SubmissionStatus({ submission }: { submission: Submission }) {
  const { name, step, cancel } = submission;
  const reading = useBundling()?.progress ?? 'Reading the input …';
  const dismiss = (
    <button type="button" className="link" onClick={submissions.dismiss}>
      Dismiss
    </button>
  );
  if (step.kind === 'failed')
    return (
      <Notice tone="coral">
        <b>{name}</b> could not be submitted: {step.message} {dismiss}
      </Notice>
    );
  if (step.kind === 'submitted')
    return (
      <Notice tone="tide">
        <Link to={`/jobs/${step.job}`}>{name}</Link> was submitted as it was when you pressed the
        button. The form has changed since. {dismiss}
      </Notice>
    );
  const share = step.kind === 'handing-over' ? (step.share ?? Number(!step.doing)) : 0;
  return (
    <div className="handover" aria-live="polite">
      <span className="sm">
        {step.kind === 'reading' ? reading : step.doing || 'Submitting the job …'} Keep this tab
        open.{' '}
        <button type="button" className="link" onClick={cancel}>
          Cancel
        </button>
      </span>
      <div className="bar" aria-hidden="true">
        <i className="tide" style={{ width: `${share * 100}%` }} />
      </div>
    </div>
  );
}

/** For the list of jobs, which lacks a job until it has been submitted. */
export function PendingSubmission() {
  const submission = useSubmission();
  if (submission?.step.kind === 'failed') return <SubmissionStatus submission={submission} />;
  return isUnderWay(submission) ? (
    <Notice tone="tide">
      <b>{submission?.name}</b> is uploading. Keep this tab open until it is submitted.
    </Notice>
  ) : null;
}
