// Groups the tabs of one browser, which share an identity, into one machine.
import type { PeerId } from '../../kernel/lib/ids.ts';
import type { RemotePeer } from '../../kernel/protocol/contracts/groups.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';

export interface Machine<Tab extends RemotePeer = Member> {
  /** The tab that has the store and donates, or else the first one. */
  readonly member: Tab;
  readonly peers: readonly PeerId[];
}

/** In the order of their first tabs. Two stores of one identity are two browsers. */
export function machinesOf<Tab extends RemotePeer>(tabs: readonly Tab[]): Machine<Tab>[] {
  const peersByLeader = new Map<Tab, PeerId[]>();
  for (const tab of tabs) {
    const siblings = tabs.filter(({ identity }) => identity === tab.identity);
    const leader = [tab, ...siblings].find(({ store }) => store !== null) ?? siblings[0]!;
    peersByLeader.set(leader, [...(peersByLeader.get(leader) ?? []), tab.peer]);
  }
  return [...peersByLeader].map(([member, peers]) => ({ member, peers }));
}
