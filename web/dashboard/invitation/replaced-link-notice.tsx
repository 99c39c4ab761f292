import { useCallback } from 'react';
import { replacedLinkMessage } from '../../lib/identity/invite-link.ts';
import { useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useLoaded } from '../shell/use-loaded.ts';

/**
 * Warns that the link has been replaced. It comes before the consent, since those who still use the
 * old link may have been removed.
 */
export function ReplacedLinkNotice({ networkKey }: { networkKey: string }) {
  const { isInviteReplaced } = useDeps();
  const { value: isReplaced } = useLoaded(
    useCallback(() => isInviteReplaced(networkKey), [isInviteReplaced, networkKey]),
  );
  return isReplaced ? <Notice tone="coral">{replacedLinkMessage}</Notice> : null;
}
