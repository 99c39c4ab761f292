// A table of apps, with the status pill and owner name that other app pages share.
import type { ReactNode } from 'react';
import type { AppInfo } from '../../client/api/app-types.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { PeerName, Pill } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { formatDateTime } from '../formatting/date-time.ts';
import { ReachableCopies } from './keepers-card.tsx';

export function AppStatusPill({ info: { ended, problem, warning, asleep } }: { info: AppInfo }) {
  if (ended) return <Pill tone="mute">ended</Pill>;
  // Not every problem stops calls: an app whose state cannot be saved still responds.
  if (problem !== '') return <Pill tone="dusk">unhealthy</Pill>;
  if (warning !== '') return <Pill tone="dusk">{asleep ? 'asleep' : 'running'}, warning</Pill>;
  return asleep ? <Pill tone="mute">asleep</Pill> : <Pill tone="tide">running</Pill>;
}

export function AppOwnerName({ info: { owner } }: { info: AppInfo }) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const operator = useSnapshot((snapshot) => snapshot.denied?.operator);
  return owner === own ? (
    'you'
  ) : owner === operator ? (
    'the operator'
  ) : (
    <PeerName identity={owner} />
  );
}

/** Lists the newest app first. `action` renders the last cell of each row. */
export function AppTable({
  apps,
  action,
}: {
  apps: readonly AppInfo[];
  action?: (info: AppInfo) => ReactNode;
}) {
  const now = useWallClock();
  const [rows, ref, classOf] = useHeldRows(
    apps.toSorted((a, b) => b.createdAt - a.createdAt),
    ({ id }) => id,
  );
  return (
    <table className="apps">
      <TableHead
        columns={[
          'App',
          'State',
          ['Hosted by', 'wide'],
          ['Copies', 'wide'],
          action ? { unseen: 'Actions' } : ['Started', 'wide'],
        ]}
      />
      <tbody ref={ref}>
        {rows.map((info) => (
          <tr key={info.id} className={classOf(info)}>
            <td>
              <Link to={`/apps/${info.id}`} className="job-name">
                {info.name}
              </Link>
            </td>
            <td>
              <AppStatusPill info={info} />
            </td>
            <td className="mute wide">
              <AppOwnerName info={info} />
            </td>
            <td className="mute wide">
              <ReachableCopies info={info} />
            </td>
            {action ? (
              <td className="num">{action(info)}</td>
            ) : (
              <td className="mute wide">
                {formatDateTime(info.createdAt, Math.max(now, info.createdAt))}
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
