// Wires the profile's identity and networks to the Settings page, and handles invite links.
import { machineSize } from '../adapters/machine/machine-size.ts';
import { ChoicesBackup } from '../adapters/profile/choices-backup.ts';
import { hasStorage, removeStorage } from '../adapters/storage/idb-storage.ts';
import { createNameStore, forgetName } from '../adapters/profile/name-store.ts';
import { createNetworkStore } from '../adapters/profile/network-store.ts';
import { forgetParticipation } from '../adapters/profile/participation.ts';
import { createProfileReloader } from '../adapters/profile/reload-tabs.ts';
import { identityIdOf, webDigest, type Identity } from '../adapters/profile/web-crypto.ts';
import { forgetInvite } from '../dashboard/share/invite-memory.ts';
import { forgetDrafts } from '../dashboard/new-job/draft/storage/forget-drafts.ts';
import type { PendingInvite, ProfileSource } from '../dashboard/sources/profile-source.ts';
import { forgetRosterMemory } from '../dashboard/sources/roster-memory.ts';
import { bytesOfHex, hexOf } from '../lib/bytes/bytes.ts';
import { parseControlLink } from '../lib/identity/control-link.ts';
import { identityId } from '../lib/ids.ts';
import {
  networkKeyBytes,
  networkTitleOf,
  parseInvite,
  inviteOptionsOf,
  type InviteAnswer,
  type SavedNetwork,
} from '../lib/identity/invite-link.ts';
import { inviteLink, markedLink, parseLink } from '../lib/identity/private-link.ts';
import { publicNetwork } from '../lib/identity/network-key-derivation.ts';
import { unwrap, type Outcome } from '../lib/outcome.ts';
import type { Random } from '../platform/ports.ts';
import { controlLinks } from './control-links.ts';

export interface ProfileSettings extends ProfileSource {
  /** The network options for this page's kernel. */
  readonly joined: { readonly network: string; readonly networkKey?: Uint8Array };
  /** The database name for the current network. Each network has its own store. */
  readonly storeName: string;
  /**
   * Resolves when no invite is pending. Until then the tab joins no network, and after 'damaged' it
   * must not: the page was opened by a private link without its key.
   */
  answered(): Promise<'damaged' | undefined>;
  /** The answer to the invitation that has just brought the user here, once. */
  takeAnswer(): InviteAnswer | undefined;
}

const storeNameOf = (network: SavedNetwork | null) =>
  network === null ? 'lull' : `lull~${network.network}`;

/**
 * Removes an invite's key from the URL immediately, so that neither the address bar nor a copied
 * link shows it. The history entry keeps it until `dropFragment`, so the invite survives a reload.
 */
function takeFragment(): string {
  const { hash, pathname, search } = location;
  if (parseInvite(hash) !== undefined)
    history.replaceState({ invite: hash }, '', pathname + search);
  return (history.state as { invite?: string } | null)?.invite ?? '';
}

const dropFragment = () => history.replaceState(null, '');

/** Users copy the address bar too, so it has the mark of the tab's network. */
const markAddress = (network: SavedNetwork | null) =>
  history.replaceState(history.state, '', markedLink(location.href, network?.key));

