// Team links and marks. Like a private network, a team is defined by a key. A donor with its link
// contributes in its name: each computed event carries the team's mark for that identity. Without
// the key, a mark can be neither forged nor told from a random one. So a team's totals rest on what
// its members signed, while outsiders cannot see who is in the team or who belongs together.
import { hexOf } from '../bytes/bytes.ts';
import { hmacSha256 } from './hmac.ts';
import { networkKeyBytes, networkTitleCharsMax, titleInLink } from './invite-link.ts';
import { encodeWire } from '../encoding/wire-codec.ts';

export const teamKeyBytes = networkKeyBytes;
export const teamTitleCharsMax = networkTitleCharsMax;

export interface Team {
  /** Hex, `teamKeyBytes` bytes long. */
  readonly key: string;
  /** Chosen by its creator or by this user; may be empty. */
  readonly name: string;
  /** The network in which the team contributes: 'public', or the id of a private one. */
  readonly network: string;
}

/** The mark that events of `identity` carry: 32 hex digits. */
export function teamMarkOf(key: Uint8Array, identity: string): string {
  return hexOf(hmacSha256(key, encodeWire(['lull team v1', identity]))).slice(0, 32);
}

const head = '#team=';
const form = new RegExp(
  `^#team=([0-9a-fA-F]{${2 * teamKeyBytes}})&in=(public|[0-9a-fA-F]{64})(?![0-9a-zA-Z])(?:&name=([^&]*))?`,
);

/** `#team=<key>&in=<network>&name=<team name>`. It is a fragment, which browsers never send. */
export const teamFragment = ({ key, name, network }: Team): string =>
  `${head}${key}&in=${network}${name === '' ? '' : `&name=${encodeURIComponent(name)}`}`;

/** undefined if the fragment is not a team link; 'damaged' if it is one that was cut off. */
export function parseTeam(fragment: string): Team | 'damaged' | undefined {
  if (!fragment.startsWith(head)) return undefined;
  const match = form.exec(fragment);
  if (match === null) return 'damaged';
  return {
    key: match[1]!.toLowerCase(),
    network: match[2]!.toLowerCase(),
    name: titleInLink(match[3] ?? ''),
  };
}
