import { useCallback } from 'react';
import { isLinkReplaced } from '../../adapters/server/replaced-link.ts';
import { bytesOfHex } from '../../kernel/lib/bytes/bytes.ts';
import { replacedLinkMessage, type Invite } from '../../kernel/lib/identity/invite-link.ts';
import { useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useLoaded } from '../shell/use-loaded.ts';

/** Before the consent, since those who still use the old link may have been removed. */
export function ReplacedLinkNotice({ network: { key } }: { network: Invite }) {
  const invite = useSnapshot((snapshot) => snapshot.siteInvite);
  const { value: isReplaced } = useLoaded(
    useCallback(() => isLinkReplaced({ invite }, bytesOfHex(key)), [invite, key]),
  );
  return isReplaced ? <Notice tone="coral">{replacedLinkMessage}</Notice> : null;
}
