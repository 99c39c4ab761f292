// The rows of the list of machines, and how they are filtered and sorted. Pure.
import { nameOf } from '../../lib/identity/generated-names.ts';
import type { Roster, RosterMachine } from '../../protocol/contracts/roster.ts';
import type { PeerState } from '../../protocol/donors/peer-state.ts';
import { foldName } from '../formatting/fold-name.ts';
import { lastMoveOf, type NetworkHistory } from '../sources/network-history.ts';
import { departedOf, unobservedMs, type Sighting } from '../sources/roster-changes.ts';

export interface MachineRow extends Pick<Sighting, 'identity' | 'browser'> {
  /** A machine keeps it when it leaves, unless another one has the same identity. */
  readonly key: string;
  /** The display name, or else the generated one. */
  readonly label: string;
  /** Undefined for a machine that has left. */
  readonly machine: RosterMachine | undefined;
  /** In ms since 1970. Infinity while the machine responds, and 0 if it never has. */
  readonly seenAt: number;
  /** Nobody watched it go, so it may have stayed longer. */
  readonly mayHaveStayed: boolean;
  /** null if unknown. */
  readonly items: number | null;
  /** It may have computed more since it was last looked at. */
  readonly mayHaveMore: boolean;
}

export function rowsOf(
  roster: Roster,
  sightings: readonly Sighting[],
  names: Readonly<Record<string, string>>,
  history: NetworkHistory,
): MachineRow[] {
  const seenAt = new Map(sightings.map(({ identity, at }) => [identity, at]));
  const labelOf = ({ identity }: Pick<Sighting, 'identity'>) => names[identity] ?? nameOf(identity);
  const peerOf = new Map(roster.machines.map(({ identity, peer }) => [identity, peer]));
  const present = roster.machines.map((machine) => ({
    ...machine,
    key: peerOf.get(machine.identity) === machine.peer ? machine.identity : machine.peer,
    label: labelOf(machine),
    machine,
    seenAt: machine.state === 'not responding' ? (seenAt.get(machine.identity) ?? 0) : Infinity,
    mayHaveStayed: machine.state === 'not responding',
    mayHaveMore: false,
  }));
  const departed = departedOf(sightings, roster).map((sighting) => {
    const leftAt = departureTimeOf(sighting, history);
    const mayHaveMore = leftAt === undefined || leftAt - sighting.at > unobservedMs;
    return {
      ...sighting,
      key: sighting.identity,
      label: labelOf(sighting),
      machine: undefined,
      seenAt: leftAt ?? sighting.at,
      mayHaveStayed: leftAt === undefined,
      items: mayHaveMore && sighting.items === 0 ? null : sighting.items,
      mayHaveMore,
    };
  });
  return [...present, ...departed];
}

/** Sightings end when the page is left, but the history of this tab's group goes on. */
function departureTimeOf({ identity, at }: Sighting, history: NetworkHistory): number | undefined {
  const move = lastMoveOf(history, identity);
  if (move === undefined || move.isUnobserved || !['left', 'lost'].includes(move.kind))
    return undefined;
  // The server lists a machine for a moment after it has gone.
  return move.at > at - unobservedMs ? move.at : undefined;
}

/** These need no reason beside them. */
const plainStates: ReadonlySet<PeerState> = new Set([
  'computing',
  'between parts',
  'preparing',
  'idle',
  'not donating',
]);

export function shownReasonOf(machine: RosterMachine): string {
  const { state, kind, isDormant, runsOnlyJavaScript, reason } = machine;
  const isPlain = plainStates.has(state) && kind !== 'program' && !isDormant;
  return isPlain && !(state === 'idle' && runsOnlyJavaScript) ? '' : reason;
}

const isComputing = ({ state }: RosterMachine) =>
  ['computing', 'between parts', 'preparing', 'finishing'].includes(state);

export const rowFilters = {
  All: () => true,
  Computing: ({ machine }) => machine !== undefined && isComputing(machine),
  'Not computing': ({ machine }) => machine?.kind === 'browser' && !isComputing(machine),
  Slow: ({ machine }) => machine?.isSlow === true,
  Left: ({ machine }) => machine === undefined,
} satisfies Record<string, (row: MachineRow) => boolean>;
export type RowFilter = keyof typeof rowFilters;

const recentDeparturesMax = 3;

/** Leaves out all but the latest departures, which would bury what follows the list. */
export function withoutOldDepartures(rows: readonly MachineRow[]): MachineRow[] {
  const departed = rows.filter(rowFilters.Left).toSorted((a, b) => b.seenAt - a.seenAt);
  const old = new Set(departed.slice(recentDeparturesMax));
  return rows.filter((row) => !old.has(row));
}

/** Searches only what the row shows. */
export function matches(
  { label, identity, browser, machine }: MachineRow,
  text: string,
  hasNamesake: boolean,
) {
  const state =
    machine === undefined
      ? ['left']
      : [machine.state, machine.isSlow ? 'slow' : '', shownReasonOf(machine)];
  const fields = [label, hasNamesake ? nameOf(identity) : '', browser, ...state];
  return foldName(fields.join('\n')).includes(foldName(text.trim()));
}

/** By column. A row without a value comes last in either direction. */
export const sortKeys = {
  Machine: ({ label }) => label,
  State: ({ machine }) => machine?.state ?? 'left',
  'Cores busy': ({ machine }) =>
    machine?.isDonor ? machine.busy + machine.cores / 1e4 : undefined,
  // A machine that shows only its time per item ranks below those with a relative speed.
  Speed: ({ machine }) => machine?.speed ?? (machine?.itemMs ? -machine.itemMs : undefined),
  Browser: ({ browser }) => browser ?? undefined,
  'Items done': ({ items }) => items ?? undefined,
  'Last seen': ({ seenAt }) => Math.min(seenAt, Number.MAX_SAFE_INTEGER) || undefined,
} satisfies Record<string, (row: MachineRow) => string | number | undefined>;

export interface RowOrder {
  readonly label: keyof typeof sortKeys;
  readonly descending: boolean;
}

const collator = new Intl.Collator('en', { numeric: true, sensitivity: 'base' });

/** Without an order: this machine, the others by name, and then those that have left. */
export function sortRows(rows: readonly MachineRow[], order: RowOrder | null): MachineRow[] {
  const rank = ({ machine }: MachineRow) => (machine === undefined ? 2 : machine.self ? 0 : 1);
  const byOrder = (first: MachineRow, second: MachineRow) => {
    if (order === null) return rank(first) - rank(second);
    const [a, b] = [sortKeys[order.label](first), sortKeys[order.label](second)];
    if (a === undefined || b === undefined)
      return Number(a === undefined) - Number(b === undefined);
    const difference = typeof a === 'string' ? collator.compare(a, String(b)) : a - Number(b);
    return order.descending ? -difference : difference;
  };
  return rows.toSorted((a, b) => byOrder(a, b) || collator.compare(a.label, b.label));
}
