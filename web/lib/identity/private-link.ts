// Marks the links of a private network: `https://lull.example/jobs/<id>?private=<checksum>#join=…`.
// Programs that forward a link often drop its fragment, and with it the key. Without the mark, the
// rest would be a valid address of the site's public network.
import { bytesOfHex } from '../bytes/bytes.ts';
import { hash53 } from '../distributed/rendezvous-hashing.ts';
import { inviteFragment, parseInvite, type Invite, type InviteOptions } from './invite-link.ts';
import { isRotatable } from './rotatable-key.ts';

export const damagedLinkMessage =
  'This link leads to a private network, but its key is missing or damaged. Use the whole invite link, including the part after #, or ask for it again.';

const markName = 'private';

/** It tells networks and damaged keys apart, and is too short to reveal a key. */
const checksumOf = (key: string): string => (hash53(key) % 2 ** 32).toString(16).padStart(8, '0');

const isMark = (parameter: string): boolean => parameter.split('=')[0] === markName;

function partsOf(link: string): { page: string; parameters: string[]; fragment: string } {
  const [, page = '', query = '', fragment = ''] = /^([^?#]*)(?:\?([^#]*))?(.*)$/s.exec(link)!;
  return { page, parameters: query.split('&').filter((each) => each !== ''), fragment };
}

function withMarks(link: string, marks: readonly string[]): string {
  const { page, parameters, fragment } = partsOf(link);
  const query = [...parameters.filter((each) => !isMark(each)), ...marks].join('&');
  return page + (query === '' ? '' : `?${query}`) + fragment;
}

/**
 * Returns `link` with the mark of the network of `key`, or without any for the public network. A
 * rotatable key needs none: it belongs to a private site, which has no public network.
 */
export const markedLink = (link: string, key: string | null | undefined): string =>
  withMarks(link, key && !isRotatable(bytesOfHex(key)) ? [`${markName}=${checksumOf(key)}`] : []);

/** Returns `link` with the mark that `other` has. */
export const markedLike = (link: string, other: string): string =>
  withMarks(link, partsOf(other).parameters.filter(isMark));

/** The link that lets its holder into the network, and then opens `page`. */
export const inviteLink = (
  page: string,
  invite: Invite,
  options?: Partial<InviteOptions>,
): string => markedLink(page, invite.key) + inviteFragment(invite, options);

/**
 * Returns the private network that a link leads to, or undefined if it names none. A link without a
 * key leads to the one of the `known` networks that has its mark. 'damaged' means that the link is
 * for a private network, whose key it does not give.
 */
export function parseLink(
  link: string,
  known: readonly Invite[] = [],
): Invite | 'damaged' | undefined {
  const { parameters, fragment } = partsOf(link);
  const invite = parseInvite(fragment);
  // Some programs escape the #, which moves the key out of the fragment.
  if (invite === 'damaged' || (invite === undefined && /%23join/i.test(link))) return 'damaged';
  const mark = parameters.find(isMark);
  if (mark === undefined) return invite;
  const hasMark = ({ key }: Invite) => mark === `${markName}=${checksumOf(key)}`;
  return (invite === undefined ? known : [invite]).find(hasMark) ?? 'damaged';
}
