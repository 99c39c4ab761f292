// Who may call an app.
import type { IdentityId } from '../../lib/ids.ts';
import type { AppManifest } from '../../protocol/app.ts';

/** Why `identity` may not call; undefined if it may. `credential`: the key of a pass whose signature has been checked. */
export function whyNotAllowed(
  { access, owner, callers = [] }: AppManifest,
  identity: IdentityId,
  credential?: IdentityId,
): string | undefined {
  if (access !== 'invited' || identity === owner || callers.some(({ key }) => key === identity || key === credential)) return undefined;
  return credential === undefined
    ? 'Only people whom its owner has invited may call this app. Ask the owner for a credential.'
    : 'That credential has been revoked, or is for another app. Ask the owner for a new one.';
}
