// Keeps the Network page's chart and its last sightings in localStorage, one entry for each
// network, so that they survive a reload in any tab of the profile.
import * as v from 'valibot';
import { localStorageIfAllowed } from '../../adapters/storage/site-data.ts';
import { amount, groupIdSchema, identityIdSchema, natural } from '../../protocol/schemas.ts';
import type { CapacityHistory } from './capacity-history.ts';
import type { Sighting } from './roster-changes.ts';

export interface RosterMemory {
  readonly capacity: CapacityHistory;
  readonly sightings: readonly Sighting[];
}

export const emptyRosterMemory: RosterMemory = { capacity: { hour: [], day: [] }, sightings: [] };

const intervalsSchema = v.array(
  v.object({ index: natural, samples: natural, cores: amount, busy: amount }),
);
const storedSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    capacity: v.object({ hour: intervalsSchema, day: intervalsSchema }),
    sightings: v.array(
      v.object({
        identity: identityIdSchema,
        group: groupIdSchema,
        browser: v.nullable(v.string()),
        items: natural,
        at: amount,
      }),
    ),
  }),
);

const keyOf = (network: string) => `lull-roster ${network}`;

/** Returns what is stored for the network, or undefined if nothing is. */
export function loadRosterMemory(network: string): RosterMemory | undefined {
  const parsed = v.safeParse(storedSchema, localStorageIfAllowed()?.getItem(keyOf(network)));
  return parsed.success ? parsed.output : undefined;
}

export function saveRosterMemory(network: string, memory: RosterMemory): void {
  try {
    localStorageIfAllowed()?.setItem(keyOf(network), JSON.stringify(memory));
  } catch {
    // Storage is full, so the chart lasts as long as the page. An old entry would be read again.
    forgetRosterMemory(network);
  }
}

export const forgetRosterMemory = (network: string): void =>
  localStorageIfAllowed()?.removeItem(keyOf(network));
