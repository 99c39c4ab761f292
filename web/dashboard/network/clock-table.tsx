// A job's vector clock as each machine of this group holds it.
import { useCallback } from 'react';
import { IntervalClock } from '../../lib/distributed/interval-clock.ts';
import type { JobId } from '../../lib/ids.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { VectorClock } from '../../protocol/jobs/ledger-event.ts';
import { count, plural } from '../../data/text/format.ts';
import { PeerName, Pill, Skeleton } from '../components/widgets.tsx';
import { useDeps } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';
import { machinesOf } from '../../protocol/donors/machines.ts';
import { toneOfRelation } from './neighbour-messages.ts';

const authorsShown = 6;
const intervalsShown = 3;

/** `members` has one tab of each machine, this one's first. */
export function ClockTable({ job, members }: { job: JobId; members: readonly Member[] }) {
  const { network, snapshots } = useDeps();
  const load = useCallback(() => {
    const others = machinesOf(snapshots.getState().group?.members ?? []).slice(1);
    return network.clocksOf(
      job,
      others.map(({ member }) => member.peer),
    );
  }, [network, snapshots, job]);
  const { value: clocks, error } = usePolled(load, 2_000);
  if (error !== '') return <p role="alert">{error}</p>;
  if (clocks === null) return <Skeleton lines={2} />;
  const own = IntervalClock.from(clocks.own);
  if (own.size === 0) return <p className="mute">This job has no events yet.</p>;
  const authors = [...own.actors()]
    .toSorted((a, b) => own.highest(b) - own.highest(a))
    .slice(0, authorsShown)
    .toSorted();
  return (
    <>
      <p className="sm mute">
        Each row has the numbers of the events that one machine holds, by the tab that wrote them.
        Yours has {plural(own.size, 'event')} by {plural(own.actorCount, 'tab')}
        {own.actorCount > authorsShown ? `, of which the ${authorsShown} busiest are shown` : ''}.
      </p>
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- the keyboard must be able to scroll it */}
      <div className="scroll" role="group" aria-label="Vector clocks" tabIndex={0}>
        <table className="compact">
          <thead>
            <tr>
              <th scope="col">Held by</th>
              <th scope="col">Compared with yours</th>
              {authors.map((author) => (
                <th key={author} scope="col" className="num">
                  {nameOf(author)}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {members.map(({ peer, identity }, i) => {
              const clock = i === 0 ? clocks.own : clocks.others.get(peer);
              const relation = clock && IntervalClock.from(clock).relation(own);
              return (
                <tr key={peer}>
                  <td>
                    <PeerName identity={identity} self={i === 0 ? identity : undefined} />
                  </td>
                  <td>
                    {i === 0 ? null : relation === undefined ? (
                      <span className="mute">no reply</span>
                    ) : (
                      <Pill tone={toneOfRelation[relation]}>{relation}</Pill>
                    )}
                  </td>
                  {authors.map((author) => (
                    <td key={author} className="num">
                      {formatIntervals(clock?.[author as keyof VectorClock])}
                    </td>
                  ))}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </>
  );
}

/** '1–20, 25' */
function formatIntervals(intervals: readonly (readonly [number, number])[] = []): string {
  const shown = intervals
    .slice(0, intervalsShown)
    .map(([first, last]) => (first === last ? count(first) : `${count(first)}–${count(last)}`));
  return [...shown, ...(intervals.length > intervalsShown ? ['…'] : [])].join(', ') || '–';
}
