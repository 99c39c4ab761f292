// Formats and parses the invite link of a private network:
// `#join=<key in hex>&name=<network name>`, plus `&compute=in-use` to ask for machines that are in
// use. Browsers never send the fragment, so neither the server nor the next page learns the key.
// The URL before the fragment is the page that the invited user sees: the start page or a job's
// page.

/** Length of a private network's key. */
export const networkKeyBytes = 32;

export interface Invite {
  /** Hex, `networkKeyBytes` bytes long. */
  readonly key: string;
  /** Chosen by its creator, and untrusted; may be empty. */
  readonly name: string;
}

/** What a link requests besides joining. Older releases ignore it and join without prompting. */
export interface InviteOptions {
  /** Asks the invited user to compute even while they use their machine. */
  readonly inUse: boolean;
}

/** A private network whose key this browser has. */
export interface SavedNetwork extends Invite {
  /** `networkIdOf` of the key. */
  readonly network: string;
}

export const networkTitleCharsMax = 60;
const head = '#join=';
/** Comes after the name, because every release ignores unknown parameters there. */
const inUseParameter = '&compute=in-use';
/**
 * The key's digits, an optional name, and then anything that a mail program took for part of the
 * link.
 */
const form = new RegExp(
  `^#join=([0-9a-fA-F]{${2 * networkKeyBytes}})(?![0-9a-fA-F])(?:&name=([^&]*))?`,
);

/**
 * Undoes the extra escaping that some programs add when they forward a link. Otherwise the link
 * would do nothing, and the user would stay in the public network without noticing.
 */
function unescaped(fragment: string): string {
  if (!/^#join%3d/i.test(fragment)) return fragment.replace('&amp;', '&');
  try {
    return decodeURIComponent(fragment);
  } catch {
    // The name ends in the middle of an escape. Only the key matters.
    return fragment.replace(/%3d/i, '=');
  }
}

/**
 * Makes a name safe to show on one line: no control characters, and none that reverse the direction
 * of the text after it.
 */
export function networkTitleOf(text: string): string {
  const oneLine = text.replaceAll(/[\p{C}\s]+/gu, ' ').trim();
  return Array.from(oneLine).slice(0, networkTitleCharsMax).join('').trim();
}

export function inviteFragment(
  { key, name }: Invite,
  { inUse }: InviteOptions = { inUse: false },
): string {
  return `${head}${key}${name === '' ? '' : `&name=${encodeURIComponent(name)}`}${inUse ? inUseParameter : ''}`;
}

/** What the link asks for, for a fragment that `parseInvite` accepts. */
export const inviteOptionsOf = (fragment: string): InviteOptions => ({
  inUse: /&compute=in-use(?![\w-])/.test(unescaped(fragment)),
});

/** undefined if the fragment is not an invite; 'damaged' if it is one that was cut off. */
export function parseInvite(fragment: string): Invite | 'damaged' | undefined {
  const text = unescaped(fragment);
  if (!text.startsWith(head)) return undefined;
  const match = form.exec(text);
  if (match === null) return 'damaged';
  return { key: match[1]!.toLowerCase(), name: titleInLink(match[2] ?? '') };
}

/** Reads the name from a link. */
export function titleInLink(text: string): string {
  try {
    return networkTitleOf(decodeURIComponent(text));
  } catch {
    // The name ends in the middle of an escape. It is only for display; the key is what matters.
    return '';
  }
}
