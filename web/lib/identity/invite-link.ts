// Formats and parses the invite link of a private network:
// `#join=<key in hex>&name=<network name>&from=<sender>&for=<purpose>&compute=in-use`, of which
// only the key is required. Browsers never send the fragment, so neither the server nor the next
// page learns the key. The URL before the fragment is the page that the invited user goes on to: the
// start page or a job's page, with the mark of private-link.ts.

/** Length of a private network's key. */
export const networkKeyBytes = 32;

export interface Invite {
  /** Hex, `networkKeyBytes` bytes long. */
  readonly key: string;
  /** Chosen by its creator, and untrusted; may be empty. */
  readonly name: string;
}

/** Who asks for help and what for, in the sender's own words. Untrusted; either may be empty. */
export interface Cause {
  readonly from: string;
  readonly purpose: string;
}

/** What a link says besides the network. Older releases ignore it. */
export interface InviteOptions extends Cause {
  /** Asks the invited user to compute even while they use their machine. */
  readonly inUse: boolean;
}

/**
 * When an invited user donates: also while using the machine, only while away from it, by the limits
 * that they have in that network ('idle'), or never.
 */
export type InviteAnswer = 'in-use' | 'away' | 'idle' | 'never';

/** A private network whose key this browser has. */
export interface SavedNetwork extends Invite {
  /** `networkIdOf` of the key. */
  readonly network: string;
  /** Set if the user has joined by an invitation. */
  readonly cause?: Cause | undefined;
}

export const replacedLinkMessage = 'The invite link has been replaced. Ask for the new one.';
export const privateSiteMessage =
  'This site is private. Use its whole invite link, including the key after #, or ask its owner for it.';

export const networkTitleCharsMax = 60;
export const senderCharsMax = 40;
export const purposeCharsMax = 200;
const head = '#join=';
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
  if (!/^#join%3d/i.test(fragment)) return fragment.replaceAll('&amp;', '&');
  try {
    return decodeURIComponent(fragment);
  } catch {
    // The name ends in the middle of an escape. Only the key matters.
    return fragment.replace(/%3d/i, '=');
  }
}

/** A letter of a script whose spelling needs zero-width joiners: Arabic, Syriac or an Indic one. */
const joiningLetter = String.raw`(?=\p{L})[\u0600-\u074F\u0900-\u0DFF]`;
const emoji = String.raw`\p{Extended_Pictographic}`;
/** Anywhere else a joiner is invisible, and would only make equal names differ. */
const strayJoiners = new RegExp(
  String.raw`(?!(?<=${joiningLetter}\p{M}{0,3}).${joiningLetter}|(?<=${emoji}[\uFE0F\p{Emoji_Modifier}]?)\u200D${emoji})\p{Join_Control}`,
  'gu',
);

/**
 * Makes a text safe to show on one line: no control characters, none that reverse the direction of
 * the text after it, and no pile of combining marks that would cover the lines above and below.
 */
export function plainLine(text: string, charsMax: number): string {
  const line = text
    .replaceAll(/[^\P{C}\p{Join_Control}]/gu, ' ')
    .replaceAll(/(\p{M}{3})\p{M}+/gu, '$1')
    .replaceAll(strayJoiners, ' ')
    .replaceAll(/\s+/gu, ' ')
    .trim();
  return Array.from(line)
    .slice(0, charsMax)
    .join('')
    .replace(/\p{Join_Control}$/u, '')
    .trim();
}

export const networkTitleOf = (text: string): string => plainLine(text, networkTitleCharsMax);

/** Also escapes what would end a shell's quotes, or the link in a chat message. */
const encode = (text: string): string =>
  encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    // The text ends in the middle of an escape. It is only for display; the key is what matters.
    return '';
  }
}

export function inviteFragment(
  { key, name }: Invite,
  { from = '', purpose = '', inUse = false }: Partial<InviteOptions> = {},
): string {
  // The name comes first, because every release ignores unknown parameters after it.
  const parameters = Object.entries({
    name: networkTitleOf(name),
    from: plainLine(from, senderCharsMax),
    for: plainLine(purpose, purposeCharsMax),
    compute: inUse ? 'in-use' : '',
  }).flatMap(([label, text]) => (text === '' ? [] : `&${label}=${encode(text)}`));
  return head + key + parameters.join('');
}

/** For a fragment that `parseInvite` accepts. */
export function inviteOptionsOf(fragment: string): InviteOptions {
  const text = unescaped(fragment);
  return {
    from: plainLine(decode(/&from=([^&]*)/.exec(text)?.[1] ?? ''), senderCharsMax),
    purpose: plainLine(decode(/&for=([^&]*)/.exec(text)?.[1] ?? ''), purposeCharsMax),
    inUse: /&compute=in-use(?![\w-])/.test(text),
  };
}

/** undefined if the fragment is not an invite; 'damaged' if it is one that was cut off or altered. */
export function parseInvite(fragment: string): Invite | 'damaged' | undefined {
  const text = unescaped(fragment);
  if (!/^#(?:j$|joi?$|join(?![a-z]))/i.test(text)) return undefined;
  const match = form.exec(text);
  if (match === null) return 'damaged';
  return { key: match[1]!.toLowerCase(), name: titleInLink(match[2] ?? '') };
}

/** Reads the name from a link. */
export const titleInLink = (text: string): string => networkTitleOf(decode(text));
