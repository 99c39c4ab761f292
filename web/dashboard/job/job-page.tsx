// The page of one job. Its cards are in the subfolders. A visitor sees it as a project's page, which
// offers to help and folds the details away.
import { useMemo } from 'react';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { isChecked, isVoted } from '../../protocol/jobs/job-manifest.ts';
import type { Job, Span } from '../../client/api/types.ts';
import { identityId, isHex64 } from '../../lib/ids.ts';
import { FirstJobNextSteps } from './first-job-next-steps.tsx';
import { JobsBreadcrumb } from '../components/jobs-breadcrumb.tsx';
import { EmptyState, JobStateBadge, Skeleton } from '../components/widgets.tsx';
import { Purpose } from '../components/job-purpose.tsx';
import { jobDenialMessage } from '../moderation/deny-list-messages.ts';
import { useDeps, useSnapshot, useJobSummary } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { JobActions } from './actions/job-actions.tsx';
import { FailuresCard } from './details/failures-card.tsx';
import { RunDetails } from './progress/run-details.tsx';
import { JobFacts } from './status/job-facts.tsx';
import { StorageCard } from './details/storage-card.tsx';
import { useResultStore } from './results/use-result-store.ts';
import { LogsCard } from './details/logs-card.tsx';
import { LongItemsCard } from './status/long-items-card.tsx';
import { MembersCard } from './status/members-card.tsx';
import { AppendInputCard } from './actions/append-input-card.tsx';
import { ReduceCard, usePictureSize } from './results/reduce-card.tsx';
import { ThroughputChart, useThroughputHistory } from './progress/throughput-chart.tsx';
import { ItemsGrid } from './progress/items-grid.tsx';
import { TiledPicture } from './results/tiled-picture.tsx';
import { ProgressCard } from './progress/progress-card.tsx';
import { ResultsCard } from './results/results-card.tsx';
import { formatDisplayState } from '../components/display-state.ts';
import { useDisplayStatus } from '../components/use-display-status.ts';
import { useStorageUse } from '../components/use-storage-use.ts';
import { isEvictable } from '../../protocol/objects/retention.ts';
import { otherNetworkHint } from '../formatting/network-names.ts';
import { StatusNotice } from './status/status-notice.tsx';
import { SourceCard } from './details/source-card.tsx';
import { hasReleasedResults, isJobOfCalls } from './calls.ts';
import { useJob, useOverview } from './use-job.ts';
import { useGroupStatus } from './status/use-group-status.ts';
import { formatWaitingMachines } from './status/waiting-reason.ts';
import { AuditCard } from './details/audit-card.tsx';
import { ChecksCard } from './details/checks-card.tsx';
import { JobDonorTable } from './progress/donor-table.tsx';
import { TimelineCard } from '../timeline/timeline-card.tsx';
import { AnomaliesCard } from '../usage/anomalies-card.tsx';
import { StatementCard } from '../usage/statement-card.tsx';
import { InputNotes } from './status/input-notes.tsx';
import { CollapsibleCard } from '../components/collapsible-card.tsx';
import { HelpCard } from '../project/help-card.tsx';
import { HelpersCard } from '../project/helpers-card.tsx';
import { ProjectPurpose } from '../project/project-purpose.tsx';
import { hasLocalWork } from '../../protocol/jobs/item-counts.ts';

export function JobPage({ id }: { id: string }) {
  const found = useJob(id);
  const staysOffline = useSnapshot(({ relay }) => relay?.isCutOff === true);
  if (staysOffline && found.kind !== 'found')
    return <Heading title="Job">Connect to see this job</Heading>;
  switch (found.kind) {
    case 'looking':
      return (
        <>
          <div>
            <JobsBreadcrumb />
            <Heading title="Job">Looking for this job</Heading>
          </div>
          <div className="card">
            <Skeleton lines={6} />
          </div>
        </>
      );
    case 'missing':
      return <MissingJob id={id} message={found.message} />;
    case 'found':
      return found.job.activity.kind === 'removed' ? (
        <RemovedJob job={found.job} />
      ) : (
        <FoundJob job={found.job} />
      );
  }
}

