// The page of one job. Its cards are in the subfolders.
import { useMemo } from 'react';
import { hasEnded } from '../../kernel/lib/job-ends.ts';
import { isChecked, isVoted } from '../../kernel/protocol/job-manifest.ts';
import type { Job, Span } from '../../sdk/types.ts';
import { GuideStep } from '../guide/guide.tsx';
import { JobsCrumb } from '../pieces/jobs-crumb.tsx';
import { Empty, JobStateBadge, Skeleton } from '../pieces/pieces.tsx';
import { Purpose } from '../pieces/purpose.tsx';
import { whyDenied } from '../donate/denied-words.ts';
import { elsewhereWords } from '../settings/wording.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { Actions } from './actions.tsx';
import { Failures } from './failures.tsx';
import { HowItRan } from './how-it-ran.tsx';
import { JobFacts } from './job-facts.tsx';
import { KeepingCard } from './keeping-card.tsx';
import { LogsCard } from './logs-card.tsx';
import { LongItemsCard } from './long-items-card.tsx';
import { MembersCard } from './members-card.tsx';
import { MoreInput } from './more-input.tsx';
import { ReducedCard, usePictureSize } from './outcome.tsx';
import { OverTime, useHistory } from './over-time.tsx';
import { PartsGrid } from './parts-grid.tsx';
import { Picture } from './picture.tsx';
import { ProgressCard } from './progress-card.tsx';
import { ResultsCard } from './results-card.tsx';
import { shownState } from './shown-state.ts';
import { Situation } from './situation.tsx';
import { SourceCard } from './source-card.tsx';
import { useJob, useOverview } from './use-job.ts';
import { useStanding } from './use-standing.ts';
import { AuditCard } from './audit-card.tsx';
import { ChecksCard } from './checks-card.tsx';
import { WhereItRuns } from './where-it-runs.tsx';
import { TimelineCard } from '../timeline/timeline-card.tsx';
import { StandsOut } from '../usage/stands-out.tsx';
import { StatementCard } from '../usage/statement.tsx';

const jobId = /^[0-9a-f]{64}$/;

export function JobPage({ id }: { id: string }) {
  const found = useJob(id);
  switch (found.kind) {
    case 'looking':
      return (
        <>
          <div>
            <JobsCrumb />
            <Heading title="Job">Looking for this job</Heading>
          </div>
          <div className="card">
            <Skeleton lines={6} />
          </div>
        </>
      );
    case 'missing':
      return <MissingJob id={id} sentence={found.sentence} />;
    case 'found':
      return <FoundJob job={found.job} />;
  }
}

function MissingJob({ id, sentence }: { id: string; sentence: string }) {
  const denied = useSnapshot((snapshot) => whyDenied(snapshot.denied, id));
  const { network } = useDeps().profile;
  const isId = jobId.test(id);
  return (
    <>
      <div>
        <JobsCrumb />
        <Heading title="Job">{denied !== undefined ? 'This job is denied' : isId ? 'Job not found' : 'Invalid job address'}</Heading>
      </div>
      <div className="card">
        <Empty title={denied ?? (isId ? sentence : 'Part of the address may have been lost when it was copied.')}>
          <p className="mute sm">
            {isId && denied === undefined ? `If the job’s holders are offline, it returns when they do. ${elsewhereWords(network)} ` : ''}
            <Link to="/jobs">See your jobs.</Link>
          </p>
        </Empty>
      </div>
    </>
  );
}

const unclaimed = (span: Span): Span => ({ ...span, state: 'waiting', by: '' });

