import { damagedLinkMessage } from '../../lib/identity/private-link.ts';
import { ErrorPage } from '../error-page.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';

/** All that a private link without its key shows. The tab is in no network. */
export function DamagedLinkPage() {
  const { profile } = useDeps();
  const isSitePrivate = useSnapshot((snapshot) => snapshot.isSitePrivate);
  const leave = {
    label: `Go to ${networkDisplayName(profile.network)} instead`,
    run: () => profile.invite.refuse(),
  };
  return (
    <ErrorPage
      what="You need an invitation"
      toDo={damagedLinkMessage}
      {...((profile.network !== null || !isSitePrivate) && { action: leave })}
    />
  );
}
