// Lets a visitor start and stop helping with somebody else's job.
import { useState } from 'react';
import type { IdentityId } from '../../lib/ids.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { Steady } from '../components/steady.tsx';
import { donationStatusOf } from '../donate/donation-status.ts';
import { withoutId } from '../moderation/id-lists.ts';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { useEditedLimits } from '../shell/use-edited-limits.ts';
import { helpStateOf, limitsToHelp } from './help-choice.ts';
import { HelpDialog } from './help-dialog.tsx';
import { OthersField } from './others-field.tsx';

interface Props {
  readonly job: JobSummary;
  readonly self: IdentityId;
  readonly resources: ResourceState;
}

export function HelpCard({ job, self }: Omit<Props, 'resources'>) {
  const resources = useSnapshot((snapshot) => snapshot.resources?.value);
  return resources === undefined ? null : <Help job={job} self={self} resources={resources} />;
}

function Help({ job, self, resources }: Props) {
  const { lull } = useDeps();
  const { run, error } = useCommand();
  const edited = useEditedLimits(resources.limits);
  const { limits } = edited;
  const [isAsking, setAsking] = useState(false);
  const { submitter } = job.manifest;
  const state = helpStateOf(job, resources, self);
  const isHelping = state.kind === 'helping';
  const ended = hasEnded(job);
  // A donor whose project has ended is still donating, and can stop that here.
  if (ended && !isHelping) return null;
  if (state.kind === 'barred')
    return (
      <section className="card" aria-label="Your help">
        <p>
          {state.message} <Link to="/">See your choices on the Donate page.</Link>
        </p>
      </section>
    );
  const followsOthers = limits.jobs === 'followed' && limits.follow.length > 1;
  const stop = () =>
    followsOthers
      ? edited.change({ follow: withoutId(limits.follow, submitter) })
      : run(() => lull.donate(false));
  const chooseOthers = (on: boolean) =>
    run(async () => edited.change(limitsToHelp(submitter, limits, on)));
  return (
    <section className="card stack" aria-label="Your help">
      <div className="help-row">
        {/* One button starts and stops, so that it keeps its place and the focus. */}
        <button
          type="button"
          className={isHelping ? 'btn ghost' : 'btn'}
          onClick={isHelping ? stop : () => setAsking(true)}
        >
          {!isHelping ? 'Help this project' : followsOthers ? 'Stop helping' : 'Stop donating'}
        </button>
        <Steady className="help-status">
          {ended ? (
            <p>This job has ended. Your tab still donates.</p>
          ) : isHelping ? (
            <HelpStatus job={job} resources={resources} />
          ) : (
            <p>
              {resources.donating
                ? 'You donate only to people whom you follow. You can add this job’s submitter.'
                : 'Lend it this device’s idle time, from this tab. You need no account, and see the terms first.'}
            </p>
          )}
        </Steady>
      </div>
      {isHelping ? (
        <OthersField
          submitter={submitter}
          follow={limits.follow}
          on={limits.jobs === 'all'}
          onChange={chooseOthers}
        />
      ) : null}
      <ErrorMessage>{error || edited.error}</ErrorMessage>
      {isAsking && !ended ? (
        <HelpDialog
          manifest={job.manifest}
          resources={resources}
          onClose={() => setAsking(false)}
        />
      ) : null}
    </section>
  );
}

function HelpStatus({ job, resources }: Omit<Props, 'self'>) {
  const running = useSnapshot((snapshot) => snapshot.running.value);
  const waitingFor = useSnapshot((snapshot) => snapshot.contributed.waitingFor);
  const { heading, message } = donationStatusOf(resources, running, 0, waitingFor);
  const staysAtHome = job.away === true && job.sharding === undefined && job.state !== 'paused';
  return (
    <>
      <p>
        <b>Thank you for helping.</b> Keep this tab open. <Link to="/">Change your limits</Link>
      </p>
      <p className="mute sm">
        {heading}. {message}
      </p>
      {staysAtHome ? (
        <p className="mute sm">
          Another group of machines has this job. Your tab gets a part only if they cannot finish it
          soon.
        </p>
      ) : null}
    </>
  );
}