function FoundJob({ job }: { job: Job }) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const summary = useSnapshot((snapshot) => snapshot.jobs?.find(({ id }) => id === job.id));
  const manifest = summary?.manifest;
  const overview = useOverview(job);
  const { standing, idle } = useStanding(job);
  const history = useHistory(job.id, overview);
  // Shards arrive in bursts, which would show as rates that no donor has.
  const isSharded = summary?.sharding !== undefined;
  const picture = usePictureSize(job, overview);
  const mine = job.submitter === own;
  const ended = hasEnded(job);
  const shown =
    job.state === 'uploading'
      ? null
      : shownState({ state: job.state, ...job.progress }, idle ? false : job.progress.running > 0 ? true : null);
  // If no donor is working on the job, any remaining claim has been released or its tab has closed.
  const spans = useMemo(
    () => (idle ? (overview?.spans ?? []).map((span) => (span.state === 'claimed' ? unclaimed(span) : span)) : (overview?.spans ?? [])),
    [overview, idle],
  );
  const tiles = picture === null || overview === null ? null : { overview, size: picture };
  const whole = job.state === 'done';
  // Checks can replace results, so they are refetched when a donor is caught, when an audit fails, and at the end.
  const reading =
    manifest === undefined || !isChecked(manifest) ? '' : `${overview?.caught?.length} ${summary?.audit?.failedSamples} ${ended}`;
  const order = (
    <section className="card stack" aria-label="Items in order">
      <h2>Items, in order</h2>
      {overview === null ? <Skeleton lines={5} /> : <PartsGrid items={job.progress.items} spans={spans} />}
    </section>
  );
  const whoRanIt = (
    <section className="card stack" aria-label="Throughput and peers">
      {isSharded ? (
        <h2>Donors</h2>
      ) : whole && history.length < 4 ? null : (
        <>
          <h2>Items per second, by donor</h2>
          <div className="over-time">
            <OverTime history={history} ended={ended} />
          </div>
        </>
      )}
      {overview === null || (overview.contributors.length === 0 && job.progress.committed > 0) ? (
        <Skeleton lines={3} />
      ) : (
        <WhereItRuns overview={overview} own={own} ended={ended} />
      )}
    </section>
  );
  return (
    <>
      <div className="page-head">
        <div>
          <JobsCrumb />
          <div className="title-line">
            <Heading>{job.name}</Heading>
            {shown === null ? null : <JobStateBadge shown={shown} />}
          </div>
          <JobFacts job={job} summary={summary} mine={mine} />
          <Purpose manifest={manifest} />
        </div>
        <Actions job={job} mine={mine} />
      </div>
      {mine ? <GuideStep at={ended ? 'done' : job.progress.committed > 0 && shown?.state === 'running' ? 'running' : 'waiting'} /> : null}
      <Situation job={job} mine={mine} waitsFor={idle ? (standing?.sentence ?? '') : ''} />
      {whole ? null : <ProgressCard job={job} overview={overview} mine={mine} idle={idle} />}
      <LongItemsCard job={job} standing={standing} mayMove={mine && manifest !== undefined && !isVoted(manifest)} />
      {overview === null || manifest === undefined ? null : <ChecksCard job={job} manifest={manifest} overview={overview} own={own} />}
      {summary === undefined ? null : <AuditCard summary={summary} />}
      {mine && job.open && job.state !== 'uploading' ? <MoreInput job={job} /> : null}
      {picture === null && job.hasReduce && whole ? <ReducedCard job={job} mine={mine} /> : null}
      {tiles === null && whole ? null : (
        <div className="job-middle">
          <div className="job-column">
            {tiles === null ? order : <Picture key={reading} job={job} overview={tiles.overview} {...tiles.size} />}
          </div>
          <div className="job-column">
            {whoRanIt}
            {tiles === null || whole ? null : order}
          </div>
        </div>
      )}
      {overview === null ? null : <Failures job={job} overview={overview} mine={mine} />}
      <StandsOut of={job} />
      <ResultsCard key={reading} job={job} overview={overview} />
      {job.state === 'uploading' ? null : <TimelineCard key={job.id} job={job.id} ended={ended} />}
      <LogsCard job={job} overview={overview} />
      {tiles === null && whole && overview !== null ? (
        <HowItRan overview={overview}>
          {order}
          {whoRanIt}
        </HowItRan>
      ) : null}
      {ended || job.state === 'uploading' ? null : <MembersCard standing={standing} own={own} paused={job.state === 'paused'} />}
      {job.state === 'uploading' ? null : <StatementCard of={job.id} />}
      <SourceCard job={job} manifest={manifest} />
      <KeepingCard job={job} mine={mine} />
    </>
  );
}
