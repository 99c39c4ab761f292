// The Donate page: what this tab is doing, its running parts, its history and its limits.
import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { CauseCard } from './cause-card.tsx';
import { HelpedJobsCard } from './helped-jobs-card.tsx';
import { LocalAppsCard } from './local-apps-card.tsx';
import { ComputeAnywayButton } from '../job/actions/compute-anyway.tsx';
import { canComputeAnyway } from '../job/status/waiting-reason.ts';
import { HeldUnderPointer, Steady } from '../components/steady.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { useCommand, useDeps, useNow, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { isSecondTab } from '../snapshot-store.ts';
import { bytes, duration, plural } from '../../data/text/format.ts';
import { JobFilterCard } from '../moderation/job-filter-card.tsx';
import { UnreachableNotice } from '../network/unreachable-notice.tsx';
import { HandoverNotice } from './handover-notice.tsx';
import { HistoryCard } from '../usage/history-card.tsx';
import { LastHourChart } from './last-hour-chart.tsx';
import { LimitsCard } from './limits/limits-card.tsx';
import { usableCores } from '../../protocol/contracts/usable-cores.ts';
import { MemorySaverHint } from './memory-saver-notices.tsx';
import { MemoryNote } from './memory-note.tsx';
import { remedyOf } from './remedies.ts';
import { RunningTable } from './running-table.tsx';
import { StopButtons } from './stop-buttons.tsx';
import { isMobile } from '../shell/is-mobile.ts';
import { startDonating } from '../shell/start-donating.ts';
import { donationStatusOf, secondTabHeading } from './donation-status.ts';

export function DonatePage() {
  const resources = useSnapshot((snapshot) => snapshot.resources);
  const running = useSnapshot((snapshot) => snapshot.running.value);
  const waitingFor = useSnapshot((snapshot) => snapshot.contributed.waitingFor);
  const secondTab = useSnapshot(isSecondTab);
  const showsSeconds =
    running.some(({ phase }) => phase !== 'paused') ||
    typeof resources?.value.resumesInMs === 'number';
  const now = useNow(showsSeconds ? 1_000 : 30_000);
  const { lull, durable, profile } = useDeps();
  const { run, busy, error } = useCommand();
  const start = () => run(() => startDonating({ lull, durable }));
  if (resources === null) {
    return (
      <>
        <div className="page-head">
          <Heading title="Donate">Lull is starting</Heading>
        </div>
        <div className="card">
          <Skeleton lines={6} />
        </div>
      </>
    );
  }
  const status = donationStatusOf(
    resources.value,
    running,
    Math.max(0, now - resources.atMs),
    waitingFor,
  );
  const on = resources.value.donating;
  return (
    <>
      <div className="donate-head">
        <Heading title="Donate">{secondTab && !on ? secondTabHeading : status.heading}</Heading>
        {on ? (
          <>
            <StopButtons resources={resources.value} run={run} />
            <Steady className="donate-status">
              <p className="mute">{status.message}</p>
              <HeldUnderPointer>
                <RemedyLine resources={resources.value} />
                <OwnJob resources={resources.value} />
              </HeldUnderPointer>
              <Reasons reasons={status.otherReasons} />
              {running.length === 0 ? <UnreachableNotice /> : null}
            </Steady>
          </>
        ) : (
          <p className="mute">
            {secondTab
              ? 'Only that tab can donate, and it does not respond. If this one does not take over within seconds, close the other.'
              : status.message}
          </p>
        )}
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <HandoverNotice now={now} />
      <StorageErrorNotice />
      {on || secondTab ? null : (
        <StartCard resources={resources.value} busy={busy} onStart={start} />
      )}
      {profile.network?.cause && (
        <CauseCard name={profile.network.name} cause={profile.network.cause} />
      )}
      <section className="card now-card" aria-label="Now">
        <div className="now">
          <b className={`big ${status.tone}`}>{status.now.text}</b>
          <span className="mute sm">
            {secondTab && !on ? 'the other tab may donate' : status.now.below}
          </span>
        </div>
        <LastHourChart
          cores={usableCores(resources.value.limits, resources.value.coresOfMachine)}
        />
      </section>
      {on ? <MemorySaverHint /> : null}
      <LocalAppsCard />
      <section className="card stack" aria-label="Running now">
        <h2>Running now</h2>
        <Steady className="running">
          <RunningTable />
          <MemoryNote />
        </Steady>
        <SessionTotals secondTab={secondTab} />
      </section>
      {secondTab ? null : (
        <>
          {profile.network?.cause ? null : <HelpedJobsCard />}
          <HistoryCard />
          <LimitsCard resources={resources.value} />
          <JobFilterCard resources={resources.value} />
        </>
      )}
    </>
  );
}

