import type { IdentityId } from '../../lib/ids.ts';
import { isBarred, type DonorWork } from '../../protocol/contracts/ledger.ts';
import { plural } from '../../data/text/format.ts';
import { formatDateTime } from '../formatting/date-time.ts';
import { useSnapshot } from '../shell/deps.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { JobLink } from './job-link.tsx';

const jobsShown = 4;

/** A machine's recent work and failures, as entries of a list of facts. */
export function PeerRecord({
  identity,
  work,
}: {
  identity: IdentityId;
  work: readonly DonorWork[];
}) {
  const jobs = useSnapshot((snapshot) => snapshot.jobs);
  const history = useSnapshot((snapshot) => snapshot.networkHistory);
  const now = useWallClock();
  const recent = work
    .filter((job) => job.identity === identity)
    .toSorted((a, b) => b.lastAt - a.lastAt);
  const losses = history.filter((event) => event.kind === 'lost' && event.identity === identity);
  const isCaughtIn = (job: string) =>
    jobs?.some((summary) => summary.id === job && isBarred(identity, summary));
  return (
    <>
      {recent.length === 0 ? null : (
        <div>
          <dt>Recent work</dt>
          <dd>
            <ul className="plain">
              {recent.slice(0, jobsShown).map(({ job, succeeded, failed }) => (
                <li key={job}>
                  <JobLink job={job} />: {plural(succeeded, 'item')} done
                  {failed === 0 ? null : (
                    <span className="wrong">, {plural(failed, 'failed attempt')}</span>
                  )}
                  {isCaughtIn(job) ? (
                    <span className="wrong">, barred for wrong results</span>
                  ) : null}
                </li>
              ))}
              {recent.length > jobsShown ? (
                <li className="mute">and {plural(recent.length - jobsShown, 'more job')}</li>
              ) : null}
            </ul>
          </dd>
        </div>
      )}
      {losses[0] === undefined ? null : (
        <div>
          <dt>Stopped responding</dt>
          <dd>
            {plural(losses.length, 'time')}, last {formatDateTime(losses[0].at, now)}
          </dd>
        </div>
      )}
    </>
  );
}