function MissingJob({ id, message }: { id: string; message: string }) {
  const denied = useSnapshot((snapshot) => jobDenialMessage(snapshot.denied, id));
  const { network } = useDeps().profile;
  const isId = isHex64(id);
  return (
    <>
      <div>
        <JobsBreadcrumb />
        <Heading title="Job">
          {denied !== undefined
            ? 'This job is denied'
            : isId
              ? 'Job not found'
              : 'Invalid job address'}
        </Heading>
      </div>
      <div className="card">
        <EmptyState
          title={
            denied ??
            (isId ? message : 'Part of the address may have been lost when it was copied.')
          }
        >
          <p className="mute sm">
            {isId && denied === undefined
              ? `Unless it was removed, a job returns when its holders do. ${otherNetworkHint(network)} `
              : ''}
            <Link to="/jobs">See your jobs.</Link>
          </p>
          {isId && denied === undefined ? (
            <p className="mute sm">
              If your script printed this link, run <code>lull open</code> beside it: that brings
              this browser into its network.
            </p>
          ) : null}
        </EmptyState>
      </div>
    </>
  );
}

const RemovedJob = ({ job }: { job: Job }) => (
  <>
    <div>
      <JobsBreadcrumb />
      <Heading title={`${job.name} (removed)`}>{job.name}</Heading>
    </div>
    <div className="card" role="status">
      <EmptyState title={job.reason}>
        <p className="mute sm">
          <Link to="/jobs">See your jobs.</Link>
        </p>
      </EmptyState>
    </div>
  </>
);

const unclaimed = (span: Span): Span => ({ ...span, state: 'waiting', by: '' });

