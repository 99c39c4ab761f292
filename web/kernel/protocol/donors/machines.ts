// Groups the tabs of one browser, which share an identity, into one machine.
import { groupBy } from '../../lib/collections/group-by.ts';
import type { IdentityId, PeerId, StoreId } from '../../lib/ids.ts';

export interface MachineTab {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
}

export interface Machine<Tab extends MachineTab> {
  /** The tab that has the store and donates, or else the first one. */
  readonly member: Tab;
  readonly peers: readonly PeerId[];
}

/** In the order of their first tabs. Two stores of one identity are two browsers. */
export function machinesOf<Tab extends MachineTab>(tabs: readonly Tab[]): Machine<Tab>[] {
  const byIdentity = groupBy(tabs, ({ identity }) => identity);
  const peersByLeader = new Map<Tab, PeerId[]>();
  for (const tab of tabs) {
    const siblings = byIdentity.get(tab.identity)!;
    const leader =
      tab.store === null ? (siblings.find(({ store }) => store !== null) ?? siblings[0]!) : tab;
    peersByLeader.set(leader, [...(peersByLeader.get(leader) ?? []), tab.peer]);
  }
  return [...peersByLeader].map(([member, peers]) => ({ member, peers }));
}
