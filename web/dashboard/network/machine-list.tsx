// One list of the machines of all groups, which can be searched, filtered and sorted.
import { memo } from 'react';
import { count, duration, formatSignificant, plural } from '../../data/text/format.ts';
import type { Roster, RosterMachine } from '../../protocol/contracts/roster.ts';
import { FilterField } from '../components/filter-field.tsx';
import { usePager } from '../components/pager.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { PeerName, Pill } from '../components/widgets.tsx';
import { formatDateTime } from '../formatting/date-time.ts';
import { hasNamesake } from '../formatting/namesakes.ts';
import { useSnapshot } from '../shell/deps.ts';
import { useHistoryState } from '../shell/use-history-state.ts';
import { ChoiceButtons } from './choice-buttons.tsx';
import {
  matches,
  rowFilters,
  rowsOf,
  shownReasonOf,
  sortKeys,
  sortRows,
  withoutOldDepartures,
  type MachineRow,
  type RowFilter,
  type RowOrder,
} from './machine-rows.ts';
import { statusOfState } from './peer-status.ts';

/** A school class fits on one page. */
const pageRows = 40;

interface MachineListProps {
  readonly title: string;
  readonly roster: Roster;
  readonly chosen: string | null;
  readonly onSelect: (peer: string) => void;
}

export const MachineList = memo(function MachineList({
  title,
  roster,
  chosen,
  onSelect,
}: MachineListProps) {
  const sightings = useSnapshot((snapshot) => snapshot.rosterMemory.sightings);
  const names = useSnapshot((snapshot) => snapshot.ownNames);
  const now = useSnapshot((snapshot) => snapshot.lastRoster?.at ?? 0);
  const [text, setText] = useHistoryState('machines text', '');
  const [filter, setFilter] = useHistoryState<RowFilter>('machines filter', 'All');
  const [order, setOrder] = useHistoryState<RowOrder | null>('machines order', null);
  const history = useSnapshot((snapshot) => snapshot.networkHistory);
  const all = rowsOf(roster, sightings, names, history);
  const found = all.filter(
    (row) =>
      rowFilters[filter](row) &&
      (text === '' || matches(row, text, hasNamesake(names, row.identity))),
  );
  const sorted = sortRows(
    filter === 'All' && text === '' ? withoutOldDepartures(found) : found,
    order,
  );
  const view = JSON.stringify([text, filter, order]);
  const [rows, ref, classOf] = useHeldRows(sorted, ({ key }) => key, { view, all });
  const { first, end, pager } = usePager(rows.length, pageRows);
  const filterLabels = Object.fromEntries(
    Object.entries(rowFilters).map(([name, keeps]) => [
      name,
      name === 'All' ? name : `${name} (${count(all.filter(keeps).length)})`,
    ]),
  ) as Record<RowFilter, string>;
  const onSort = (label: string) =>
    setOrder({
      label: label as RowOrder['label'],
      descending: order?.label === label && !order.descending,
    });
  return (
    <section className="card stack" aria-label="Peers">
      <h2>{title}</h2>
      {all.length === 1 ? null : (
        <FilterField
          value={text}
          change={setText}
          placeholder="Name, state or browser"
          found={rows.length}
          all={all.length}
          noun="row"
        >
          <ChoiceButtons label="Show" choices={filterLabels} chosen={filter} onChoose={setFilter} />
        </FilterField>
      )}
      <div className="scroll">
        <table className="machines">
          <TableHead
            columns={[
              'Machine',
              'State',
              ['Cores busy', 'num'],
              ['Speed', 'num wide'],
              ['Browser', 'wide'],
              ['Items done', 'num wide'],
              ['Last seen', 'num wide'],
            ]}
            sorting={{ labels: Object.keys(sortKeys), by: order, onSort }}
          />
          <tbody ref={ref}>
            {rows.slice(first, end).map((row) => (
              <Row
                key={row.key}
                row={row}
                now={now}
                className={classOf(row)}
                isChosen={row.machine?.peer === chosen}
                onSelect={onSelect}
              />
            ))}
          </tbody>
        </table>
      </div>
      {pager}
      {sorted.length === found.length ? null : (
        <p className="sm mute">
          {plural(found.length - sorted.length, 'earlier departure is', 'earlier departures are')}{' '}
          under Left.
        </p>
      )}
      {all.some(({ items }) => (items ?? 0) > 0) ? (
        <p className="sm mute">
          Speed compares a machine’s latest items with those of the others on the same job, so
          unequal items can distort it. Items count from when a machine’s tab was opened.
        </p>
      ) : null}
    </section>
  );
});

interface RowProps {
  readonly row: MachineRow;
  readonly now: number;
  readonly className: string | undefined;
  readonly isChosen: boolean;
  readonly onSelect: (peer: string) => void;
}

function Row({ row, now, className, isChosen, onSelect }: RowProps) {
  const { identity, machine, browser, items, mayHaveMore } = row;
  const notes = [
    machine?.self && 'you',
    machine && machine.tabs > 1 && `${machine.tabs} tabs`,
  ].filter(Boolean);
  return (
    <tr className={className ?? (isChosen ? 'chosen' : machine === undefined ? 'mute' : undefined)}>
      <td>
        {machine === undefined ? (
          <PeerName identity={identity} />
        ) : (
          <button
            type="button"
            className="link"
            aria-pressed={isChosen}
            onClick={() => onSelect(machine.peer)}
          >
            <PeerName identity={identity} />
          </button>
        )}
        {notes.length === 0 ? null : <span className="mute"> ({notes.join(', ')})</span>}
      </td>
      <td>{machine === undefined ? <Pill tone="mute">left</Pill> : <State machine={machine} />}</td>
      <td className="num nowrap">
        {machine?.isDonor ? `${machine.busy} / ${machine.cores}` : '–'}
      </td>
      <td className="num wide nowrap">{machine === undefined ? '–' : formatSpeed(machine)}</td>
      <td className="wide">{browser ?? '–'}</td>
      <td className="num wide">
        {items === null ? '–' : `${mayHaveMore ? '≥ ' : ''}${count(items)}`}
      </td>
      <td className="num wide nowrap">{formatLastSeen(row, now)}</td>
    </tr>
  );
}

function formatLastSeen({ seenAt, mayHaveStayed }: MachineRow, now: number): string {
  if (seenAt === Infinity) return 'now';
  if (seenAt === 0) return '–';
  return `${formatDateTime(seenAt, Math.max(now, seenAt))}${mayHaveStayed ? ' or later' : ''}`;
}

function State({ machine }: { machine: RosterMachine }) {
  const { state, isSlow } = machine;
  const reason = shownReasonOf(machine);
  return (
    <div className="machine-state">
      <Pill tone={statusOfState(state).tone}>{state}</Pill>
      {isSlow ? <Pill tone="coral">slow</Pill> : null}
      {reason === '' ? null : <span className="sm mute">{reason}</span>}
    </div>
  );
}

/** '0.17× (0.6 s per item)'. A machine that is alone on its job has only the time. */
function formatSpeed({ speed, itemMs }: Pick<RosterMachine, 'speed' | 'itemMs'>): string {
  if (itemMs === null) return '–';
  const time = `${duration(itemMs)} per item`;
  return speed === null ? time : `${formatSignificant(speed, 2)}× (${time})`;
}
