// The dashboard's interface to the browser profile: its networks and identities.
import type {
  Cause,
  InviteAnswer,
  InviteOptions,
  SavedNetwork,
} from '../../lib/identity/invite-link.ts';
import type { Machine } from '../../platform/ports.ts';

/** An invite into another network than the current one. */
export interface Invitation {
  readonly kind: 'invite';
  readonly network: SavedNetwork & { readonly cause: Cause };
  /** The browser has been in that network, and may have its own limits there. */
  readonly known: boolean;
  readonly inUse: boolean;
  /** The browser has never been in the current network either, so it leaves nothing behind. */
  readonly isNewcomer: boolean;
  /** For the default limits, since the kernel may not run yet. */
  readonly machine: Pick<Machine, 'cores' | 'memoryMiB'>;
}

/** An invite link that the user has opened but not yet accepted or declined. */
export type PendingInvite =
  | Invitation
  /** For the current network; it only asks to compute while the machine is in use. */
  | { readonly kind: 'wish' }
  /** The link is for a private network, but its key is missing or damaged. */
  | { readonly kind: 'damaged' };

/** What a link of `lull open` offers this browser. */
export interface ControlRequest {
  readonly seed: Uint8Array;
  /** The terminal's private network, if it uses one. */
  readonly network: SavedNetwork | undefined;
}

export interface IdentityState {
  readonly identity: string;
  /** False if the browser stores no data, so that the identity is lost with the page. */
  readonly persistent: boolean;
  /** Identities whose secrets are in this browser too. */
  readonly others: readonly string[];
}

/**
 * Changing the profile reloads all its tabs, so no code runs after that. Every method rejects with
 * a message for the user.
 */
export interface ProfileSource {
  /** The private network this page is in; null: the public one. */
  readonly network: SavedNetwork | null;
  /** All private networks that the profile knows. */
  networks(): readonly SavedNetwork[];
  /** An invite link that opens `path`, by default the home page. */
  linkOf(network: SavedNetwork, path?: string, options?: Partial<InviteOptions>): string;
  /** Creates a private network without switching to it. */
  make(name: string): Promise<SavedNetwork>;
  /** Without an `answer`, the user's earlier choice in that network applies. */
  moveTo(network: SavedNetwork | null, answer?: InviteAnswer): Promise<void>;
  /**
   * Deletes the network's key and its data in this browser. Not allowed for the current network.
   */
  forget(network: SavedNetwork): Promise<void>;

  readonly invite: {
    state(): PendingInvite | null;
    subscribe(listener: () => void): () => void;
    /** Clears the pending invite, once it is handled or declined. */
    refuse(): void;
  };

  readonly control: {
    state(): ControlRequest | 'damaged' | null;
    subscribe(listener: () => void): () => void;
    dismiss(): void;
  };

  identity(): Promise<IdentityState>;
  secret(): Promise<Uint8Array>;
  /** The public key of a secret. */
  identityOf(seed: Uint8Array): Promise<string>;
  /** With `network`, also moves there. */
  bringIn(seed: Uint8Array, network?: SavedNetwork): Promise<void>;
  become(other: string): Promise<void>;
  remove(other: string): Promise<void>;
}
