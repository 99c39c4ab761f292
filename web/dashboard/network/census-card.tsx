import { useCallback, useState } from 'react';
import type { GroupId } from '../../kernel/lib/ids.ts';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import type { Census } from '../../kernel/protocol/contracts/census.ts';
import { usePolled } from '../shell/use-polled.ts';
import { FilterField } from '../components/filter-field.tsx';
import { SegmentedBar, PeerName, Pill, Skeleton } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useDeps } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { count } from '../../data/text/format.ts';
import { usePager } from '../components/pager.tsx';
import { coresLabel, peerStatusOf } from './peer-status.ts';

const pollMs = 3_000;
const pageRows = 10;

/**
 * Lists every group of the network. Renders nothing if there is only one, which the rest of the
 * page shows.
 */
export function CensusCard({ own }: { own: GroupId }) {
  const { value: census, error } = usePolled(useDeps().network.census, pollMs);
  const [chosen, choose] = useState<GroupId | null>(null);
  if (census === null || census.totals.groups < 2) return null;
  const { totals } = census;
  const figures = {
    Groups: count(totals.groups),
    Tabs: count(totals.members),
    Donors: count(totals.donors),
    'Cores busy': `${count(totals.busy)} / ${count(totals.cores)}`,
    'Active jobs': count(totals.jobs),
  };
  return (
    <div className={chosen === null ? undefined : 'network-top'}>
      <section className="card stack" aria-label="The whole network">
        <h2>The whole network</h2>
        <dl className="figures">
          {Object.entries(figures).map(([label, value]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
        {error === '' ? null : <p className="sm mute">{error} These figures may be out of date.</p>}
        <GroupTable census={census} own={own} chosen={chosen} onChoose={choose} />
        <p className="sm mute">
          Active jobs are queued or running. Each counts as one group’s own, though other groups may
          compute it.
        </p>
      </section>
      {chosen === null ? null : (
        <GroupCard key={chosen} group={chosen} onClose={() => choose(null)} />
      )}
    </div>
  );
}

interface GroupTableProps {
  readonly census: Census;
  readonly own: GroupId;
  readonly chosen: GroupId | null;
  readonly onChoose: (group: GroupId | null) => void;
}

function GroupTable({ census: { groups, totals }, own, chosen, onChoose }: GroupTableProps) {
  const [filter, setFilter] = useState('');

  // Not by load, which would move the rows under the pointer on every poll.
  const rank = ({ group, stats }: Census['groups'][number]) =>
    group === own ? 0 : stats?.jobs ? 1 : 2;
  const rows = groups
    .map((row) => ({ ...row, name: groupNameOf(row.group) }))
    .filter(({ name }) => name.toLowerCase().includes(filter.trim().toLowerCase()))
    .toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
  const { first, end, pager } = usePager(rows.length, pageRows);
  return (
    <>
      {groups.length <= pageRows && filter === '' ? null : (
        <FilterField
          value={filter}
          change={setFilter}
          placeholder="Group name"
          found={rows.length}
          all={totals.groups}
          noun="group"
        />
      )}
      <div className="scroll">
        <table>
          <TableHead
            columns={[
              'Group',
              ['Tabs', 'num wide'],
              ['Donors', 'num wide'],
              ['Cores busy', 'num'],
              ['Load', 'wide group-load'],
              ['Own jobs', 'num'],
            ]}
          />
          <tbody>
            {rows.slice(first, end).map(({ group, name, members, stats }) => {
              const load = stats?.cores ? stats.busy / stats.cores : 0;
              return (
                <tr key={group} className={group === chosen ? 'chosen' : undefined}>
                  <td>
                    <button
                      type="button"
                      className="link nowrap"
                      aria-pressed={group === chosen}
                      onClick={() => onChoose(group === chosen ? null : group)}
                    >
                      {name}
                    </button>
                    {group === own ? <span className="mute"> (yours)</span> : null}
                  </td>
                  <td className="num wide">{members}</td>
                  <td className="num wide">{stats?.donors ?? '–'}</td>
                  <td className="num">{stats === null ? '–' : `${stats.busy} / ${stats.cores}`}</td>
                  <td className="wide">
                    <SegmentedBar label={`Load of ${name}`} value={load} />
                  </td>
                  <td className="num">{stats?.jobs ?? '–'}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
      {pager}
    </>
  );
}

/** On a narrow screen the card opens below the table. */
function reveal(card: HTMLElement | null): void {
  card?.scrollIntoView({ block: 'nearest' });
}

function GroupCard({ group, onClose }: { group: GroupId; onClose: () => void }) {
  const { network } = useDeps();
  const { value: status, error } = usePolled(
    useCallback(() => network.groupStatus(group), [network, group]),
    pollMs,
  );
  return (
    <section className="card stack" aria-label="Selected group" ref={reveal}>
      <div className="between">
        <h2>{groupNameOf(status?.group ?? group)}</h2>
        <button type="button" className="btn ghost small" onClick={onClose}>
          Close
        </button>
      </div>
      {error !== '' ? (
        <p role="status">{error}</p>
      ) : status === null ? (
        <Skeleton lines={4} label="Contacting the group" />
      ) : (
        <>
          <dl className="facts">
            <div>
              <dt>Active jobs</dt>
              {status.jobs.length === 0 ? <dd>None</dd> : null}
              {status.jobs.map(({ id, name, done, items, home }) => (
                <dd key={id}>
                  <Link to={`/jobs/${id}`}>{name || `job ${id.slice(0, 8)}`}</Link>{' '}
                  <span className="mute">
                    {home ? `its own, ${count(done)} of ${count(items)} done` : 'for another group'}
                  </span>
                </dd>
              ))}
            </div>
          </dl>
          <div className="scroll">
            <table>
              <TableHead columns={['Peer', 'State', ['Cores', 'num']]} />
              <tbody>
                {status.members.map((member) => (
                  <tr key={member.peer}>
                    <td>
                      <PeerName identity={member.identity} />
                    </td>
                    <td>
                      <Pill tone={peerStatusOf(member).tone}>{peerStatusOf(member).word}</Pill>
                    </td>
                    <td className="num">{coresLabel(member)}</td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </section>
  );
}
