// The dashboard's interface to the browser profile: its networks and identities.
import type { InviteOptions, SavedNetwork } from '../../kernel/lib/identity/invite-link.ts';

/** An invite link that the user has opened but not yet accepted or declined. */
export type PendingInvite =
  | {
      readonly kind: 'invite';
      readonly network: SavedNetwork;
      readonly known: boolean;
      readonly inUse: boolean;
    }
  /** For the current network; it only asks to compute while the machine is in use. */
  | { readonly kind: 'wish' }
  /** The link is truncated. */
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
  linkOf(network: SavedNetwork, path?: string, wish?: InviteOptions): string;
  /** Creates a private network without switching to it. */
  make(name: string): Promise<SavedNetwork>;
  /** `agreed`: also donate there, even while the machine is in use. */
  moveTo(network: SavedNetwork | null, agreed?: boolean): Promise<void>;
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
