import { ErrorPage } from '../error-page.tsx';
import { isLoopbackHostname } from '../share/is-loopback-hostname.ts';

/** All that a private site shows to a visitor without its invite link. */
export function PrivateSitePage({
  refusal,
  isLinkDamaged,
}: {
  refusal: string;
  isLinkDamaged: boolean;
}) {
  const advice = isLinkDamaged
    ? ' The link that you opened is incomplete.'
    : isLoopbackHostname(location.hostname)
      ? ' If it is your own, run “lull open”.'
      : '';
  return <ErrorPage what="You need an invitation" toDo={refusal + advice} />;
}
