// Tracks the capabilities of identities, and authorises registrations and inbound messages.
import { failure, success, type Outcome } from './lib/outcome.ts';
import type { IdentityId, PeerId } from './lib/ids.ts';
import type { Access } from './protocol/contract.ts';

export interface Caller {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly local: boolean;
  /**
   * Marks the kernel itself, which alone may register reserved names. Only the dispatcher sets it.
   */
  readonly kernel?: true;
}

export const capabilities = ['join', 'store', 'compute', 'submit', 'administer'] as const;
export type Capability = (typeof capabilities)[number];

const memberDefault: ReadonlySet<Capability> = new Set(['join', 'store', 'compute', 'submit']);

export class SecurityManager {
  readonly #granted = new Map<IdentityId, ReadonlySet<Capability>>();
  #denied: ReadonlySet<IdentityId> = new Set();

  constructor(private readonly self: IdentityId) {}

  /** Replaces an identity's capabilities; an empty list bans it. */
  grant(identity: IdentityId, allowed: readonly Capability[]): void {
    this.#granted.set(identity, new Set(allowed));
  }

  /** Replaces the set of identities that the site's operator has denied. */
  setDenied(identities: readonly IdentityId[]): void {
    this.#denied = new Set(identities);
  }

  may(identity: IdentityId, capability: Capability): boolean {
    if (identity === this.self) return true;
    if (this.#denied.has(identity)) return false;
    return (this.#granted.get(identity) ?? memberDefault).has(capability);
  }

  /** Only local code may register services, and only the kernel may use reserved names. */
  approveRegistration(by: Caller, preferred: string | undefined): Outcome<void> {
    if (!by.local) return failure('refused', 'A remote peer cannot register a service.');
    if (preferred !== undefined && by.kernel !== true && reservedNames.has(preferred))
      return failure('refused', `The name "${preferred}" is reserved for the kernel.`);
    return success(undefined);
  }

  /** `access` is the operation's access level. Local callers are always allowed. */
  approveMessage(from: Caller, access: Access): Outcome<void> {
    if (from.local) return success(undefined);
    if (access === 'local')
      return failure('refused', 'This operation is not available to remote peers.');
    if (!this.may(from.identity, 'join'))
      return failure(
        'refused',
        'This identity is blocked in this network. Ask the operator of the site.',
      );
    return success(undefined);
  }

  approveJob(submitter: IdentityId): Outcome<void> {
    return this.may(submitter, 'submit')
      ? success(undefined)
      : failure('refused', 'This identity is not allowed to submit jobs.');
  }
}

const reservedNames: ReadonlySet<string> = new Set([
  'kernel',
  'notify',
  'self',
  'group',
  'uri',
  'security',
  'dispatcher',
  'network',
]);
