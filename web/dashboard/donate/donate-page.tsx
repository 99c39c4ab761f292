// The Donate page: what this tab is doing, its running parts, its history and its limits.
import { useState } from 'react';
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { ResourceState } from '../../kernel/protocol/contracts/resources.ts';
import { CauseCard } from './cause-card.tsx';
import { LocalAppsCard } from './local-apps-card.tsx';
import { ComputeAnywayButton } from '../job/actions/compute-anyway.tsx';
import { canComputeAnyway } from '../job/status/waiting-reason.ts';
import { SegmentedBar, EmptyState, PeerName, Skeleton } from '../components/widgets.tsx';
import { Purpose } from '../components/job-purpose.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useCommand, useDeps, useNow, useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { isSecondTab } from '../snapshot-store.ts';
import { bytes, duration, formatItemRange, plural } from '../../data/text/format.ts';
import { JobFilterCard } from '../moderation/job-filter-card.tsx';
import { UnreachableNotice } from '../network/unreachable-notice.tsx';
import { HandoverNotice } from './handover-notice.tsx';
import { HistoryCard } from '../usage/history-card.tsx';
import { LastHourChart } from './last-hour-chart.tsx';
import { JobDialog } from '../moderation/job-dialog.tsx';
import { LimitsCard } from './limits/limits-card.tsx';
import { usableCores } from '../../kernel/protocol/contracts/usable-cores.ts';
import { MemorySaverHint } from './memory-saver-notices.tsx';
import { MemoryNote } from './memory-note.tsx';
import { remedyOf } from './remedies.ts';
import { isMobile } from '../shell/is-mobile.ts';
import { startDonating } from '../shell/start-donating.ts';
import { donationStatusOf, secondTabHeading } from './donation-status.ts';

const pauseMs = 3_600_000;

