import type { JobId } from '../../../kernel/lib/ids.ts';
import { useCommand, useDeps } from '../../shell/deps.ts';

/**
 * Computes the user's own job even while the machine is in use, until the job ends or the user
 * undoes this.
 */
export function ComputeAnywayButton({
  job,
  label = 'Compute anyway',
}: {
  /** null undoes it. */
  job: string | null;
  label?: string;
}) {
  const { donor } = useDeps();
  const { run, busy, error } = useCommand();
  return (
    <>
      <button
        type="button"
        className="link"
        disabled={busy}
        onClick={() => run(() => donor.anyway(job as JobId | null))}
      >
        {label}
      </button>
      {error === '' ? null : <span className="wrong"> {error}</span>}
    </>
  );
}

/** Reports that "Compute anyway" is on, with a button to turn it off. */
export const ComputeAnywayNotice = ({ name }: { name: string }) => (
  <>
    This tab computes {name} until it ends, even while you use the machine.{' '}
    <ComputeAnywayButton job={null} label="Only while I am away" />
  </>
);
