import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { Job, Overview } from '../../../client/api/types.ts';
import { count, percent, plural, formatTimeLeft } from '../../../data/text/format.ts';
import { useJobSummary, useSnapshot } from '../../shell/deps.ts';
import { useWallClock } from '../../shell/use-wall-clock.ts';
import { formatDay } from '../../formatting/date-time.ts';
import { expiryWarning } from './expiry-warning.ts';
import type { DisplayStatus } from '../../components/display-state.ts';
import { JobBar } from '../../components/job-bar.tsx';
import {
  doneCount,
  hasLocalWork,
  totalCount,
  undecidedCount,
} from '../../../protocol/jobs/item-counts.ts';

/** `idle`: no donor is working on the job, whatever claims are on record. */
export function ProgressCard({
  job,
  shown,
  overview,
  mine,
  idle,
}: {
  job: Job;
  /** null while the job is uploading. */
  shown: DisplayStatus | null;
  overview: Overview | null;
  mine: boolean;
  idle: boolean;
}) {
  const counts = shown ?? job.progress;
  const { committed, failed, computedLocally = 0, reused = 0 } = counts;
  const [done, items] = [doneCount(counts), totalCount(counts)];
  const isUnknown = shown?.state === 'unknown';
  const isShared = hasLocalWork(job.progress);
  // A donor that still holds a part of an ended job is stopping.
  const claimed = hasEnded(job) || idle ? 0 : job.progress.running;
  const of = (n: number) => (items === 0 ? 0 : n / items);
  const claimants = new Set(
    overview?.spans.filter(({ state }) => state === 'claimed').map(({ by }) => by),
  );
  // Donors in other groups are anonymous here, and a count without them would mislead.
  const runners = claimants.has('') ? 0 : claimants.size;
  const summary = useJobSummary(job.id);
  const isAudited = summary?.audit !== undefined;
  const now = useWallClock();
  const isForced = useSnapshot(({ resources }) => resources?.value.anyway?.job === job.id);
  const isActive = job.state === 'running' || job.state === 'queued';
  const waits = isActive && job.open && undecidedCount(job.progress) <= 0;
  const isStalled = job.activity.kind === 'waiting';
  const left = waits
    ? 'waiting for more input'
    : isActive && !idle && !isStalled && committed > 0
      ? formatTimeLeft(job.progress.etaSeconds)
      : '';
  const isAdvancing = isActive && !idle && !isStalled && !waits;
  const warning =
    summary && expiryWarning(summary, isAdvancing ? job.progress.etaSeconds : null, now);
  return (
    <section className="card stack" aria-label="Progress">
      <div className="between">
        <span>
          <b>{percent(of(done + failed))}</b>{' '}
          <span className="mute">
            · {count(done)} of {plural(items, 'item')}
            {job.open ? ' so far' : ''} done{failed > 0 ? `, ${count(failed)} failed` : ''}
            {isUnknown ? ', when this browser last heard of it' : ''}
            {claimed > 0
              ? ` · ${count(claimed)} handed out${runners > 0 ? ` to ${plural(runners, 'donor')}` : ''}`
              : ''}
          </span>
        </span>
        {/* Only the submitter knows how much work it has kept. */}
        <span className="mute">{isShared ? '' : left}</span>
      </div>
      <JobBar thick label="Items done" counts={counts} claimed={claimed} />
      <div className="between">
        <div className="legend sm mute">
          {reused > 0 && (
            <span>
              <i className="mute" />
              {count(reused)} from earlier runs
            </span>
          )}
          <span>
            <i className="tide" />
            {isShared || reused > 0 ? `${count(committed)} by donors` : 'done'}
          </span>
          {isShared && (
            <span>
              <i className="violet" />
              {count(computedLocally)} by the submitter
            </span>
          )}
          <span>
            <i className="dusk" />
            handed out
          </span>
          <span>
            <i className="coral" />
            failed
          </span>
          <span>
            <i />
            waiting
          </span>
        </div>
        {mine && !hasEnded(job) && job.state !== 'uploading' && !isUnknown ? (
          <CloseTabHint
            closable={job.closable}
            warning={warning}
            expiresAt={job.expiresAt}
            rest={
              isAudited
                ? 'audited'
                : job.state === 'paused'
                  ? 'paused'
                  : isForced
                    ? 'forced'
                    : isStalled
                      ? 'stalled'
                      : idle
                        ? 'idle'
                        : ''
            }
          />
        ) : null}
      </div>
    </section>
  );
}

const closeTabMessages = {
  audited:
    'You can close this tab, but the job ends only once you are back: this browser has to audit the results.',
  paused: 'You can close this tab. The job waits until you resume it.',
  forced:
    'Your machine computes while Lull is open in a tab. After that, the job is left to donors.',
  stalled: 'You can close this tab. The job continues when it can.',
  idle: 'You can close this tab. The job waits for a donor.',
  '': 'You can close this tab. The job continues.',
} as const;

/** Whether the tab can be closed. Placed beside the legend, so that it causes no layout shift. */
const CloseTabHint = ({
  closable,
  warning,
  expiresAt,
  rest,
}: {
  closable: boolean;
  warning: string | undefined;
  expiresAt: number;
  rest: keyof typeof closeTabMessages;
}) =>
  closable ? (
    <span className="sm">
      <i className={warning ? 'dot dusk' : 'dot tide'} />
      {warning ?? `${closeTabMessages[rest]} It is kept until ${formatDay(expiresAt)}.`}
    </span>
  ) : (
    <span className="sm waits">
      <i className="dot dusk" />
      Keep this tab open: no donor has a copy of the job yet.
    </span>
  );
