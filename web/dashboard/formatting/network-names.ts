// Names networks in messages.
import type { SavedNetwork } from '../../lib/identity/invite-link.ts';

/** A network's name, or its abbreviated id if it has none. */
export const networkDisplayName = (network: SavedNetwork | null): string =>
  network === null
    ? 'the public network'
    : network.name === ''
      ? `network ${network.network.slice(0, 8)}`
      : network.name;

/** A hint for a link whose target was not found: it may belong to another network. */
export const otherNetworkHint = (here: SavedNetwork | null): string =>
  here === null
    ? 'If it belongs to a private network, open the invite link of that network first: this browser is in the public one.'
    : `If it belongs to another network, switch to that first on the Settings page: this browser is in ${networkDisplayName(here)}.`;
