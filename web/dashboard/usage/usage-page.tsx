import { sum } from 'd3-array';
import { useState } from 'react';
import type { UsageRow } from '../../client/api/usage-types.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import type { Receipt } from '../sources/donor-source.ts';
import { HistoryCard } from './history-card.tsx';
import { useAppWork } from './use-app-work.ts';
import { useReceipts } from '../shell/use-receipts.ts';
import { save } from '../downloads/save-blob.ts';
import { EmptyState, Skeleton } from '../components/widgets.tsx';
import { useSnapshot } from '../shell/deps.ts';
import { Heading, Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { isSecondTab } from '../snapshot-store.ts';
import { Plot } from '../charts/figures.tsx';
import { bytes, count, duration, plural } from '../../data/text/format.ts';
import {
  contributionByDay,
  daysSince,
  contributionCsv,
  machineContributionOf,
  formatShareText,
  formatSince,
  type MachineContribution,
} from './contribution-summary.ts';
import { renderShareImage } from './share-image.ts';
import { TeamCard } from './team-card.tsx';
import { OverallUsageCard } from './statement-card.tsx';

const daysMax = 30;
/** Days since the first receipt, including today. */
const daysOf = ({ since }: MachineContribution, at: number) =>
  Math.min(daysMax, daysSince(since ?? at, at));
const dayName = new Intl.DateTimeFormat(undefined, { day: 'numeric', month: 'short' });

/**
 * The Thanks page: this machine's contribution in total and over time, usage statements, and the
 * team.
 */
export function UsagePage() {
  const self = useSnapshot((snapshot) => snapshot.self);
  const storageUsage = useSnapshot((snapshot) => snapshot.storageUsage);
  const secondTab = useSnapshot(isSecondTab);
  const { value: found, error } = useReceipts();
  const apps = useAppWork();
  if (found === null || self === null)
    return (
      <>
        <div className="page-head">
          <Heading title="Thanks">Your contribution</Heading>
        </div>
        {error === '' ? null : <Notice tone="coral">{error}</Notice>}
        <div className="card">
          <Skeleton lines={6} />
        </div>
      </>
    );
  const { receipts, at } = found;
  const contribution = machineContributionOf(receipts, self.identity);
  const isEmpty = contribution.jobs === 0 && apps.length === 0;
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Thanks">{headingOf(contribution, apps)}</Heading>
          <p className="mute">
            {contribution.since === null
              ? 'Everything this machine donates is counted here.'
              : `Counted in this browser ${formatSince(contribution.since, at)}.`}
          </p>
        </div>
        {isEmpty ? null : (
          <Share
            contribution={contribution}
            name={nameOf(self.identity)}
            csv={() => contributionCsv(receipts, apps)}
          />
        )}
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      {isEmpty ? (
        <section className="card">
          {secondTab ? (
            <EmptyState title="Another tab of this browser donates and keeps the count.">
              <p className="mute sm">Open this page in that tab.</p>
            </EmptyState>
          ) : (
            <EmptyState title="No donations yet.">
              <p className="mute sm">
                <Link to="/">Start donating</Link> and leave the machine alone for a while: what it
                does for others appears here.
              </p>
            </EmptyState>
          )}
        </section>
      ) : (
        <>
          <dl className="card sums large">
            <Tile
              label="Time donated"
              value={duration(contribution.cpuMs)}
              below={timeDetailOf(contribution)}
            />
            <Tile
              label="Jobs helped"
              value={count(contribution.helped)}
              below={
                contribution.helped > 0
                  ? `of ${plural(contribution.submitters, 'person', 'people')}`
                  : contribution.jobs > 0
                    ? 'so far only your own'
                    : 'none yet'
              }
            />
            <Tile
              label="Items done"
              value={count(contribution.items)}
              below={`in ${plural(contribution.parts, 'part')}, with ${bytes(contribution.bytes)} of results`}
            />
            {apps.length === 0 ? null : (
              <Tile
                label="App calls answered"
                value={count(sum(apps, ({ calls }) => calls))}
                below={`in another ${duration(sum(apps, ({ cpuMs }) => cpuMs))}, for ${plural(apps.length, 'app')}`}
              />
            )}
            <Tile
              label="Data stored here"
              value={storageUsage === null ? '…' : bytes(storageUsage.usedBytes)}
              below={
                storageUsage === null
                  ? 'loading'
                  : `of ${bytes(storageUsage.allowedBytes)} you allow`
              }
            />
          </dl>
          {daysOf(contribution, at) < 2 ? null : (
            <section className="card stack" aria-label="Contribution over time">
              <h2>Core minutes per day</h2>
              <Days receipts={receipts} at={at} days={daysOf(contribution, at)} />
            </section>
          )}
          <HistoryCard />
        </>
      )}
      <OverallUsageCard />
      <TeamCard self={self.identity} />
    </>
  );
}