/** Above the other reasons, which a touch changes, so that the button does not move away. */
function RemedyLine({ resources }: { resources: ResourceState }) {
  const { donor } = useDeps();
  const { run, busy, error } = useCommand();
  const remedy = remedyOf(resources, isMobile());
  if (remedy === null) return null;
  const { button, advice } = remedy;
  return (
    <p className="remedy sm">
      {button && (
        <button
          type="button"
          // Waiting for the user is normal, so it gets no call to action.
          className={resources.state === 'constrained' ? 'btn' : 'link'}
          disabled={busy}
          onClick={() => run(() => donor.limit(button.change))}
        >
          {button.label}
        </button>
      )}
      {error === '' ? advice : <span className="wrong">{error}</span>}
    </p>
  );
}

/** The secondary reasons that limit work; the page's status line gives the main one. */
function Reasons({ reasons }: { reasons: readonly string[] }) {
  if (reasons.length === 0) return null;
  return (
    <ul className="reasons sm mute" aria-label="Other reasons">
      {reasons.map((message) => (
        <li key={message}>{message}</li>
      ))}
    </ul>
  );
}

/** Offers to compute the user's own job although they are using the machine. */
function OwnJob({ resources }: { resources: ResourceState }) {
  const job = useSnapshot(({ jobs, self }) =>
    jobs?.find(
      ({ state, manifest }) =>
        manifest.submitter === self?.identity && (state === 'queued' || state === 'running'),
    ),
  );
  if (job === undefined || resources.workersAllowed > 0 || !canComputeAnyway(resources))
    return null;
  return (
    <p className="remedy sm">
      <ComputeAnywayButton job={job.id} label={`Compute my “${job.manifest.name}” now`} />
    </p>
  );
}

/**
 * Reports a full disk or storage that the browser refuses: the tab still computes, but stores
 * nothing more for others.
 */
function StorageErrorNotice() {
  // The shell already reports a closed store.
  const error = useSnapshot((snapshot) =>
    snapshot.storageClosed === '' ? (snapshot.storageUsage?.problem ?? '') : '',
  );
  return error === '' ? null : <Notice tone="dusk">{error}</Notice>;
}

/** For someone who has stopped donating, or has joined without donating. */
function StartCard({
  resources: { limits, coresOfMachine },
  busy,
  onStart,
}: {
  resources: ResourceState;
  busy: boolean;
  onStart: () => void;
}) {
  return (
    <section className="card consent short" aria-label="Start">
      <p>
        {limits.whenBusy === 'ignore'
          ? 'Even while you use this machine'
          : 'While you leave this tab alone'}
        , Lull uses at most {plural(usableCores(limits, coresOfMachine), 'core')} and{' '}
        {bytes(limits.storageMiB * 2 ** 20)} of storage.
        {limits.whenBusy === 'yield' &&
          limits.coresInUse > 0 &&
          ` It keeps up to ${plural(limits.coresInUse, 'core')} while you work.`}
      </p>
      <button className="btn" type="button" disabled={busy} onClick={onStart}>
        Start donating
      </button>
    </section>
  );
}

/** Totals since this tab was opened. */
function SessionTotals({ secondTab }: { secondTab: boolean }) {
  const contributed = useSnapshot((snapshot) => snapshot.contributed);
  const storageUsage = useSnapshot((snapshot) => snapshot.storageUsage);
  return (
    <dl className="sums">
      <div>
        <dt>Computed since this tab was opened</dt>
        <dd>
          {plural(contributed.parts, 'part')}{' '}
          <span className="mute">with {plural(contributed.items, 'item')}</span>
        </dd>
      </div>
      <div>
        <dt>Time donated since then</dt>
        <dd>
          {duration(contributed.cpuMs)} <span className="mute">of one core</span>
        </dd>
      </div>
      <div>
        <dt>Data stored for others</dt>
        <dd>
          {storageUsage === null ? '…' : bytes(storageUsage.usedBytes)}{' '}
          <span className="mute">
            {storageUsage === null
              ? ''
              : secondTab
                ? 'by the other tab'
                : `of ${bytes(storageUsage.allowedBytes)}`}
          </span>
        </dd>
      </div>
    </dl>
  );
}
