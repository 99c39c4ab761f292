// Receives the links of `lull open`. The secret leaves the address at once, and stays in memory.
import type { ControlRequest, ProfileSource } from '../dashboard/sources/profile-source.ts';
import { bytesOfHex } from '../lib/bytes/bytes.ts';
import { parseControlLink } from '../lib/identity/control-link.ts';
import type { Invite, SavedNetwork } from '../lib/identity/invite-link.ts';

export function controlLinks(
  networkOf: (invite: Invite) => Promise<SavedNetwork>,
): ProfileSource['control'] {
  let pending: ControlRequest | 'damaged' | null = null;
  const listeners = new Set<() => void>();
  const setPending = (next: typeof pending) => {
    pending = next;
    for (const listener of listeners) listener();
  };
  const read = async () => {
    const link = parseControlLink(location.hash);
    if (link === undefined) return;
    history.replaceState(history.state, '', location.pathname + location.search);
    if (link === 'damaged') return setPending(link);
    const network = link.invite && (await networkOf(link.invite));
    setPending({ seed: bytesOfHex(link.secret), network });
  };
  void read();
  addEventListener('hashchange', () => void read());
  return {
    state: () => pending,
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    dismiss: () => setPending(null),
  };
}
