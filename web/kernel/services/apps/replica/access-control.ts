// Decides who may call an app.
import type { IdentityId } from '../../../../lib/ids.ts';
import type { AppManifest } from '../../../../protocol/app-schemas.ts';

/**
 * Why `identity` may not call, or undefined if it may. `credential` is the key of a pass whose
 * signature has been verified.
 */
export function callerRefusal(
  { access, owner, callers = [] }: AppManifest,
  identity: IdentityId,
  credential?: IdentityId,
): string | undefined {
  if (
    access !== 'invited' ||
    identity === owner ||
    callers.some(({ key }) => key === identity || key === credential)
  )
    return undefined;
  return credential === undefined
    ? 'This app accepts only invited callers. Ask the owner for a credential.'
    : 'The credential has been revoked or belongs to another app. Ask the owner for a new one.';
}
