// Formats and parses the link by which `lull open` gives a browser the terminal's identity:
// `#control=<secret in hex>`, followed by the invite of a private network if the terminal uses one.
// Browsers never send the fragment.
import { isHex64 } from '../ids.ts';
import { inviteFragment, parseInvite, type Invite } from './invite-link.ts';

export interface ControlLink {
  /** The identity's secret, as 64 hex digits. */
  readonly secret: string;
  readonly invite: Invite | undefined;
}

const head = '#control=';

export const controlFragment = ({ secret, invite }: ControlLink): string =>
  `${head}${secret}${invite ? `&${inviteFragment(invite).slice(1)}` : ''}`;

/** undefined if the fragment is not such a link; 'damaged' if it is one that was cut off. */
export function parseControlLink(fragment: string): ControlLink | 'damaged' | undefined {
  if (!fragment.startsWith(head)) return undefined;
  const [secret = '', ...rest] = fragment.slice(head.length).split('&');
  if (!isHex64(secret)) return 'damaged';
  if (rest.length === 0) return { secret, invite: undefined };
  const invite = parseInvite(`#${rest.join('&')}`);
  return typeof invite === 'object' ? { secret, invite } : 'damaged';
}
