// Reloads all tabs of a profile when one of them changes the identity or network, which they all
// share.
import { tabChannel } from '../storage/site-data.ts';

const channelName = 'lull-profile';

type Channel = Pick<BroadcastChannel, 'onmessage' | 'postMessage'>;

export interface ProfileReloader {
  /** Notifies the other tabs that the identity or network has changed, then reloads this one. */
  moved(): void;
}

export function createProfileReloader(
  reload: () => void = () => location.reload(),
  open: () => Channel | undefined = () => tabChannel(channelName),
): ProfileReloader {
  const others = open();
  // A BroadcastChannel does not deliver to its sender.
  if (others !== undefined) others.onmessage = reload;
  return {
    moved() {
      others?.postMessage('moved');
      reload();
    },
  };
}
