import { ErrorPage } from '../error-page.tsx';
import { isLoopbackHostname } from '../../lib/is-loopback-hostname.ts';

/** All that a private site shows to a visitor without its invite link. */
export function PrivateSitePage({ refusal }: { refusal: string }) {
  const advice = isLoopbackHostname(location.hostname)
    ? ' If it is your own, run “lull open”.'
    : '';
  return <ErrorPage what="You need an invitation" toDo={refusal + advice} />;
}