/** Explains how the total relates to the heading, which counts only other people's jobs. */
function timeDetailOf({ jobs, helped, cpuMs, forOthers }: MachineContribution): string {
  if (helped === jobs) return 'to other people’s jobs';
  if (helped === 0) return 'to your own jobs';
  return `${duration(forOthers.cpuMs)} to other people’s jobs, ${duration(cpuMs - forOthers.cpuMs)} to your own`;
}

function headingOf(
  { jobs, helped, cpuMs, forOthers }: MachineContribution,
  apps: readonly UsageRow[],
): string {
  if (jobs === 0)
    return apps.length === 0 ? 'Thank you for stopping by' : 'Thank you for keeping apps running';
  return helped === 0
    ? `This machine contributed ${duration(cpuMs)} to your own jobs`
    : `Thank you for donating ${duration(forOthers.cpuMs).replaceAll(' ', '\u00a0')} to other people’s jobs`;
}

const Tile = ({ label, value, below }: { label: string; value: string; below: string }) => (
  <div>
    <dt>{label}</dt>
    <dd>
      <b className="big">{value}</b>
      <span className="mute sm">{below}</span>
    </dd>
  </div>
);

function Days({ receipts, at, days }: { receipts: readonly Receipt[]; at: number; days: number }) {
  const all = contributionByDay(receipts, at, days);
  const cpuMsMax = Math.max(...all.map(({ cpuMs }) => cpuMs));
  return (
    <Plot
      label={`Time donated by day: ${duration(all.at(-1)!.cpuMs)} today, ${duration(cpuMsMax)} on the best day`}
      x={all.map((_, i) => i - days + 1)}
      series={[
        {
          name: 'minutes',
          y: all.map(({ cpuMs }) => cpuMs / 60_000),
          colour: '--tide',
          kind: 'bars',
        },
      ]}
      xLabel=""
      yLabel="minutes"
      height={200}
      zero
      formatX={(x) => (x === 0 ? 'today' : dayName.format(at + x * 86_400_000))}
    />
  );
}

/** Buttons to share or download the contribution. */
function Share({
  contribution,
  name,
  csv,
}: {
  contribution: MachineContribution;
  name: string;
  csv: () => string;
}) {
  const [feedback, setFeedback] = useState('');
  const message = formatShareText(name, contribution);
  const copy = () =>
    navigator.clipboard.writeText(`${message} ${location.origin}`).then(
      () => setFeedback('Copied.'),
      () => setFeedback('The browser blocked access to the clipboard.'),
    );
  const picture = async () => {
    const blob = await renderShareImage(contribution, name, location.host);
    if (blob !== null) save(blob, `lull-${name}.png`);
  };
  return (
    <div className="job-actions">
      <div className="actions">
        <button type="button" className="btn ghost small" onClick={() => void copy()}>
          Copy summary
        </button>
        <button type="button" className="btn ghost small" onClick={() => void picture()}>
          Save a picture to share
        </button>
        <button
          type="button"
          className="btn ghost small"
          onClick={() => save(new Blob([csv()], { type: 'text/csv' }), 'lull-given.csv')}
        >
          Download CSV
        </button>
      </div>
      <span className="mute sm" role="status">
        {feedback}
      </span>
    </div>
  );
}
