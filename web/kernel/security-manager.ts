// Authorises peers, registrations and inbound messages.
import { failure, success, type Outcome } from '../lib/outcome.ts';
import type { IdentityId, PeerId } from '../lib/ids.ts';
import type { Operation } from '../protocol/contract.ts';
import { TrafficAllowance } from '../lib/traffic-allowance.ts';

/** The sender's name in the header of every request that a user's program makes. */
export const userSender = 'user';

export interface Caller {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly local: boolean;
  /**
   * Marks the kernel itself, which alone may register reserved names. Only the dispatcher sets it.
   */
  readonly kernel?: true;
  /** Marks a user's program, as opposed to a service. Only the dispatcher sets it. */
  readonly user?: true;
}

export class SecurityManager {
  readonly traffic = new TrafficAllowance();
  #denied: ReadonlySet<IdentityId> = new Set();

  constructor(private readonly self: IdentityId) {}

  /** Replaces the set of identities that the site's operator has denied. */
  setDenied(identities: readonly IdentityId[]): void {
    this.#denied = new Set(identities);
  }

  admits(identity: IdentityId): boolean {
    return identity === this.self || !this.#denied.has(identity);
  }

  /** Only local code may register services, and only the kernel may use reserved names. */
  approveRegistration(by: Caller, preferred: string | undefined): Outcome<void> {
    if (!by.local) return failure('refused', 'A remote peer cannot register a service.');
    if (preferred !== undefined && by.kernel !== true && reservedNames.has(preferred))
      return failure('refused', `The name "${preferred}" is reserved for the kernel.`);
    return success(undefined);
  }

  /** This tab's own services are always allowed. */
  approveMessage(
    from: Caller,
    { access, isUnmetered }: Pick<Operation, 'access' | 'isUnmetered'>,
  ): Outcome<void> {
    if (from.user === true && access !== 'public')
      return failure('refused', 'This operation is internal to Lull.');
    if (from.local) return success(undefined);
    if (access === 'local')
      return failure('refused', 'This operation is not available to remote peers.');
    if (!this.admits(from.identity))
      return failure(
        'refused',
        'This identity is blocked in this network. Ask the operator of the site.',
      );
    if (access !== 'public' || isUnmetered) return success(undefined);
    const upload = this.traffic.approve('upload');
    return upload.ok ? this.traffic.approve('download') : upload;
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
  userSender,
]);
