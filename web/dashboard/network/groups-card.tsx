import { useCallback, useState } from 'react';
import type { GroupId } from '../../lib/ids.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import type { Roster } from '../../protocol/contracts/roster.ts';
import { usePolled } from '../shell/use-polled.ts';
import { FilterField } from '../components/filter-field.tsx';
import { SegmentedBar, PeerName, Pill, Skeleton } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useDeps } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { count } from '../../data/text/format.ts';
import { usePager } from '../components/pager.tsx';
import { statusOfState } from './peer-status.ts';

const pollMs = 3_000;
const pageRows = 10;

interface GroupsProps {
  readonly roster: Roster;
  readonly own: GroupId;
  readonly chosen: GroupId | null;
  readonly onChoose: (group: GroupId | null) => void;
}

/** Lists every group of the network. Renders nothing if the rest of the page shows the only one. */
export function GroupsCard(props: GroupsProps) {
  const { roster, chosen, onChoose } = props;
  if (roster.extent !== 'groups' && roster.totals.groups < 2) return null;
  return (
    <div className={chosen === null ? undefined : 'network-top'}>
      <section className="card stack" aria-label="Groups">
        <h2>Groups</h2>
        {roster.extent === 'groups' ? (
          <p className="sm mute">
            This network is too large for one list. Select a group to see its machines.
          </p>
        ) : null}
        <GroupTable {...props} />
        <p className="sm mute">
          Active jobs are queued or running. Each counts as one group’s own, though other groups may
          compute it.
        </p>
      </section>
      {chosen === null ? null : (
        <GroupCard key={chosen} group={chosen} roster={roster} onClose={() => onChoose(null)} />
      )}
    </div>
  );
}

function GroupTable({ roster: { groups }, own, chosen, onChoose }: GroupsProps) {
  const [filter, setFilter] = useState('');

  // Not by load, which would move the rows under the pointer on every poll.
  const rank = ({ group, jobs, isDormant }: Roster['groups'][number]) =>
    group === own ? 0 : jobs > 0 ? 1 : isDormant ? 3 : 2;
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
          all={groups.length}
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
            {rows
              .slice(first, end)
              .map(({ group, name, tabs, donors, cores, busy, jobs, isDormant }) => {
                const load = cores === 0 ? 0 : busy / cores;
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
                      {isDormant ? <span className="mute"> (dormant)</span> : null}
                    </td>
                    <td className="num wide">{tabs}</td>
                    <td className="num wide">{donors}</td>
                    <td className="num">{`${busy} / ${cores}`}</td>
                    <td className="wide">
                      <SegmentedBar label={`Load of ${name}`} value={load} />
                    </td>
                    <td className="num">{jobs}</td>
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

function GroupCard({
  group,
  roster,
  onClose,
}: {
  group: GroupId;
  roster: Roster;
  onClose: () => void;
}) {
  const isDormant = roster.groups.some((row) => row.group === group && row.isDormant);
  return (
    <section className="card stack" aria-label="Selected group" ref={reveal}>
      <div className="between">
        <h2>{groupNameOf(group)}</h2>
        <button type="button" className="btn ghost small" onClick={onClose}>
          Close
        </button>
      </div>
      {isDormant ? (
        <p className="sm">These donors have closed their links, and wake when there is work.</p>
      ) : (
        <GroupJobs group={group} />
      )}
      {/* In a large network, the list of machines right below shows them. */}
      {roster.extent === 'groups' ? null : (
        <div className="scroll">
          <table className="group-machines">
            <TableHead columns={['Machine', 'State', ['Cores', 'num']]} />
            <tbody>
              {roster.machines
                .filter((machine) => machine.group === group)
                .map(({ peer, identity, state, isDonor, busy, cores }) => (
                  <tr key={peer}>
                    <td>
                      <PeerName identity={identity} />
                    </td>
                    <td>
                      <Pill tone={statusOfState(state).tone}>{state}</Pill>
                    </td>
                    <td className="num">{isDonor ? `${busy} / ${cores}` : '–'}</td>
                  </tr>
                ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function GroupJobs({ group }: { group: GroupId }) {
  const { network } = useDeps();
  const { value: status, error } = usePolled(
    useCallback(() => network.groupStatus(group), [network, group]),
    pollMs,
  );
  if (error !== '') return <p role="status">{error}</p>;
  if (status === null) return <Skeleton lines={2} label="Contacting the group" />;
  return (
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
  );
}
