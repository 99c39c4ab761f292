// Stores the keys of the profile's private networks, and which one is current. It uses
// localStorage, because a page needs its network before anything starts, and all tabs must agree.
import * as v from 'valibot';
import { bytesOfHex } from '../../kernel/lib/bytes/bytes.ts';
import {
  networkTitleCharsMax,
  networkTitleOf,
  type Invite,
  type SavedNetwork,
} from '../../kernel/lib/identity/invite-link.ts';
import { networkIdOf } from '../../kernel/lib/identity/network-key-derivation.ts';
import { failure, success, type Outcome } from '../../kernel/lib/outcome.ts';
import type { Digest } from '../../kernel/platform.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';

/** Keeps the list short enough to read. */
export const savedNetworksMax = 32;
const storageKey = 'lull-networks';
/**
 * The network in which the user has agreed to compute, until a page in that network has started to.
 */
const agreedKey = 'lull-agreed';

const hex32 = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
const storedSchema = v.object({
  v: v.literal(1),
  current: v.nullable(hex32),
  networks: v.pipe(
    v.array(
      v.object({
        network: hex32,
        key: hex32,
        name: v.pipe(v.string(), v.maxLength(2 * networkTitleCharsMax)),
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
  /**
   * Records that the user has accepted the invite's request to compute. The next page in that
   * network acts on it.
   */
  agree(network: string): void;
  /** True once after `agree`, in that network. */
  takeAgreed(): boolean;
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
      const { network, key } = to;
      return write({
        v: 1,
        current: network,
        networks: [...others, { network, key, name: networkTitleOf(to.name) }],
      });
    },
    agree(network) {
      try {
        storage?.setItem(agreedKey, network);
      } catch {
        // Unlikely, since the network has just been saved. The user then has to start donating
        // manually.
      }
    },
    takeAgreed() {
      try {
        const agreed = storage?.getItem(agreedKey);
        if (!agreed || agreed !== read().current) return false;
        storage?.setItem(agreedKey, '');
        return true;
      } catch {
        return false;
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
