// The Settings page's messages.
import type { SavedNetwork } from '../../lib/identity/invite-link.ts';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { plural } from '../../data/text/format.ts';
import { networkDisplayName } from '../formatting/network-names.ts';

export const settingsPageHeading = (name: string | null, network: SavedNetwork | null): string =>
  `${name === null ? 'This browser is' : `You are ${name}`}, in ${networkDisplayName(network)}`.replace(
    'is, in',
    'is in',
  );

/** The consequences of switching identity, for the confirmation dialog. */
export function identitySwitchMessages(
  from: string,
  to: string,
  unfinished: number,
): readonly string[] {
  const [before, after] = [nameOf(from), nameOf(to)];
  return [
    `All tabs of this browser reload as ${after}, and lose any work that they have not sent yet.`,
    unfinished === 0
      ? `Jobs of ${before} and their results stay in the network as before, but only ${before} can change them or accept their results.`
      : `${plural(unfinished, 'job')} of ${before} ${unfinished === 1 ? 'is' : 'are'} not finished. ${unfinished === 1 ? 'It continues' : 'They continue'} without you, and the results are kept as before; only ${before} can change them or accept the results.`,
    `The key of ${before} stays in this browser, under Settings, until you remove it. Clearing the browser’s data removes it too, so export it if it has jobs.`,
    `An identity brings no private networks along. To see jobs of ${after} in one, open its invite link, or switch to it under Settings.`,
  ];
}

/**
 * The consequences of switching network. `donating` is whether this browser donates in the current
 * one, and `isKnown` whether it may have been in the other one.
 */
export function networkSwitchMessages(
  from: SavedNetwork | null,
  to: SavedNetwork | null,
  { donating, isKnown }: { donating: boolean; isKnown: boolean },
): readonly string[] {
  return [
    `All tabs of this browser reload in ${networkDisplayName(to)}, and lose any work that they have not sent yet.`,
    `The data that this browser stores for ${networkDisplayName(from)} stays on this disk, but nobody can fetch it from here until you come back. Your jobs there continue without you.`,
    ...(donating ? [`This browser stops donating to ${networkDisplayName(from)}.`] : []),
    isKnown
      ? `If it was donating to ${networkDisplayName(to)} when it last left, it starts again at once, with the limits that it had there.`
      : `It does not donate to ${networkDisplayName(to)} until you start that.`,
  ];
}
