// Stores the profile's team in each network. It uses localStorage, so that all tabs agree.
import * as v from 'valibot';
import { networkTitleCharsMax, networkTitleOf } from '../../lib/identity/invite-link.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { Team } from '../../lib/identity/team-link-and-mark.ts';
import { savedNetworksMax, type TextStorage } from './network-store.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

/** One for the public network, and one for each private network. */
const teamsMax = savedNetworksMax + 1;
const storageKey = 'lull-teams';

const storedSchema = v.object({
  v: v.literal(1),
  teams: v.pipe(
    v.array(
      v.object({
        network: v.pipe(v.string(), v.regex(/^(?:public|[0-9a-f]{64})$/)),
        key: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
        name: v.pipe(v.string(), v.maxLength(2 * networkTitleCharsMax)),
      }),
    ),
    v.maxLength(teamsMax),
  ),
});

export interface TeamStore {
  of(network: string): Team | null;
  /** Replaces the profile's team in that network. Faults: 'storage', 'overloaded'. */
  put(team: Team): Outcome<void>;
  /** Fault: 'storage'. */
  remove(network: string): Outcome<void>;
}

export function createTeamStore(
  storage: TextStorage | undefined = localStorageIfAllowed(),
): TeamStore {
  const read = (): readonly Team[] => {
    try {
      const parsed = v.safeParse(storedSchema, JSON.parse(storage?.getItem(storageKey) ?? 'null'));
      if (parsed.success) return parsed.output.teams;
    } catch {
      // Unreadable or invalid: no team.
    }
    return [];
  };
  const write = (teams: readonly Team[]): Outcome<void> => {
    if (storage === undefined)
      return failure('storage', 'The team could not be saved: browser storage is disabled.');
    try {
      storage.setItem(storageKey, JSON.stringify({ v: 1, teams }));
      return success(undefined);
    } catch {
      return failure(
        'storage',
        'The team could not be saved: browser storage is full or disabled.',
      );
    }
  };
  const without = (network: string) => read().filter((team) => team.network !== network);
  return {
    of: (network) => read().find((team) => team.network === network) ?? null,
    put({ network, key, name }) {
      const others = without(network);
      if (others.length >= teamsMax)
        return failure(
          'overloaded',
          `This browser is already in ${teamsMax} teams, the maximum. Leave one first.`,
        );
      return write([...others, { network, key, name: networkTitleOf(name) }]);
    },
    remove: (network) => write(without(network)),
  };
}

/** Calls `listener` when another tab of the profile has changed its team. */
export function onTeamChange(listener: () => void): void {
  addEventListener('storage', (event) => {
    if (event.key === storageKey || event.key === null) listener();
  });
}