export function DonatePage() {
  const resources = useSnapshot((snapshot) => snapshot.resources);
  const running = useSnapshot((snapshot) => snapshot.running.value);
  const waitingFor = useSnapshot((snapshot) => snapshot.contributed.waitingFor);
  const secondTab = useSnapshot(isSecondTab);
  const showsSeconds =
    running.some(({ phase }) => phase !== 'paused') ||
    typeof resources?.value.resumesInMs === 'number';
  const now = useNow(showsSeconds ? 1_000 : 30_000);
  const { lull, durable, donor, profile } = useDeps();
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
  const paused = resources.value.reason.code === 'paused';
  const working = running.some(({ phase }) => phase === 'running');
  // Otherwise reaching for the button has already interrupted the parts that it would finish.
  const runsWhileInUse =
    resources.value.limits.coresInUse > 0 || resources.value.limits.whenBusy === 'ignore';
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Donate">{secondTab && !on ? secondTabHeading : status.heading}</Heading>
          <p className="mute">
            {secondTab && !on
              ? 'Only that tab can donate, and it does not respond. If this one does not take over within seconds, close the other.'
              : status.message}
          </p>
          {on ? <RemedyLine resources={resources.value} /> : null}
          {on ? <Reasons reasons={status.otherReasons} /> : null}
          {on ? <OwnJob resources={resources.value} /> : null}
        </div>
        {on ? (
          <div className="stop">
            <button
              className="btn ghost"
              type="button"
              disabled={busy}
              onClick={() => run(() => lull.donate(false))}
            >
              Stop donating
            </button>
            {paused ? (
              <button
                className="link sm"
                type="button"
                disabled={busy}
                onClick={() => run(() => donor.pause(0))}
              >
                Resume now
              </button>
            ) : (
              <button
                className="link sm"
                type="button"
                disabled={busy}
                onClick={() => run(() => donor.pause(pauseMs))}
              >
                Pause for an hour
              </button>
            )}
            {working && runsWhileInUse && !resources.value.finishing ? (
              <button
                className="link sm"
                type="button"
                disabled={busy}
                onClick={() => run(() => lull.donate(false, undefined, { finish: true }))}
              >
                Finish current parts, then stop
              </button>
            ) : null}
          </div>
        ) : null}
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <HandoverNotice now={now} />
      <StorageErrorNotice />
      {on && running.length === 0 ? <UnreachableNotice /> : null}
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
        <div className="running">
          <RunningTable />
          <MemoryNote />
        </div>
        <SessionTotals secondTab={secondTab} />
      </section>
      {secondTab ? null : (
        <>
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
    <p className="sm">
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

function RunningTable() {
  const running = useSnapshot((snapshot) => snapshot.running);
  const jobs = useSnapshot((snapshot) => snapshot.jobs);
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const now = useNow(1_000, running.value.length > 0);
  const [viewedId, setViewedId] = useState<string | null>(null);
  const viewedJob = jobs?.find((each) => each.id === viewedId);
  const dialog =
    viewedJob === undefined ? null : (
      <JobDialog key={viewedJob.id} job={viewedJob} onClose={() => setViewedId(null)} />
    );
  if (running.value.length === 0 && dialog === null) {
    return (
      <EmptyState title="No job is running in this tab.">
        <p className="mute sm">
          Have work to do? <Link to="/jobs/new">Submit a job</Link> of your own.
        </p>
      </EmptyState>
    );
  }
  return (
    <div className="scroll">
      <table>
        <TableHead
          columns={[
            'Job',
            ['From', 'wide'],
            ['Part', 'wide'],
            'State',
            ['Done', 'wide'],
            { unseen: 'More' },
          ]}
        />
        <tbody>
          {running.value.slice(0, 8).map((run, i) => {
            const job = jobs?.find((each) => each.id === run.job);
            const share = run.items === 0 ? 0 : (run.finished + (run.progress ?? 0)) / run.items;
            return (
              <tr key={run.record}>
                <td className="job-cell" title={job?.manifest.name}>
                  {job === undefined ? (
                    '…'
                  ) : (
                    <Link to={`/jobs/${run.job}`}>{job.manifest.name}</Link>
                  )}
                  {running.value.findIndex((each) => each.job === run.job) === i ? (
                    <Purpose manifest={job?.manifest} />
                  ) : null}
                </td>
                <td className="mute nowrap wide">
                  {job === undefined ? (
                    ''
                  ) : job.manifest.submitter === own ? (
                    'you'
                  ) : (
                    <PeerName identity={job.manifest.submitter} />
                  )}
                </td>
                <td className="nowrap wide">{formatItemRange(run.range)}</td>
                <td>
                  <RunState run={run} ageMs={Math.max(0, now - running.atMs)} />
                </td>
                <td className="bar-cell wide">
                  <SegmentedBar
                    label={`${job?.manifest.name ?? 'job'}, ${formatItemRange(run.range)}`}
                    value={share}
                  />
                </td>
                <td className="num">
                  {job === undefined ? null : (
                    <button type="button" className="link sm" onClick={() => setViewedId(job.id)}>
                      View
                    </button>
                  )}
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
      {running.value.length > 8 ? (
        <p className="mute sm">and {plural(running.value.length - 8, 'more part', 'more parts')}</p>
      ) : null}
      {dialog}
    </div>
  );
}

/** @param ageMs how long ago `run` was published */
function RunState({
  run: { phase, paused, throttled, loading, startedAgoMs },
  ageMs,
}: {
  run: Running;
  ageMs: number;
}) {
  if (throttled) return <>waiting for the processor</>;
  if (phase === 'running') return <>started {duration(startedAgoMs + ageMs)} ago</>;
  if (loading !== undefined)
    return (
      <>
        loading {loading.what}
        <div className="mute sm">
          {bytes(loading.doneBytes)} of {bytes(loading.totalBytes)}
        </div>
      </>
    );
  if (paused === undefined) return <span className="mute">{phase}</span>;
  return (
    <>
      paused, {bytes(paused.memoryMiB * 2 ** 20)}
      <div className="mute sm">
        dropped in {Math.max(1, Math.ceil((paused.dropsInMs - ageMs) / 60_000))} min
      </div>
    </>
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
        <dt>Time donated</dt>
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
