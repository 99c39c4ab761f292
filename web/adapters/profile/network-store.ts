// Stores the keys of the profile's private networks, and which one is current. It uses
// localStorage, because a page needs its network before anything starts, and all tabs must agree.
import * as v from 'valibot';
import { bytesOfHex } from '../../lib/bytes/bytes.ts';
import {
  networkTitleCharsMax,
  networkTitleOf,
  purposeCharsMax,
  senderCharsMax,
  type Invite,
  type InviteAnswer,
  type SavedNetwork,
} from '../../lib/identity/invite-link.ts';
import { networkIdOf } from '../../lib/identity/network-key-derivation.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { Digest } from '../../platform/ports.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

/** Keeps the list short enough to read. */
export const savedNetworksMax = 32;
const storageKey = 'lull-networks';
/** The answer to an invitation and its network, until a page in that network has acted on it. */
const answerKey = 'lull-agreed';
/** After the network's id. Older releases stored only 'in-use', and may have just done so. */
const answerSuffixes = { 'in-use': '', away: ' away', idle: ' idle', never: ' never' } as const;

const hex32 = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
/** A character may take two code units. */
const text = (charsMax: number) => v.pipe(v.string(), v.maxLength(2 * charsMax));
const storedSchema = v.object({
  v: v.literal(1),
  current: v.nullable(hex32),
  networks: v.pipe(
    v.array(
      v.object({
        network: hex32,
        key: hex32,
        name: text(networkTitleCharsMax),
        cause: v.optional(v.object({ from: text(senderCharsMax), purpose: text(purposeCharsMax) })),
      }),
    ),
    v.maxLength(savedNetworksMax),
  ),
});
type StoredNetworks = v.InferOutput<typeof storedSchema>;

/** Subset of the browser's Storage. Both functions may throw if storage is disabled. */
export interface TextStorage {
  getItem(key: string): string | null;
  setItem(key: string, value: string): void;
}

export interface NetworkStore {
  /** The network that a page loaded now would be in; null for the public one. */
  current(): SavedNetwork | null;
  /** Sorted by name. */
  networks(): readonly SavedNetwork[];
  /** Resolves an invite to its network. A saved network keeps its existing name. */
  look(invite: Invite): Promise<SavedNetwork>;
  /**
   * Saves the key and switches to the network. Takes effect when the profile's tabs reload. Faults:
   * 'storage', 'overloaded'.
   */
  moveTo(network: SavedNetwork | null): Outcome<void>;
  /** Records the user's answer to an invitation. The next page in that network acts on it. */
  answer(network: string, answer: InviteAnswer): void;
  /** Returns it once, in that network. */
  takeAnswer(): InviteAnswer | undefined;
  /** Fault: 'refused' for the current network. */
  forget(network: string): Outcome<void>;
}

export function createNetworkStore(
  sha256: Digest['sha256'],
  storage: TextStorage | undefined = localStorageIfAllowed(),
): NetworkStore {
  const read = (): StoredNetworks => {
    try {
      const parsed = v.safeParse(storedSchema, JSON.parse(storage?.getItem(storageKey) ?? 'null'));
      if (parsed.success) return parsed.output;
    } catch {
      // Unreadable or invalid: fall back to the public network.
    }
    return { v: 1, current: null, networks: [] };
  };
  const write = (stored: StoredNetworks): Outcome<void> => {
    if (storage === undefined)
      return failure('storage', 'The network could not be saved: browser storage is disabled.');
    try {
      storage.setItem(storageKey, JSON.stringify(stored));
      return success(undefined);
    } catch {
      return failure(
        'storage',
        'The network could not be saved: browser storage is full or disabled.',
      );
    }
  };
  const findSaved = (stored: StoredNetworks, id: string | null) =>
    stored.networks.find(({ network }) => network === id);
  return {
    current() {
      const stored = read();
      return findSaved(stored, stored.current) ?? null;
    },
    networks: () => read().networks.toSorted((a, b) => a.name.localeCompare(b.name)),
    async look({ key, name }) {
      const network = await networkIdOf(sha256, bytesOfHex(key));
      return findSaved(read(), network) ?? { network, key, name };
    },
    moveTo(to) {
      const stored = read();
      if (to === null) return write({ ...stored, current: null });
      const others = stored.networks.filter(({ network }) => network !== to.network);
      if (others.length >= savedNetworksMax)
        return failure(
          'overloaded',
          `This browser already has ${savedNetworksMax} private networks, the maximum. Forget one first.`,
        );
      const { network, key, cause } = to;
      return write({
        v: 1,
        current: network,
        networks: [...others, { network, key, name: networkTitleOf(to.name), cause }],
      });
    },
    answer(network, answer) {
      try {
        storage?.setItem(answerKey, network + answerSuffixes[answer]);
      } catch {
        // Unlikely, since the network has just been saved. The user then has to start donating
        // manually.
      }
    },
    takeAnswer() {
      try {
        const [stored, { current }] = [storage?.getItem(answerKey), read()];
        const answer = (Object.keys(answerSuffixes) as InviteAnswer[]).find(
          (each) => current !== null && stored === current + answerSuffixes[each],
        );
        if (answer !== undefined) storage?.setItem(answerKey, '');
        return answer;
      } catch {
        return undefined;
      }
    },
    forget(id) {
      const stored = read();
      if (stored.current === id)
        return failure('refused', 'The current network cannot be forgotten. Leave it first.');
      return write({
        ...stored,
        networks: stored.networks.filter(({ network }) => network !== id),
      });
    },
  };
}
