// Stores the keys of the profile's private networks, and which one is current. It uses localStorage, because a page needs its network before anything starts, and all tabs must agree.
import * as v from 'valibot';
import { bytesOfHex } from '../kernel/lib/bytes.ts';
import { networkTitleCharsMax, networkTitleOf, type Invite, type KnownNetwork } from '../kernel/lib/invite.ts';
import { networkIdOf } from '../kernel/lib/network-key.ts';
import { failure, success, type Outcome } from '../kernel/lib/outcome.ts';
import type { Digest } from '../kernel/platform.ts';
import { profileTexts } from './site-data.ts';

/** Keeps the list short enough to read. */
export const networksKnownMax = 32;
const item = 'lull-networks';
/** The network in which the user has agreed to compute, until a page in that network has started to. */
const agreedItem = 'lull-agreed';

const hex32 = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
const shelfSchema = v.object({
  v: v.literal(1),
  current: v.nullable(hex32),
  networks: v.pipe(
    v.array(v.object({ network: hex32, key: hex32, name: v.pipe(v.string(), v.maxLength(2 * networkTitleCharsMax)) })),
    v.maxLength(networksKnownMax),
  ),
});
type Shelf = v.InferOutput<typeof shelfSchema>;

/** Subset of the browser's Storage. Both functions may throw if storage is disabled. */
export interface TextStorage {
  getItem(key: string): string | null;
  setItem(key: string, value: string): void;
}

export interface NetworkShelf {
  /** The network that a page loaded now would be in; null for the public one. */
  current(): KnownNetwork | null;
  /** Sorted by name. */
  networks(): readonly KnownNetwork[];
  /** Resolves an invite to its network. A saved network keeps its existing name. */
  look(invite: Invite): Promise<KnownNetwork>;
  /** Saves the key and switches to the network. Takes effect when the profile's tabs reload. Faults: 'storage', 'overloaded'. */
  moveTo(network: KnownNetwork | null): Outcome<void>;
  /** Records that the user has accepted the invite's request to compute. The next page in that network acts on it. */
  agree(network: string): void;
  /** True once after `agree`, in that network. */
  takeAgreed(): boolean;
  /** Fault: 'refused' for the current network. */
  forget(network: string): Outcome<void>;
}

export function networkShelf(sha256: Digest['sha256'], storage: TextStorage | undefined = profileTexts()): NetworkShelf {
  const read = (): Shelf => {
    try {
      const parsed = v.safeParse(shelfSchema, JSON.parse(storage?.getItem(item) ?? 'null'));
      if (parsed.success) return parsed.output;
    } catch {
      // Unreadable or invalid: fall back to the public network.
    }
    return { v: 1, current: null, networks: [] };
  };
  const write = (shelf: Shelf): Outcome<void> => {
    if (storage === undefined) return failure('storage', 'The network could not be saved: browser storage is disabled.');
    try {
      storage.setItem(item, JSON.stringify(shelf));
      return success(undefined);
    } catch {
      return failure('storage', 'The network could not be saved: browser storage is full or disabled.');
    }
  };
  const known = (shelf: Shelf, id: string | null) => shelf.networks.find(({ network }) => network === id);
  return {
    current() {
      const shelf = read();
      return known(shelf, shelf.current) ?? null;
    },
    networks: () => read().networks.toSorted((a, b) => a.name.localeCompare(b.name)),
    async look({ key, name }) {
      const network = await networkIdOf(sha256, bytesOfHex(key));
      return known(read(), network) ?? { network, key, name };
    },
    moveTo(to) {
      const shelf = read();
      if (to === null) return write({ ...shelf, current: null });
      const others = shelf.networks.filter(({ network }) => network !== to.network);
      if (others.length >= networksKnownMax)
        return failure('overloaded', `This browser already has ${networksKnownMax} private networks, the maximum. Forget one first.`);
      const { network, key } = to;
      return write({ v: 1, current: network, networks: [...others, { network, key, name: networkTitleOf(to.name) }] });
    },
    agree(network) {
      try {
        storage?.setItem(agreedItem, network);
      } catch {
        // Unlikely, since the network has just been saved. The user then has to start donating manually.
      }
    },
    takeAgreed() {
      try {
        const agreed = storage?.getItem(agreedItem);
        if (!agreed || agreed !== read().current) return false;
        storage?.setItem(agreedItem, '');
        return true;
      } catch {
        return false;
      }
    },
    forget(id) {
      const shelf = read();
      if (shelf.current === id) return failure('refused', 'The current network cannot be forgotten. Leave it first.');
      return write({ ...shelf, networks: shelf.networks.filter(({ network }) => network !== id) });
    },
  };
}