function FoundJob({ job }: { job: Job }) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const summary = useJobSummary(job.id);
  const manifest = summary?.manifest;
  const overview = useOverview(job);
  const { status, idle } = useGroupStatus(job);
  const history = useThroughputHistory(job.id, overview);
  // Shards arrive in bursts, which would show as rates that no donor has.
  const isSharded = summary?.sharding !== undefined;
  const picture = usePictureSize(job, overview);
  const mine = job.submitter === own;
  const isVisitor = own !== undefined && !mine;
  const ended = hasEnded(job);
  const statusOf = useDisplayStatus(summary === undefined ? [] : [summary]);
  const storedBytes = useStorageUse(mine && ended && isEvictable(summary?.release))?.jobs[job.id];
  const shown =
    job.state === 'uploading' || summary === undefined
      ? null
      : statusOf(summary, { handle: job, isIdle: idle, storedBytes });
  // If no donor is working on the job, any remaining claim has been released or its tab has closed.
  const spans = useMemo(
    () =>
      idle
        ? (overview?.spans ?? []).map((span) => (span.state === 'claimed' ? unclaimed(span) : span))
        : (overview?.spans ?? []),
    [overview, idle],
  );
  const isDone = job.state === 'done';
  // Checks can replace results, so they are refetched when a donor is caught, when an audit fails,
  // and at the end. The manifest, once it has arrived, determines their columns.
  const resultsKey =
    manifest === undefined || !isChecked(manifest)
      ? manifest?.nonce
      : `${overview?.caught?.length} ${summary?.audit?.failedSamples} ${ended}`;
  const results = useResultStore(job, overview, resultsKey);
  const hasOutcomes = ended || job.progress.committed + job.progress.failed > 0;
  const hasOtherItems = hasLocalWork(job.progress) || job.progress.reused !== undefined;
  const isLoading = shown?.state === 'loading';
  const progressCard = isLoading ? (
    <div className="card">
      <Skeleton lines={2} label="Loading the job’s progress" />
    </div>
  ) : isDone && !hasOtherItems ? null : (
    <ProgressCard
      job={job}
      shown={shown}
      overview={overview}
      mine={mine && !isJobOfCalls(summary)}
      idle={idle}
    />
  );
  const itemsCard = (
    <section className="card stack" aria-label="Items in order">
      <h2>{hasOtherItems ? 'Items offered to donors' : 'Items, in order'}</h2>
      {overview === null || isLoading ? (
        <Skeleton lines={5} />
      ) : (
        <ItemsGrid items={job.progress.items} spans={spans} />
      )}
    </section>
  );
  const donorsCard = (
    <section className="card stack" aria-label="Throughput and peers">
      {isSharded ? (
        <h2>Donors</h2>
      ) : isDone && history.length < 4 ? null : (
        <>
          <h2>Items per second, by donor</h2>
          <div className="over-time">
            <ThroughputChart history={history} ended={ended} />
          </div>
        </>
      )}
      {overview === null ||
      isLoading ||
      (overview.contributors.length === 0 && job.progress.committed > 0) ? (
        <Skeleton lines={3} />
      ) : (
        <JobDonorTable overview={overview} own={own} ended={ended} />
      )}
    </section>
  );
  const checkCards = (
    <>
      <LongItemsCard
        job={job}
        status={status}
        mayMove={mine && manifest !== undefined && !isVoted(manifest)}
      />
      {overview === null || manifest === undefined ? null : (
        <ChecksCard job={job} manifest={manifest} overview={overview} own={own} />
      )}
      {summary === undefined ? null : (
        <AuditCard summary={summary} checks={overview?.checks} own={own} />
      )}
    </>
  );
  const workCards = (
    <>
      {picture !== null && isVisitor && hasOutcomes ? donorsCard : null}
      {picture !== null || isDone ? null : (
        <div className="job-middle">
          <div className="job-column">{itemsCard}</div>
          <div className="job-column">{donorsCard}</div>
        </div>
      )}
    </>
  );
  const recordCards = (
    <>
      {hasOutcomes ? (
        <TimelineCard
          key={job.id}
          job={job}
          ended={ended}
          hasReleasedResults={hasReleasedResults(summary)}
        />
      ) : null}
      {hasReleasedResults(summary) ? null : <LogsCard job={job} store={results} />}
      {picture === null && isDone && overview !== null ? (
        <RunDetails overview={overview}>
          {itemsCard}
          {donorsCard}
        </RunDetails>
      ) : null}
      {ended || job.state === 'uploading' ? null : (
        <MembersCard status={status} own={own} paused={job.state === 'paused'} />
      )}
      {job.state === 'uploading' ? null : <StatementCard of={job.id} />}
      <SourceCard job={job} summary={summary} />
      <StorageCard job={job} mine={mine} />
    </>
  );
  return (
    <>
      <div className="page-head">
        <div>
          <JobsBreadcrumb />
          <div className="title-line">
            <Heading
              title={shown === null ? job.name : `${job.name} (${formatDisplayState(shown)})`}
            >
              {job.name}
            </Heading>
            {shown === null ? null : <JobStateBadge shown={shown} />}
          </div>
          <JobFacts job={job} summary={summary} mine={mine} />
          {isVisitor ? <ProjectPurpose manifest={manifest} /> : <Purpose manifest={manifest} />}
        </div>
        <JobActions job={job} mine={mine} />
      </div>
      {isVisitor && summary !== undefined ? (
        <HelpCard job={summary} self={identityId(own)} />
      ) : null}
      <FirstJobNextSteps job={job} />
      <InputNotes job={job} />
      {isLoading ? null : (
        <StatusNotice
          job={job}
          mine={mine}
          waitsFor={idle && status !== null ? formatWaitingMachines(status) : ''}
        />
      )}
      {picture === null ? (
        progressCard
      ) : (
        <div className="job-middle">
          <div className="job-column">
            <TiledPicture key={resultsKey} job={job} spans={spans} {...picture} />
          </div>
          <div className="job-column">
            {progressCard}
            {hasOutcomes && !isVisitor ? donorsCard : null}
          </div>
        </div>
      )}
      {isVisitor ? null : checkCards}
      {mine && job.open && job.state !== 'uploading' && !isJobOfCalls(summary) ? (
        <AppendInputCard job={job} />
      ) : null}
      {picture === null && job.hasReduce ? <ReduceCard job={job} mine={mine} /> : null}
      {isVisitor ? (
        <HelpersCard
          job={job}
          manifest={manifest}
          overview={isLoading ? null : overview}
          self={own}
        />
      ) : (
        workCards
      )}
      {overview === null ? null : <FailuresCard job={job} overview={overview} mine={mine} />}
      {isVisitor ? null : <AnomaliesCard of={job} />}
      {hasOutcomes ? <ResultsCard job={job} store={results} /> : null}
      {isVisitor ? (
        <CollapsibleCard title="Details" note="items, checks, logs, code and storage">
          {checkCards}
          {workCards}
          <AnomaliesCard of={job} />
          {recordCards}
        </CollapsibleCard>
      ) : (
        recordCards
      )}
    </>
  );
}
