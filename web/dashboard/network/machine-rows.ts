// The rows of the list of machines, and how they are filtered and sorted. Pure.
import { groupNameOf, nameOf } from '../../kernel/lib/identity/generated-names.ts';
import type { Roster, RosterMachine } from '../../kernel/protocol/contracts/roster.ts';
import { peerStates } from '../../kernel/protocol/donors/peer-state.ts';
import { foldName } from '../formatting/fold-name.ts';
import { departedOf, type Sighting } from '../sources/roster-changes.ts';

export interface MachineRow extends Omit<Sighting, 'at'> {
  readonly key: string;
  /** The display name, or else the generated one. */
  readonly label: string;
  /** Undefined for a machine that has left. */
  readonly machine: RosterMachine | undefined;
  /** In ms since 1970. Infinity while the machine responds, and 0 if it never has. */
  readonly seenAt: number;
}

export function rowsOf(
  roster: Roster,
  sightings: readonly Sighting[],
  names: Readonly<Record<string, string>>,
): MachineRow[] {
  const seenAt = new Map(sightings.map(({ identity, at }) => [identity, at]));
  const labelOf = ({ identity }: Pick<Sighting, 'identity'>) => names[identity] ?? nameOf(identity);
  const present = roster.machines.map((machine) => ({
    ...machine,
    key: machine.peer,
    label: labelOf(machine),
    machine,
    seenAt: machine.state === 'not responding' ? (seenAt.get(machine.identity) ?? 0) : Infinity,
  }));
  const departed = departedOf(sightings, roster).map((sighting) => ({
    ...sighting,
    key: sighting.identity,
    label: labelOf(sighting),
    machine: undefined,
    seenAt: sighting.at,
  }));
  return [...present, ...departed];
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

export function matches({ label, identity, group, browser, machine }: MachineRow, text: string) {
  const state = machine === undefined ? 'left' : `${machine.state} ${machine.reason}`;
  const fields = [label, nameOf(identity), groupNameOf(group), browser, state];
  return foldName(fields.join('\n')).includes(foldName(text.trim()));
}

/** By column. A row without a value comes last in either direction. */
export const sortKeys = {
  Machine: ({ label }) => label,
  State: ({ machine }) => machine && peerStates.indexOf(machine.state),
  'Cores busy': ({ machine }) =>
    machine?.isDonor ? machine.cores + machine.busy / 1e4 : undefined,
  Speed: ({ machine }) => machine?.speed ?? undefined,
  Browser: ({ browser }) => browser ?? undefined,
  'Items done': ({ items }) => items,
  'Last seen': ({ seenAt }) => Math.min(seenAt, Number.MAX_SAFE_INTEGER),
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
