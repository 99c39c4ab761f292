import { Notice } from '../shell/shell.tsx';
import { isLoopbackHostname } from '../../lib/is-loopback-hostname.ts';

/** Warns beside a shareable link that a loopback address works only on this machine. */
export function LoopbackNotice() {
  if (!isLoopbackHostname(location.hostname)) return null;
  return (
    <Notice tone="dusk">
      Only this machine can open this link: the page is at <b>{location.host}</b>. Open the site by
      the address that others use, and copy the link from there. If you run it yourself, start it
      with <code>lull share</code>, which gives it such an address.
    </Notice>
  );
}
