import { usableCores } from '../../protocol/contracts/usable-cores.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { inUseLimits } from '../settings/in-use-limits.ts';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { startDonating } from '../shell/start-donating.ts';
import { isSecondTab, joinedMembers } from '../snapshot-store.ts';
import { bytes, plural } from '../../data/text/format.ts';

/**
 * Offers to donate while in use if no donor is free: a user who tries an app alone is at the
 * keyboard, so even their own tab would not run it.
 */
export function NoDonorNotice() {
  const deps = useDeps();
  const { run, busy, error } = useCommand();
  const noDonorIsFree = useSnapshot(
    (snapshot) =>
      joinedMembers(snapshot)?.every(({ offer }) => (offer?.sandbox.workersAllowed ?? 0) === 0) ===
      true,
  );
  const resources = useSnapshot((snapshot) => snapshot.resources?.value);
  const secondTab = useSnapshot(isSecondTab);
  if (!noDonorIsFree || resources === undefined || resources.workersAllowed > 0) return null;
  const { donating, limits, reason } = resources;
  const message = 'No donor in this group is free to run an app.';
  if (secondTab || (donating && limits.coresInUse > 0))
    return (
      <Notice tone="dusk">
        {message} {secondTab ? '' : reason.sentence}
      </Notice>
    );
  return (
    <section className="card consent short" aria-label="Run the app here">
      <div>
        <b>{message}</b>
        <p className="hint">
          This tab can run it. The tab then also runs other people’s apps and jobs, even on battery:
          on one core while you use the machine, and with at most{' '}
          {plural(usableCores(limits, resources.coresOfMachine), 'core')} and{' '}
          {bytes(limits.storageMiB * 2 ** 20)} of storage. You can stop on the Donate page.
        </p>
        <ErrorMessage>{error}</ErrorMessage>
      </div>
      <button
        type="button"
        className="btn ghost"
        disabled={busy}
        onClick={() => run(() => startDonating(deps, inUseLimits(limits)))}
      >
        Donate while I use this machine
      </button>
    </section>
  );
}