export function profileSettings(
  random: Random,
  identity: Promise<Outcome<Identity>>,
): ProfileSettings {
  const store = createNetworkStore(webDigest.sha256);
  const reload = () => {
    markAddress(store.current());
    location.reload();
  };
  const reloader = createProfileReloader(reload);
  let network = store.current();
  const own = async () => unwrap(await identity);
  const switchNames = async (to: string) =>
    createNameStore().switchIdentity((await own()).signer.identity, to);

  let pending: PendingInvite | null = null;
  const listeners = new Set<() => void>();
  let isRefused = false;
  const setPending = (next: PendingInvite | null) => {
    pending = next;
    if (next === null) dropFragment();
    if (next === null || next.kind === 'wish') {
      // A refused page has no kernel.
      if (isRefused) return reload();
      markAddress(network);
    }
    for (const listener of listeners) listener();
  };
  const read = async (fragment: string) => {
    // A link of `lull open` brings its own key, and has its own prompt.
    const link = parseControlLink(location.hash)
      ? ''
      : location.pathname + location.search + fragment;
    const invite = parseLink(link, store.networks());
    if (invite === undefined) return markAddress(network);
    if (invite === 'damaged') return setPending({ kind: 'damaged' });
    const saved = await store.look(invite);
    const { inUse, ...cause } = inviteOptionsOf(fragment);
    // A link that names no cause, such as a script's, does not erase the saved one.
    const isNamed = cause.from !== '' || cause.purpose !== '';
    const invited = { ...saved, cause: isNamed ? cause : (saved.cause ?? cause) };
    if (invited.network === network?.network) {
      if (isNamed && store.moveTo(invited).ok) network = invited;
      return setPending(inUse ? { kind: 'wish' } : null);
    }
    const known = store.networks().some((each) => each.network === invited.network);
    const isNewcomer = network === null && !(await hasStorage(storeNameOf(null)));
    setPending({
      kind: 'invite',
      network: invited,
      known,
      inUse,
      isNewcomer,
      machine: machineSize(),
    });
  };
  const first = read(takeFragment());
  // Pasting a link into an open tab changes only the hash, without a reload.
  addEventListener('hashchange', () => void read(takeFragment()));

  return {
    get network() {
      return network;
    },
    joined:
      network === null
        ? { network: publicNetwork }
        : { network: network.network, networkKey: bytesOfHex(network.key) },
    storeName: storeNameOf(network),
    answered: async () => {
      await first;
      await new Promise<void>((resolve) => {
        const listener = () => {
          if (pending?.kind === 'invite') return;
          listeners.delete(listener);
          resolve();
        };
        listeners.add(listener);
        listener();
      });
      isRefused = pending?.kind === 'damaged';
      return isRefused ? 'damaged' : undefined;
    },
    networks: () => store.networks(),
    takeAnswer: () => store.takeAnswer(),
    linkOf: (of, path = '/', options) => inviteLink(location.origin + path, of, options),
    make: (name) =>
      store.look({ key: hexOf(random.bytes(networkKeyBytes)), name: networkTitleOf(name) }),
    moveTo: async (to, answer) => {
      unwrap(store.moveTo(to));
      if (to !== null && answer !== undefined) store.answer(to.network, answer);
      dropFragment();
      reloader.moved();
    },
    forget: async (of) => {
      unwrap(store.forget(of.network));
      forgetRosterMemory(of.network);
      forgetParticipation(of.network);
      forgetName(of.network);
      forgetInvite(of.network);
      new ChoicesBackup(storeNameOf(of)).remove();
      unwrap(await removeStorage(storeNameOf(of)));
      await forgetDrafts(of.network);
    },
    invite: {
      state: () => pending,
      subscribe(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      refuse() {
        if (isRefused) history.replaceState(null, '', '/');
        setPending(null);
      },
    },
    control: controlLinks((invite) => store.look(invite)),
    identity: async () => {
      const { signer, persistent, others } = await own();
      return { identity: signer.identity, persistent, others: unwrap(await others()) };
    },
    secret: async () => unwrap(await (await own()).exportSeed()),
    identityOf: async (seed) => unwrap(await identityIdOf(seed)),
    bringIn: async (seed, to) => {
      unwrap(await (await own()).importSeed(seed));
      await switchNames(unwrap(await identityIdOf(seed)));
      if (to !== undefined) unwrap(store.moveTo(to));
      reloader.moved();
    },
    become: async (other) => {
      unwrap(await (await own()).become(identityId(other)));
      await switchNames(other);
      reloader.moved();
    },
    remove: async (other) => unwrap(await (await own()).remove(identityId(other))),
  };
}
